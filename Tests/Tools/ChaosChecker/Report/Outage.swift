/// A period in which one node or shard received writes but acknowledged none.
package struct Outage: Sendable {
    /// The node or shard.
    package var of: String
    package var seconds: Double

    /// The longest period from a failed write to the next acknowledged one, or to the last failed one.
    ///
    /// - Parameter subject: the node or shard that a call belongs to, if any.
    static func longest(_ calls: [Call], by subject: (Call) -> String?) -> Outage? {
        let writes = calls.filter(\.isWrite)
        let outages = Dictionary(grouping: writes, by: { subject($0) ?? "" }).compactMap { name, calls -> Outage? in
            let seconds = longest(calls)
            return name.isEmpty || seconds == 0 ? nil : Outage(of: name, seconds: seconds)
        }
        return outages.max { ($0.seconds, $1.of) < ($1.seconds, $0.of) }
    }

    private static func longest(_ calls: [Call]) -> Double {
        var longest = 0.0
        var began: Double?
        for call in calls.sorted(by: { $0.end < $1.end }) {
            if call.hasFailed {
                began = began ?? call.start
                longest = max(longest, call.end - (began ?? call.start))
            } else if call.outcome == .done, let start = began {
                longest = max(longest, call.end - start)
                began = nil
            }
        }
        return longest
    }
}

extension Call {
    /// The shard of its lease.
    package var shard: String? { lease.flatMap(Self.shard(of:)) }

    /// The first two of the 18 bytes in the base64 id. No invariant relies on this layout.
    static func shard(of lease: String) -> String? {
        guard lease.count == 24 else { return nil }
        let alphabet = Array("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_")
        var bits = 0
        for character in lease.prefix(3) {
            guard let digit = alphabet.firstIndex(of: character) else { return nil }
            bits = bits << 6 | digit
        }
        return String(bits >> 2)
    }
}
