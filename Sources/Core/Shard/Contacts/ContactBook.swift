import Coding
import ShardMessages
import ShardStore
import Values

/// The ticks, notes and marks of all datasets. They are in the catalog's shard, under the account's id, so they follow
/// renames. Ticks and notes are also under their dataset's name, so they survive `--replace`.
///
/// In every table, `key` is the keyed hash of the id, by which a deletion names the account.
struct ContactBook {
    static let notesTable: String = """
        CREATE TABLE dataset_notes(
            name TEXT NOT NULL, account TEXT NOT NULL, key INTEGER NOT NULL, note BLOB NOT NULL,
            PRIMARY KEY(name, account)
        ) STRICT, WITHOUT ROWID;
        CREATE INDEX dataset_notes_key ON dataset_notes(key);
        """

    /// The tables of state version 10. A row of `note_edits` outlasts an emptied note, so that its revision never falls.
    /// `contact_changes` has the last accounts that have changed. NULL stands for any number of them.
    static let tables: String = """
        CREATE TABLE note_edits(
            name TEXT NOT NULL, account TEXT NOT NULL, key INTEGER NOT NULL, revision INTEGER NOT NULL, author TEXT,
            PRIMARY KEY(name, account)
        ) STRICT, WITHOUT ROWID;
        CREATE INDEX note_edits_key ON note_edits(key);
        CREATE TABLE note_counts(name TEXT PRIMARY KEY, ticks INTEGER NOT NULL, texts INTEGER NOT NULL) STRICT, WITHOUT ROWID;
        CREATE TABLE contact_marks(
            number INTEGER PRIMARY KEY, account TEXT NOT NULL, key INTEGER NOT NULL, at INTEGER NOT NULL, author TEXT
        ) STRICT;
        CREATE INDEX contact_marks_key ON contact_marks(key);
        CREATE TABLE contact_changes(number INTEGER PRIMARY KEY, account TEXT) STRICT;
        """

    let context: ShardContext

    private var sql: StatementCache { context.sql }

    // MARK: Reading

    /// It takes the same number of statements whatever the book holds.
    func contact(of account: AccountID, key: NameKey, in name: DatasetName?, withHistory: Bool) throws -> Contact {
        var contact = Contact()
        let notes: [Contact.OtherNote] = try sql.all(
            """
            SELECT name, note, author FROM dataset_notes INDEXED BY dataset_notes_key
                LEFT JOIN note_edits USING(name, account)
            WHERE dataset_notes.key = ? AND account = ? ORDER BY name
            """, key, account.text
        ) { try Contact.OtherNote(dataset: $0[0], note: $0.record(1), contactedBy: $0[2]) }
        for found in notes {
            guard found.dataset != name else {
                contact.note = found.note
                contact.contactedBy = found.contactedBy
                continue
            }
            if found.note.contactedAt != nil { contact.isContactedElsewhere = true }
            if withHistory { contact.elsewhere.append(found) }
        }
        let unedited: Int = contact.note.text.isEmpty ? 0 : 1
        try sql.forEach(
            """
            SELECT EXISTS(SELECT 1 FROM contact_marks WHERE key = ?1 AND account = ?2),
                (SELECT revision FROM note_edits WHERE name = ?3 AND account = ?2)
            """, key, account.text, name
        ) { row in
            contact.isMarked = try row[0]
            contact.revision = try (row[1] as Int?) ?? unedited
        }
        return contact
    }

    /// All accounts that the book has anything about; `nil` if it has more entries than `limit`.
    func allAccounts(ifAtMost limit: Int) throws -> Set<AccountID>? {
        let accounts: [AccountID] = try sql.all(
            """
            SELECT account FROM dataset_notes UNION ALL SELECT account FROM note_edits
            UNION ALL SELECT account FROM contact_marks LIMIT ?
            """, limit + 1
        ) { try $0[0] }
        return accounts.count <= limit ? Set(accounts) : nil
    }

    func hasNotes(in name: DatasetName) throws -> Bool {
        try sql.exists("SELECT 1 FROM dataset_notes WHERE name = ?", name)
    }

    func tally(of name: DatasetName) throws -> DatasetTally {
        var tally = DatasetTally()
        try sql.forEach("SELECT ticks, texts FROM note_counts WHERE name = ?", name) { row in
            tally.ticks = try row[0]
            tally.texts = try row[1]
        }
        return tally
    }

    func marks(before number: Int, limit: Int) throws -> [ContactMark] {
        try sql.all(
            "SELECT number, account, at, author FROM contact_marks WHERE number < ? ORDER BY number DESC LIMIT ?",
            number, min(limit, CommonLimits.pageItems)
        ) { try ContactMark(number: $0[0], account: $0[1], at: $0[2], author: $0[3]) }
    }

    func changes(after version: Int) throws -> ContactChanges {
        let last: Int = try sql.value("SELECT ifnull(max(number), 0) FROM contact_changes") ?? 0
        let accounts: [AccountID] = try sql.all(
            "SELECT account FROM contact_changes WHERE number > ? AND account NOT NULL ORDER BY number", version
        ) { try $0[0] }
        return ContactChanges(version: last, accounts: accounts.count == last - version ? accounts : nil)
    }

