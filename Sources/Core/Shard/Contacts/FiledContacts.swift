import Coding
import ShardMessages
import ShardStore
import Values

/// Keeps the ticks, notes and marks of uploaded files beside their rows, and hands them to the catalog.
///
/// A contact stays here after that, for two reasons. The id of its row may turn out to be false. And a backup copies the
/// catalog first, so a restored catalog may lack the last events.
final class FiledContacts {
    /// `key` is that of the row. `account` is the id under which the contact was handed over, and `event` the number of
    /// that event.
    static let table: String = """
        CREATE TABLE filed_contacts(
            key INTEGER PRIMARY KEY, contacted INTEGER, text TEXT NOT NULL, marked INTEGER NOT NULL, author TEXT,
            account ANY, event INTEGER
        ) STRICT;
        CREATE INDEX filed_contacts_waiting ON filed_contacts(key) WHERE account IS NULL;
        """

    struct Entry {
        let contact: FiledContact
        /// The id under which the catalog has it.
        let account: AccountID?
    }

    private let sql: StatementCache
    private let channels: Channels
    /// What this log entry hands over, with the keys of the rows.
    private var outgoing: [DatasetID: [(key: Int, filed: Filed<AccountID>)]] = [:]

    init(sql: StatementCache, channels: Channels) {
        self.sql = sql
        self.channels = channels
    }

    func insert(_ filed: Filed<Int>, into id: DatasetID) throws {
        let contact: FiledContact = filed.contact
        try sql.run(
            "INSERT OR IGNORE INTO filed_contacts VALUES(?, ?, ?, ?, ?, NULL, NULL)", DatasetTables.key(id, filed.key),
            contact.note.contactedAt, contact.note.text, contact.isMarked, contact.author)
    }

    func entry(ofRow number: Int, in id: DatasetID) throws -> Entry? {
        try sql.first(
            "SELECT contacted, text, marked, author, account FROM filed_contacts WHERE key = ?",
            DatasetTables.key(id, number), read: Self.entry)
    }

    private static func entry(_ row: StoredRow) throws -> Entry {
        let note = try RowNote(contactedAt: row[0], text: row[1])
        return try Entry(contact: FiledContact(note: note, isMarked: row[2], author: row[3]), account: row[4])
    }

    /// The numbers of the next rows that have a contact, whether or not it was handed over.
    func rows(of id: DatasetID, from first: Int, limit: Int) throws -> [Int] {
        try sql.all(
            "SELECT key FROM filed_contacts WHERE key BETWEEN ? AND ? ORDER BY key LIMIT ?",
            DatasetTables.key(id, first), DatasetTables.key(id, .max), limit
        ) { try DatasetTables.row(withKey: $0[0]).number }
    }

    func hasAnyWaiting() throws -> Bool {
        try sql.exists(
            "SELECT 1 FROM filed_contacts INDEXED BY filed_contacts_waiting WHERE key >= 0 AND account IS NULL")
    }

    /// The contacts in a user's rows, in all datasets, that have not been handed over.
    func waiting(ofUser uid: Int64) throws -> [(row: (dataset: DatasetID, number: Int), contact: FiledContact)] {
        try sql.all(
            """
            SELECT contacted, '', marked, author, account, key FROM dataset_members CROSS JOIN filed_contacts USING(key)
            WHERE uid = ? AND account IS NULL ORDER BY dataset_members.key
            """, uid
        ) { try (DatasetTables.row(withKey: $0[5]), Self.entry($0).contact) }
    }

    /// Counts the ticks, texts and marks that the catalog does not have yet.
    func tally(of id: DatasetID) throws -> DatasetTally {
        var tally = DatasetTally()
        try sql.forEach(
            """
            SELECT count(contacted), count(nullif(text, '')), count(nullif(marked, 0))
            FROM filed_contacts INDEXED BY filed_contacts_waiting
            WHERE key BETWEEN ? AND ? AND account IS NULL
            """, DatasetTables.key(id, 0), DatasetTables.key(id, .max)
        ) { row in
            tally.ticks = try row[0]
            tally.texts = try row[1]
            tally.waitingMarks = try row[2]
        }
        return tally
    }

    /// Erases the contacts whose rows have never arrived. All others are erased with their rows.
    func eraseRest(of id: DatasetID) throws {
        try sql.run(
            "DELETE FROM filed_contacts WHERE key BETWEEN ? AND ?", DatasetTables.key(id, 0),
            DatasetTables.key(id, .max))
    }

    // MARK: Handing over

    func handOver(_ contact: FiledContact, ofRow number: Int, in id: DatasetID, as account: AccountID) {
        outgoing[id, default: []].append((DatasetTables.key(id, number), Filed(contact, for: account)))
    }

    /// Hands over again what the events with these numbers have carried.
    func repeatEvents(after first: UInt64, through last: UInt64) throws {
        guard first < last else { return }
        let lost: [(key: Int, entry: Entry)] = try sql.all(
            """
            SELECT contacted, text, marked, author, account, key FROM filed_contacts WHERE event > ? AND event <= ?
            ORDER BY key
            """, first, last
        ) { try ($0[5], Self.entry($0)) }
        for (key, entry) in lost {
            let (id, number) = DatasetTables.row(withKey: key)
            if let account = entry.account { handOver(entry.contact, ofRow: number, in: id, as: account) }
        }
    }

    /// Emits the events of this log entry.
    func send() throws {
        for (id, all) in exchange(&outgoing, with: [:]).sorted(by: { $0.key < $1.key }) {
            var keys: ArraySlice<Int> = all.map(\.key)[...]
            for piece in Filed.pieces(of: all.map(\.filed)) {
                channels.emit(.contactsFiled(id, piece), to: DatasetID.catalog)
                let event: UInt64 = channels.sent(to: DatasetID.catalog).last
                for (key, filed) in zip(keys, piece) {
                    try sql.run("UPDATE filed_contacts SET account = ?, event = ? WHERE key = ?", filed.key, event, key)
                }
                keys = keys.dropFirst(piece.count)
            }
        }
    }
}
