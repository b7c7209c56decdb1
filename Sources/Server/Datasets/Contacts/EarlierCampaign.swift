import Tables
import Values

/// What an uploaded answer table says about its senders, and about contacts in other datasets.
///
/// A dataset works both out by itself, so it takes neither from the file. The file's owner must be told.
package struct EarlierCampaign: Sendable {
    /// The Bluesky accounts in the column `via`, up to the number of senders that a dataset takes.
    package private(set) var senders: [String] = []
    private var rowsContactedElsewhere: Int = 0

    package init() {}

    package mutating func add(_ rows: [TableRow]) {
        rowsContactedElsewhere += rows.count { $0.lasting.marks == [.contactedElsewhere] }
        guard let via = AnswerColumn.reach.firstIndex(of: .via) else { return }
        for cell in rows.compactMap({ $0.earlier?.reach?[via] }) {
            for word in cell.split(separator: " ") { add(sender: String(word)) }
        }
    }

    private mutating func add(sender word: String) {
        guard senders.count < CommonLimits.senders, !senders.contains(word) else { return }
        if AccountCell.account(in: word)?.platform == .bluesky { senders.append(word) }
    }

    package var hintAboutContacts: String? {
        guard rowsContactedElsewhere > 0 else { return nil }
        let rows: String = rowsContactedElsewhere == 1 ? "1 row has" : "\(rowsContactedElsewhere) rows have"
        return "\(rows) the flag contactedElsewhere, which will not keep anybody off this dataset's work list; unless "
            + "a dataset here has them as contacted, give them a date in a column contactedAt"
    }

    /// For a dataset that has no sender.
    var hintAboutSenders: String? {
        guard !senders.isEmpty else { return nil }
        return "the column via names a sender, but the dataset has none, so its answers are for a stranger; to see "
            + "whom you can write to, give \"dataset set\" the option --from \(senders.joined(separator: ","))"
    }
}