    // MARK: Writing

    /// Stores what differs between two states of a contact. Without a dataset, that is only the mark.
    func save(
        _ new: Contact, replacing old: Contact, of account: AccountID, key: NameKey, in name: DatasetName?,
        by author: String?
    ) throws {
        let hasNewNote: Bool = new.revision != old.revision || new.note.contactedAt != old.note.contactedAt
        if let name, hasNewNote { try saveNote(of: new, replacing: old.note, about: account, key: key, in: name) }
        if new.isMarked, !old.isMarked {
            try sql.run("INSERT INTO contact_marks VALUES(NULL, ?, ?, ?, ?)", account.text, key, context.now, author)
        } else if old.isMarked, !new.isMarked {
            try sql.run("DELETE FROM contact_marks WHERE key = ? AND account = ?", key, account.text)
        }
        if hasNewNote || new.isMarked != old.isMarked { try noteChange(of: account) }
    }

    private func saveNote(
        of contact: Contact, replacing old: RowNote, about account: AccountID, key: NameKey, in name: DatasetName
    ) throws {
        if contact.note == RowNote() {
            try sql.run("DELETE FROM dataset_notes WHERE name = ? AND account = ?", name, account.text)
        } else {
            try sql.run(
                "REPLACE INTO dataset_notes VALUES(?, ?, ?, ?)", name, account.text, key, contact.note.encoded())
        }
        guard context.version.includes(.contacts) else { return }
        try sql.run(
            "REPLACE INTO note_edits VALUES(?, ?, ?, ?, ?)", name, account.text, key, contact.revision,
            contact.contactedBy)
        var change = DatasetTally()
        change.count(contact.note)
        change.count(old, times: -1)
        try count(change, in: name)
    }

    private func count(_ change: DatasetTally, in name: DatasetName) throws {
        guard context.version.includes(.contacts) else { return }
        try sql.run(
            "INSERT INTO note_counts VALUES(?1, ?2, ?3) ON CONFLICT DO UPDATE SET ticks = ticks + ?2, texts = texts + ?3",
            name, change.ticks, change.texts)
    }

    /// Counts the notes of earlier releases, when state version 10 arrives.
    func countEarlierNotes(in name: DatasetName) throws {
        var tally = DatasetTally()
        try sql.forEach("SELECT note FROM dataset_notes WHERE name = ?", name) { tally.count(try $0.record(0)) }
        if tally != DatasetTally() { try count(tally, in: name) }
    }

    /// - Parameter account: `nil` for any number of accounts. That also erases the ids of the earlier changes.
    private func noteChange(of account: AccountID?) throws {
        guard context.version.includes(.contacts) else { return }
        try sql.run("INSERT INTO contact_changes VALUES(NULL, ?)", account?.text)
        try sql.run(
            "DELETE FROM contact_changes WHERE number <= (SELECT max(number) FROM contact_changes) - ?",
            account == nil ? 1 : Limits.contactChanges)
    }

    /// After a recovery: skips the numbers of lost changes, and returns a revision that no lost edit can have had.
    func skipNumbers() throws -> Int {
        guard context.version.includes(.contacts) else { return 0 }
        try sql.run(
            "INSERT INTO contact_changes SELECT ifnull(max(number), 0) + ?, NULL FROM contact_changes",
            LastRecovery.skippedNumbers)
        let highest: Int = try sql.value("SELECT ifnull(max(revision), 0) FROM note_edits") ?? 0
        return max(highest, context.lastRecovery?.firstRevision ?? 0) + LastRecovery.skippedNumbers
    }

    // MARK: Erasing

    /// Erases all about an account, and returns the datasets that had a note.
    func erase(about key: NameKey) throws -> [DatasetName] {
        let notes: [(name: DatasetName, note: RowNote)] = try sql.all(
            "SELECT name, note FROM dataset_notes WHERE key = ? ORDER BY name", key
        ) { try ($0[0], $0.record(1)) }
        for (name, note) in notes {
            var change = DatasetTally()
            change.count(note, times: -1)
            try count(change, in: name)
        }
        try sql.run("DELETE FROM dataset_notes WHERE key = ?", key)
        try sql.run("DELETE FROM note_edits WHERE key = ?", key)
        try sql.run("DELETE FROM contact_marks WHERE key = ?", key)
        if try sql.exists("SELECT 1 FROM contact_changes") || !notes.isEmpty { try noteChange(of: nil) }
        return notes.map(\.name)
    }

    /// Erases a dataset's ticks and notes. The marks stay.
    func erase(in name: DatasetName) throws {
        let notes: Int = try sql.run("DELETE FROM dataset_notes WHERE name = ?", name)
        let edits: Int = try sql.run("DELETE FROM note_edits WHERE name = ?", name)
        try sql.run("DELETE FROM note_counts WHERE name = ?", name)
        if notes + edits > 0 { try noteChange(of: nil) }
    }
}

extension DatasetName: ColumnProxy {
    package var columnValue: String { text }

    package init?(columnValue: String) { self.init(columnValue) }
}
