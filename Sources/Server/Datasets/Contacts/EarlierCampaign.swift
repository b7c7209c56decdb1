import Tables
import Values

/// What an uploaded answer table says about its senders. A dataset does not take them from the file.
package struct EarlierCampaign: Sendable {
    /// The Bluesky accounts in the column `via`, up to the number of senders that a dataset takes.
    package private(set) var senders: [String] = []

    package init() {}

    package mutating func add(_ rows: [TableRow]) {
        guard let via = AnswerColumn.reach.firstIndex(of: .via) else { return }
        for cell in rows.compactMap({ $0.earlier?.reach?[via] }) {
            for word in cell.split(separator: " ") { add(sender: String(word)) }
        }
    }

    private mutating func add(sender word: String) {
        guard senders.count < CommonLimits.senders, !senders.contains(word) else { return }
        if AccountCell.account(in: word)?.platform == .bluesky { senders.append(word) }
    }

    /// For a dataset that has no sender.
    var hintAboutSenders: String? {
        guard !senders.isEmpty else { return nil }
        return "the column via names a sender, but the dataset has none, so its answers are for a stranger; to see "
            + "whom you can write to, give \"dataset set\" the option --from \(senders.joined(separator: ","))"
    }
}
