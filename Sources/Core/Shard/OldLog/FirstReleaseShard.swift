import Coding
import ShardMessages
import ShardStore
import Values

/// Converts a shard file of release b5d8cf4. Later programs changed its tables and records but not its version number, so
/// the missing table `sources` tells it apart.
///
/// It works on the stored bytes, and the result is the first format of state version 2. Never change it.
package enum FirstReleaseShard {
    /// The commands that a leader proposes by itself, and proposes again if they are lost.
    private enum Upkeep: UInt8, CaseTag {
        case configure = 10, digest = 11, jobStep = 12, purge = 13, inbox = 14, outboxDelivered = 15, granted = 23
        case exhausted = 24, touch = 26, lapse = 52, release = 53
    }

    /// Whether a log entry of that release is one that no caller has asked for.
    package static func isUpkeep(_ entry: [UInt8]) -> Bool {
        var reader = ByteReader(entry)
        return (try? reader.choice(Upkeep.self)) != nil
    }

    private static let tables: String = """
        ALTER TABLE buckets ADD unproven INTEGER NOT NULL DEFAULT 0;
        ALTER TABLE buckets ADD apart INTEGER;
        ALTER TABLE buckets ADD returned INTEGER NOT NULL DEFAULT 0;
        ALTER TABLE leases ADD proven INTEGER NOT NULL DEFAULT 1;
        \(SourcesTable.tables)
        \(AccountMismatches.table)
        """

    /// Does nothing to any other file. The caller has opened a transaction.
    static func convert(_ connection: Connection) throws(StoreError) {
        guard try connection.number("SELECT count(*) FROM sqlite_schema WHERE name = 'sources'") == 0 else { return }
        try connection.execute(tables)
        let renamed: Int = Int(try connection.number("SELECT count(*) FROM users WHERE flags & 1 AND name IS NOT NULL"))
        try rewrite("state.value", key: "key", where: "key = 'totals'", in: connection) { try totals($0, renamed) }
        try rewrite("state.value", key: "key", where: "key = 'configuration'", in: connection, configuration)
        try rewrite("clients.record", key: "id", where: "true", in: connection, client)
        try rewrite(
            "outbox.event", key: "target, number", where: "substr(event, 1, 1) = x'03'", in: connection, results)
    }

    /// The number of possibly renamed users comes fourth. The last number, of discarded results, is no longer kept.
    private static func totals(_ old: [UInt8], _ renamed: Int) throws -> [UInt8] {
        let numbers = try [Int](encodedRows: old)
        guard numbers.count == 6 else { throw CodingError.malformed("totals") }
        return (numbers[..<3] + [renamed] + numbers[3..<5]).encodedRows()
    }

    /// `unreportedUsersPerSource` comes before the last of the settings.
    private static func configuration(_ old: [UInt8]) throws -> [UInt8] {
        try old.replacingFields(4) { settings in
            var numbers = try [UInt32](encodedRows: settings)
            guard numbers.count == 7 else { throw CodingError.malformed("settings") }
            numbers.insert(UInt32(ClusterSettings().unreportedUsersPerSource), at: 6)
            return numbers.encodedRows()
        }
    }

    /// The number of conclusive results comes last. Conditional results were not counted, so they count as conclusive.
    private static func client(_ old: [UInt8]) throws -> [UInt8] {
        let verdicts: [Int] = try HomeClient(encoded: old + 0.encoded()).counters.verdicts
        return old + (verdicts.reduce(0, +) - verdicts[Int(Verdict.unknown.rawValue) - 1]).encoded()
    }

    /// In the event `resultsAccepted`, the number of conclusive results follows the counts.
    private static func results(_ old: [UInt8]) throws -> [UInt8] {
        var reader = ByteReader(old)
        _ = try (reader.byte(), reader.take(ClientID.self))
        let counts: [VerdictCount] = try reader.take()
        let conclusive: Int = counts.reduce(0) { $0 + ($1.verdict == .unknown ? 0 : $1.count) }
        return Array(old[..<reader.position]) + conclusive.encoded() + reader.rest()
    }

    /// Replaces the records in `TABLE.COLUMN`. `key` names the columns of the primary key.
    private static func rewrite(
        _ place: String, key: String, where condition: String, in connection: Connection,
        _ change: ([UInt8]) throws -> [UInt8]
    ) throws(StoreError) {
        let (table, column) = (place.prefix { $0 != "." }, place.drop { $0 != "." }.dropFirst())
        let keyText: String = key.split(separator: ", ").map { "quote(\($0))" }.joined(separator: " || ',' || ")
        let sql: StatementCache = StatementCache(connection)
        let records: [(key: String, bytes: [UInt8])] = try sql.all(
            uncached: "SELECT \(keyText), \(place) FROM \(table) WHERE \(condition)"
        ) { try ($0[0], change($0[1])) }
        for record in records {
            try sql.run(uncached: "UPDATE \(table) SET \(column) = ? WHERE (\(key)) = (\(record.key))", record.bytes)
        }
    }
}
