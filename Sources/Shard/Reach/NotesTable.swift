import Coding
import ShardStore

/// The notes of all datasets. They are in the catalog's shard, under the dataset's name and the account's id. So they
/// survive `--replace` and renames.
struct NotesTable {
    /// `key` is the keyed hash of the id, by which a deletion names the account.
    static let table: String = """
        CREATE TABLE dataset_notes(
            name TEXT NOT NULL, account TEXT NOT NULL, key INTEGER NOT NULL, note BLOB NOT NULL,
            PRIMARY KEY(name, account)
        ) STRICT, WITHOUT ROWID;
        CREATE INDEX dataset_notes_key ON dataset_notes(key);
        """

    let sql: StatementCache

    func note(about account: AccountID, in name: DatasetName) throws -> RowNote {
        let stored: RowNote? = try sql.first(
            "SELECT note FROM dataset_notes WHERE name = ? AND account = ?", name.text, account.text
        ) { try $0.record(0) }
        return stored ?? RowNote()
    }

    /// The notes of the accounts, in order. The result ends early when it reaches the size limit of an answer.
    func notes(about accounts: [AccountID], in name: DatasetName) throws -> [RowNote] {
        var notes: [RowNote] = []
        var bytes: Int = 0
        for account in accounts where bytes < Limits.datasetBytesPerStep {
            let note: RowNote = try note(about: account, in: name)
            notes.append(note)
            bytes += note.text.utf8.count
        }
        return notes
    }

    func save(_ note: RowNote, about account: AccountID, key: NameKey, in name: DatasetName) throws {
        if note == RowNote() {
            try sql.run("DELETE FROM dataset_notes WHERE name = ? AND account = ?", name.text, account.text)
        } else {
            try sql.run("REPLACE INTO dataset_notes VALUES(?, ?, ?, ?)", name.text, account.text, key, note.encoded())
        }
    }

    func hasAny(in name: DatasetName) throws -> Bool {
        try sql.exists("SELECT 1 FROM dataset_notes WHERE name = ?", name.text)
    }

    /// Erases the notes about an account, and returns the datasets that had one.
    func erase(about key: NameKey) throws -> [DatasetName] {
        let names: [String] = try sql.all("SELECT name FROM dataset_notes WHERE key = ? ORDER BY name", key) {
            try $0[0]
        }
        try sql.run("DELETE FROM dataset_notes WHERE key = ?", key)
        return names.compactMap { DatasetName($0) }
    }

    func erase(in name: DatasetName) throws { try sql.run("DELETE FROM dataset_notes WHERE name = ?", name.text) }
}
