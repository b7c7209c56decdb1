import API
import AnswerRules
import Coding
import Coordinator
import ShardMessages
import ShardStore
import Tables
import Values

/// Passes the ticks, notes and marks of rows without an id on to the file that replaces their dataset.
///
/// The catalog keeps contacts by id. Until a row has one, its contact is only beside the row, and would go with it.
struct WaitingContacts {
    private let dataset: DatasetName
    private let sql: StatementCache

    /// `nil` if the dataset's file had no contacts.
    init?(of record: DatasetRecord?, with access: DatasetAccess) async throws {
        guard let record, record.hasFiledContacts else { return nil }
        let sql: StatementCache = try .scratch(
            in: access.environment.scratchFolder,
            tables: """
                CREATE TABLE waiting(name TEXT, contact BLOB, isNeeded INTEGER);
                CREATE INDEX waiting_name ON waiting(name);
                """)
        try await access.forEachWaitingContact(in: record) { answer, contact in
            // A tick for a name that a check has not found concerns nobody. A mark stays, since the account may return.
            let isOpen: Bool = !answer.flags.isDisjoint(with: [.notChecked, .unconfirmed, .disputed])
            try sql.run(
                "INSERT INTO waiting VALUES(?, ?, ?)", answer.user.screenName.withoutVariant.folded, contact.encoded(),
                contact.isMarked || isOpen)
        }
        dataset = record.name
        self.sql = sql
    }

    /// The contact of a row of the new file, with those that wait under its name.
    func add(to own: FiledContact, of user: NamedAccount?) throws -> FiledContact {
        guard let name = user?.screenName.folded else { return own }
        let found: [FiledContact] = try sql.all("SELECT contact FROM waiting WHERE name = ? ORDER BY rowid", name) {
            try FiledContact(encoded: $0[0])
        }
        guard !found.isEmpty else { return own }
        try sql.run("DELETE FROM waiting WHERE name = ?", name)
        var sum = Contact()
        for contact in found + [own] { sum.add(contact) }
        return FiledContact(note: sum.note, isMarked: sum.isMarked, author: sum.contactedBy ?? own.author)
    }

    /// Call it after the new file's last row.
    func requireAllPassedOn() throws {
        let name: String? = try sql.value("SELECT name FROM waiting WHERE isNeeded ORDER BY rowid")
        guard let name else { return }
        let count: Int = try sql.value("SELECT count(*) FROM waiting WHERE isNeeded") ?? 1
        throw Refusal.conflict(
            "the file lacks \(Wording.count(count, "row")) of the dataset \(dataset), such as \(name), whose contact, note "
                + "or \"do not contact\" would be lost, because no check has found the account's id yet; keep such rows "
                + "in the file, and give a corrected name a new row")
    }
}

extension DatasetAccess {
    /// Passes on each contact of the dataset's file that the catalog does not have, if its row names an account.
    func forEachWaitingContact(in record: DatasetRecord, _ body: (AccountAnswer, FiledContact) throws -> Void)
        async throws
    {
        var rows = DatasetRows(of: record, contacts: .omitted, with: self)
        while let page = try await rows.nextWithWaitingContacts() {
            for (_, row) in page {
                if let answer = row.answer, let contact = row.filed { try body(answer, contact) }
            }
        }
    }

    /// The marked accounts that the catalog lacks, because their rows have no id yet.
    package func waitingMarks() async throws -> [MarkedAccount] {
        let records: [DatasetRecord] = try await allRecords(patiently: false).filter(\.hasFiledContacts)
        guard !records.isEmpty else { return [] }
        var names: Set<String> = []
        var items: [MarkedAccount] = []
        for (record, tally) in try await zip(records, run(QueryCall.tallies(of: records.map(\.id))))
        where tally.waitingMarks > 0 {
            try await forEachWaitingContact(in: record) { answer, contact in
                var item = MarkedAccount()
                item.account = answer.user.screenName.withoutVariant.folded
                item.markedAt = record.createdAt.date
                if contact.isMarked, names.insert(item.account).inserted { items.append(item) }
            }
        }
        try await waitForFiledContacts()
        return items
    }

    /// Whether an account is marked, under its id or in a row of these users that has none yet.
    package func isMarked(_ account: AccountID?, under keys: [ScreenName]) async throws -> Bool {
        let records: [DatasetRecord] = try await allRecords(patiently: false).filter(\.hasFiledContacts)
        if !records.isEmpty, try await rows(of: keys, in: records).contains(where: { $0.row.filed?.isMarked == true }) {
            return true
        }
        guard let account else { return false }
        let options = ContactQuery.Options(withHistory: false, waitsForFiles: !records.isEmpty)
        return try await run(QueryCall.contacts(of: [account], in: nil, options), patiently: false).contains(
            where: \.isMarked)
    }

    /// The records that the deletion of this dataset would take with it, such as "3 contacts".
    package func recordsLost(with record: DatasetRecord) async throws -> [String] {
        guard record.hasNotes || record.hasFiledContacts else { return [] }
        func losses() async throws -> [String] {
            let tally: DatasetTally =
                try await run(QueryCall.tallies(of: [record.id]), patiently: false).first ?? DatasetTally()
            let counts: [(Int, String)] = [
                (tally.ticks, "contact"), (tally.texts, "note"), (tally.waitingMarks, "refusal"),
            ]
            return counts.filter { $0.0 > 0 }.map { Wording.count($0, $1) }
        }
        let lost: [String] = try await losses()
        guard lost.isEmpty else { return lost }
        // A contact on its way to the catalog is counted nowhere.
        try await waitForFiledContacts()
        return try await losses()
    }
}
