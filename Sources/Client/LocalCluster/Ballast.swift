/// Users that only make shards large. They are never marked, and their long handles fill a file quickly.
package enum Ballast {
    /// What one takes in a shard's file: its name is in the table and in an index.
    private static let bytesPerUser: Int = 530
    private static let usersPerBatch: Int = 10_000
    private static let prefix: String = "ballast-"
    private static let domain: String = String(repeating: "." + String(repeating: "x", count: 55), count: 4)

    /// The names for so many megabytes in all, in batches that fit one call each.
    package static func batches(megabytes: Int) -> some Sequence<[String]> {
        stride(from: 0, to: megabytes * 1_000_000 / bytesPerUser, by: usersPerBatch).lazy.map { first in
            (first..<first + usersPerBatch).map { "\(prefix)\(1_000_000_000 + $0)\(domain)" }
        }
    }

    /// Names that take little space, for writes that only test a cluster. Each series has its own.
    package static func shortNames(_ count: Int, series: UInt64) -> [String] {
        (0..<count).map { "\(prefix)\($0).s\(String(series, radix: 36)).example.org" }
    }

    package static func contains(_ name: String) -> Bool { name.hasPrefix(prefix) }
}
