import Foundation

/// Formats values for display.
package enum Wording {
    package static let playground: String =
        "this cluster is a playground: it began without invites and spot checks, and is only for trying things"

    /// The screen names of the volunteers in a node's process: that of `--work`, and the one that only confirms.
    package static let ownVolunteer: String = "organiser"
    package static let confirmingNode: String = "dmcheck_node"

    package static func leftUnconfirmed(_ accounts: Int) -> String {
        "\(count(accounts, "account")) failed because nobody confirmed the result. If you trust that volunteer, run "
            + "\"dmcheck client vouch ID\": its results then count, without another look-up."
    }

    package static func time(_ moment: Date) -> String { JSONCoding.text(moment) }

    /// For the log and the status, while clients that trust only the replaced authority are still served.
    package static func formerAuthority(endsAt end: Date) -> String {
        "the certificate authority was replaced, so older copies of ca.pem stop working at \(time(end)): "
            + "give Prometheus and your other programs the new certs/ca.pem from any node"
    }

    /// A duration in its two largest units. Any fraction of the first second counts as a whole one.
    package static func duration(seconds: Double) -> String {
        let whole = seconds > 0 ? max(1, Int(min(seconds, 1e10).rounded())) : 0
        let parts = [(whole / 86400, "d"), (whole / 3600 % 24, "h"), (whole / 60 % 60, "min"), (whole % 60, "s")]
        guard let first = parts.firstIndex(where: { $0.0 > 0 }) else { return "0 s" }
        return parts[first...].prefix(2).filter { $0.0 > 0 }.map { "\($0.0) \($0.1)" }.joined(separator: " ")
    }

    /// A number with at most two decimals; none for a whole number.
    package static func number(_ value: Double) -> String {
        let rounded = (value * 100).rounded() / 100
        return rounded == rounded.rounded() && abs(rounded) < 1e15 ? String(Int(rounded)) : String(rounded)
    }

    /// A number and its noun, whose plural ends in "s".
    package static func count(_ number: Int, _ noun: String) -> String { "\(number) \(noun)\(number == 1 ? "" : "s")" }

    /// Names and counts, the largest first.
    package static func tally(_ counts: [String: Int]) -> String {
        counts.sorted { ($1.value, $0.key) < ($0.value, $1.key) }.map { "\($0.key) \($0.value)" }
            .joined(separator: ", ")
    }

    /// A size in decimal units, such as "1.5 MB".
    package static func bytes(_ count: Int) -> String {
        let units: [(name: String, size: Double)] = [("TB", 1e12), ("GB", 1e9), ("MB", 1e6), ("kB", 1e3)]
        guard let unit = units.first(where: { Double(count) >= $0.size }) else { return "\(count) B" }
        return "\(number((Double(count) * 10 / unit.size).rounded() / 10)) \(unit.name)"
    }

    /// Formats shard ids, with consecutive ids as a range.
    package static func shards(_ ids: [String]) -> String {
        let numbers = ids.compactMap { Int($0) }.sorted()
        var runs: [ClosedRange<Int>] = []
        for number in numbers {
            if let last = runs.last, last.upperBound + 1 == number {
                runs[runs.count - 1] = last.lowerBound...number
            } else {
                runs.append(number...number)
            }
        }
        let texts = runs.map { $0.count == 1 ? "\($0.lowerBound)" : "\($0.lowerBound)-\($0.upperBound)" }
        return (numbers.count == 1 ? "shard " : "shards ") + texts.joined(separator: ", ")
    }
}

extension [String] {
    /// The items as a sentence lists them: "n1, n2 and n3".
    package var joinedWithAnd: String {
        guard let last, count > 1 else { return joined() }
        return dropLast().joined(separator: ", ") + " and " + last
    }
}
