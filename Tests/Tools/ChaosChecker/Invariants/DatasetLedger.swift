/// The files that one operator has uploaded, one at a time, and what was wrong with their exports.
///
/// An export is checked when it arrives, because a long run has too many rows to keep.
package struct DatasetLedger: Codable, Sendable {
    /// A file in CSV. Every row says to which file it belongs, and where it stands.
    package struct File: Codable, Sendable {
        private static let prefix = "sheet_"
        /// So few that accounts stand in several rows and files.
        private static let accounts = 150
        private static let invalidOneIn = 11

        package let name: String
        fileprivate let serial: Int
        fileprivate let rows: Int
        fileprivate var isAcknowledged = false

        /// Whether this is an account of the files. No other workload names them.
        package static func names(_ account: String) -> Bool { account.hasPrefix(prefix) }

        package var lines: [String] {
            ["place,screenName"]
                + (0..<rows).map { row in
                    let account = "\(Self.prefix)\((serial + row * 7) % Self.accounts)"
                    return "file \(serial) row \(row),\(row % Self.invalidOneIn == 5 ? "not an account" : account)"
                }
        }

        /// The first line of an answer table that is not this file's line with added cells.
        fileprivate func fault(in table: [Substring]) -> String? {
            let lines = lines
            for (own, found) in zip(lines, table) where !found.hasPrefix(own + ",") {
                return "has '\(found)' in place of '\(own)'"
            }
            return table.count == lines.count ? nil : "has \(table.count - 1) of \(rows) rows"
        }
    }

    private var files: [File] = []
    package private(set) var violations: [Violation] = []
    /// The exports that were compared.
    package private(set) var exports = 0

    package init() {}

    package var acknowledged: Int { files.count(where: \.isAcknowledged) }

    /// The datasets that must exist.
    package var acknowledgedNames: [String] { Set(files.filter(\.isAcknowledged).map(\.name)).sorted() }

    /// The file to upload next. It replaces the dataset of that name.
    package mutating func begin(_ name: String, rows: Int) -> File {
        files.append(File(name: name, serial: files.count, rows: rows))
        return files[files.count - 1]
    }

    package mutating func acknowledge(_ file: File) { files[file.serial].isAcknowledged = true }

    /// Checks an export that has arrived whole. It must be the last acknowledged file, or one whose upload has no
    /// answer and so may be published at any time.
    package mutating func check(export: String, of name: String) {
        exports += 1
        let table = export.split(whereSeparator: \.isNewline)
        let last = files.last { $0.name == name && $0.isAcknowledged }
        let candidates = files.filter { $0.name == name && (!$0.isAcknowledged || $0.serial == last?.serial) }
        guard let file = candidates.first(where: { table.dropFirst().first?.hasPrefix("file \($0.serial) ") == true })
        else { return report("an export of \(name) is of no file that it may hold: \(table.prefix(2))") }
        if let fault = file.fault(in: table) { report("an export of \(name) \(fault)") }
    }

    package mutating func report(_ text: String) { violations.append(Violation(.datasets, text)) }
}
