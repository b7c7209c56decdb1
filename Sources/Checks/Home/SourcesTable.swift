import Coding
import ShardStore

/// The usage of each network, as last written by the shard's leader. The next leader continues from it.
final class SourcesTable {
    private let upsert: Statement
    private let delete: Statement
    private let all: Statement
    private let past: Statement
    private let next: Statement
    private var earliest = Earliest()

    static let tables = """
        CREATE TABLE sources(source INTEGER PRIMARY KEY, until INTEGER NOT NULL, use BLOB NOT NULL) STRICT;
        CREATE INDEX sources_by_end ON sources(until);
        """

    init(_ connection: Connection) throws {
        upsert = try connection.prepare(
            "INSERT INTO sources VALUES(?1, ?2, ?3) ON CONFLICT(source) DO UPDATE SET until = ?2, use = ?3")
        delete = try connection.prepare("DELETE FROM sources WHERE source = ?1")
        all = try connection.prepare("SELECT source, use FROM sources ORDER BY source")
        past = try connection.prepare(
            """
            DELETE FROM sources WHERE source IN
                (SELECT source FROM sources WHERE until <= ?1 ORDER BY until, source LIMIT ?2)
            """)
        next = try connection.prepare("SELECT min(until) FROM sources")
    }

    func save(_ record: SourceRecord) throws {
        guard !record.use.bins.isEmpty else {
            delete.bind(1, Int64(bitPattern: record.source.rawValue))
            try delete.run()
            return earliest.forget()
        }
        upsert.bind(1, Int64(bitPattern: record.source.rawValue))
        upsert.bind(2, record.use.end.milliseconds)
        upsert.bind(3, record: record.use)
        try upsert.run()
        earliest.note(record.use.end)
    }

    func records() throws -> [SourceRecord] {
        var records: [SourceRecord] = []
        while try all.next() {
            let source = Source(rawValue: UInt64(bitPattern: all.int(0)))
            records.append(SourceRecord(source: source, use: try SourceUse(encoded: all.blob(1))))
        }
        return records
    }

    /// When the next record expires.
    func nextEnd() throws -> Timestamp? {
        try earliest.value {
            guard try next.next() else { return nil }
            defer { next.reset() }
            return next.optionalInt(0).map(Timestamp.init(milliseconds:))
        }
    }

    func purge(at now: Timestamp, limit: Int) throws {
        past.bind(1, now.milliseconds)
        past.bind(2, limit)
        try past.run()
        earliest.forget()
    }
}
