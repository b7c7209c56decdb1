import Coding
import ShardMessages
import ShardStore
import Values

/// The usage of each network, as last written by the shard's leader. The next leader continues from it.
final class SourcesTable {
    private let sql: StatementCache
    private var earliest = Earliest()

    static let tables = """
        CREATE TABLE sources(source INTEGER PRIMARY KEY, until INTEGER NOT NULL, use BLOB NOT NULL) STRICT;
        CREATE INDEX sources_by_end ON sources(until);
        """

    init(_ sql: StatementCache) { self.sql = sql }

    func save(_ record: SourceRecord) throws {
        guard !record.use.bins.isEmpty else {
            try sql.run("DELETE FROM sources WHERE source = ?", record.source)
            return earliest.forget()
        }
        try sql.run(
            "INSERT INTO sources VALUES(?1, ?2, ?3) ON CONFLICT(source) DO UPDATE SET until = ?2, use = ?3",
            record.source, record.use.end, record.use.encoded())
        earliest.note(record.use.end)
    }

    func records() throws -> [SourceRecord] {
        try sql.all("SELECT source, use FROM sources ORDER BY source") {
            try SourceRecord(source: $0[0], use: $0.record(1))
        }
    }

    /// When the next record expires.
    func nextEnd() throws -> Timestamp? { try earliest.value { try sql.value("SELECT min(until) FROM sources") } }

    func purge(at now: Timestamp, limit: Int) throws {
        try sql.run(
            """
            DELETE FROM sources WHERE source IN
                (SELECT source FROM sources WHERE until <= ? ORDER BY until, source LIMIT ?)
            """, now, limit)
        earliest.forget()
    }
}
