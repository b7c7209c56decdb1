import ShardMessages
import Values

/// Values of every kind that ticks, notes and marks send between nodes.
enum ContactSample {
    private static let accounts = ["did:plc:a", "12"].compactMap { AccountID($0) }
    private static let names = ["winter"].compactMap { DatasetName($0) }
    private static let note = RowNote(contactedAt: Sample.moment, text: "Zürich")
    private static let contact = FiledContact(note: note, isMarked: true, author: "anna")

    static var filed: [Filed<AccountID>] { accounts.map { Filed(contact, for: $0) } }

    /// `false`, zero and an empty text differ from what is not given.
    static var commands: [DatasetCommand] {
        var edit = NoteEdit(contacted: false, text: "", revision: 0, isMarked: false)
        edit.author = "anna"
        let edits: [ReachCommand] = zip(names, accounts).flatMap { [.edit($0, $1, edit), .edit($0, $1, NoteEdit())] }
        return (edits + [.unmark(accounts[1]), .file(DatasetSample.id, [Filed(contact, for: 3)])]).map { .reach($0) }
    }

    static var queries: [DatasetQuery] {
        let candidate = ContactQuery.Candidate(user: UserAddress(shard: Sample.shard, uid: 5), account: accounts[0])
        let queries: [ContactQuery] = [
            .contacts(accounts, in: names.first, .init(withHistory: true, waitsForFiles: false)),
            .marks(before: Int(UInt32.max), limit: 2), .changes(after: 4), .tallies([DatasetSample.id]),
            .standings(of: [candidate], in: [DatasetSample.id]),
        ]
        let rows: [DatasetQuery] = [
            .chosenRows(DatasetSample.id, [0, 1 << 31]), .rowsWithWaitingContacts(DatasetSample.id, from: 7),
        ]
        return queries.map { .contacts($0) } + rows
    }

    static var results: [DatasetResult] {
        var full = Contact()
        full.add(contact)
        full.isContactedElsewhere = true
        full.elsewhere = names.map { Contact.OtherNote(dataset: $0, note: note, contactedBy: nil) }
        var tally = DatasetTally()
        tally.count(note)
        tally.left = 3
        var invalid = AnsweredRow(number: 1, cells: [], answer: nil)
        invalid.facts.filed = contact
        var withMarks = tally
        withMarks.waitingMarks = 2
        var waiting = invalid
        waiting.facts.waiting = full
        let results: [ContactResult] = [
            .contacts([Contact(), full]), .tallies([DatasetTally(), tally]), .standings([DatasetProgress()]),
            .marks([ContactMark(number: 1, account: accounts[0], at: Sample.moment, author: nil)]),
            .changes(ContactChanges(version: 2, accounts: accounts)),
            .changes(ContactChanges(version: 0, accounts: nil)), .tallies([withMarks]),
        ]
        let pages: [DatasetResult] = [invalid, waiting].map { .rows(AnsweredPage(rows: [$0], next: nil)) }
        return results.map { .contacts($0) } + pages
    }
}
