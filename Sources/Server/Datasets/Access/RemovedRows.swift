import ShardMessages
import ShardStore
import Tables
import Values

/// Counts the rows of a dataset that a corrected file lacks, before that file replaces them.
///
/// Rows match by id where both have one, and else by name. A row of the file stands for at most one row of the dataset.
package struct RemovedRows {
    private let record: DatasetRecord
    private let access: DatasetAccess
    /// The file's rows that have not been matched yet.
    private let sql: StatementCache

    package init(of record: DatasetRecord, with access: DatasetAccess) throws {
        self.record = record
        self.access = access
        sql = try .scratch(
            in: access.environment.scratchFolder,
            tables: """
                CREATE TABLE file(id TEXT, name TEXT);
                CREATE INDEX file_id ON file(id);
                CREATE INDEX file_name ON file(name);
                """)
    }

    /// Takes the next rows of the file. One without an account goes by the text of its cell.
    package func add(_ rows: [TableRow], of layout: TableLayout) throws {
        for row in rows {
            let id: AccountID? = row.user?.accountID ?? row.user?.screenName.id
            let cell: String = row.cells.dropFirst(layout.accountColumn).first?.text ?? ""
            let name: String = row.user?.screenName.folded ?? cell
            try sql.run("INSERT INTO file VALUES(?, ?)", id?.text, name)
        }
    }

    /// Call it once, after the file's last row.
    package func count() async throws -> Int {
        var removed: Int = 0
        var rows = DatasetRows(of: record, contacts: .omitted, with: access)
        while let page = try await rows.next() {
            for (_, row) in page where try !takeMatch(for: row) { removed += 1 }
        }
        return removed
    }

    private func takeMatch(for row: AnswerRow) throws -> Bool {
        let id: String? = row.answer?.user.accountID?.text
        let cell: String = row.ownCells[record.accountColumn].text
        let writtenName: String? = AccountCell.account(in: cell)?.folded
        let taken: Int = try sql.run(
            """
            DELETE FROM file WHERE rowid = coalesce(
                (SELECT rowid FROM file WHERE id = ?1),
                (SELECT rowid FROM file INDEXED BY file_name WHERE name IN (?2, ?3, ?4) AND (id IS NULL OR ?1 IS NULL)))
            """, id, row.accountName, writtenName, cell)
        return taken > 0
    }
}
