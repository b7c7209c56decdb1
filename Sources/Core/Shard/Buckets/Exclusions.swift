import ShardStore
import Values

/// Tasks that a client must not be given: those of a bucket that it gave back (during the cool-down), and those that it
/// has already observed (while the bucket is open). Exclusions are ranges of a queue, so they survive a bucket split.
///
/// All exclusions are in memory. They are loaded from the table when the shard is opened.
final class Exclusions {
    struct Exclusion: Equatable {
        var first: TaskKey
        var count: Int
        /// The end in milliseconds since 1970, or ``Exclusions/forEver``.
        var until: Int64

        func covers(_ other: TaskKey, _ otherCount: Int) -> Bool {
            first < other.advanced(by: otherCount) && other < first.advanced(by: count)
        }

        func isCoolDown(in queues: [Int]) -> Bool { until != Exclusions.forEver && queues.contains(first.queue) }
    }

    /// Until the bucket closes.
    static let forEver = Int64.max

    private(set) var byClient: [ClientID: [Exclusion]] = [:]
    private let sql: StatementCache

    init(_ sql: StatementCache) throws {
        self.sql = sql
        try sql.forEach("SELECT client, first, count, until FROM exclusions ORDER BY client, first, count") { row in
            try byClient[row[0], default: []].append(Exclusion(first: row[1], count: row.count(2), until: row[3]))
        }
    }

    var isEmpty: Bool { byClient.isEmpty }

    func add(_ client: ClientID, _ first: TaskKey, _ count: Int, until: Int64) throws {
        try sql.run(
            "INSERT INTO exclusions VALUES(?, ?, ?, ?) ON CONFLICT DO UPDATE SET until = max(until, excluded.until)",
            client, first, count, until)
        var list = byClient[client, default: []]
        if let known = list.firstIndex(where: { $0.first == first && $0.count == count }) {
            list[known].until = max(list[known].until, until)
        } else {
            list.append(Exclusion(first: first, count: count, until: until))
        }
        byClient[client] = list
    }

    /// Whether the client is excluded from any task of the range at `now`.
    func excludes(_ client: ClientID, _ first: TaskKey, _ count: Int, at now: Timestamp) -> Bool {
        guard let list = byClient[client] else { return false }
        return list.contains { $0.until > now.milliseconds && $0.covers(first, count) }
    }

    /// The clients that are excluded from any task of the range, sorted by id.
    func excluded(from first: TaskKey, _ count: Int, at now: Timestamp) -> [(client: ClientID, until: Int64)] {
        var found: [(ClientID, Int64)] = []
        for client in byClient.keys.sorted() {
            let until = (byClient[client] ?? [])
                .filter { $0.until > now.milliseconds && $0.covers(first, count) }.map(\.until).max()
            if let until { found.append((client, until)) }
        }
        return found
    }

    /// Removes every exclusion of the client that covers the task, with its whole range.
    func lift(_ client: ClientID, from key: TaskKey) throws {
        let list = byClient[client] ?? []
        for exclusion in list where exclusion.covers(key, 1) {
            try delete(client, exclusion.first, exclusion.count)
        }
        set(client, list.filter { !$0.covers(key, 1) })
    }

    /// The client's exclusions in these queues that end with time.
    func coolDowns(of client: ClientID, in queues: [Int]) -> [Exclusion] {
        (byClient[client] ?? []).filter { $0.isCoolDown(in: queues) }
    }

    /// Removes those. Returns whether the client had any.
    func endCoolDowns(of client: ClientID, in queues: [Int]) throws -> Bool {
        let ended: [Exclusion] = coolDowns(of: client, in: queues)
        for exclusion in ended { try delete(client, exclusion.first, exclusion.count) }
        set(client, (byClient[client] ?? []).filter { !$0.isCoolDown(in: queues) })
        return !ended.isEmpty
    }

    /// Removes the exclusions that last until this bucket closes.
    func bucketClosed(_ bucket: Bucket) throws {
        for client in byClient.keys.sorted() {
            guard let list = byClient[client],
                list.contains(where: { $0.until == Self.forEver && bucket.position(of: $0.first) != nil })
            else { continue }
            try sql.run(
                "DELETE FROM exclusions WHERE client = ? AND until = ? AND first BETWEEN ? AND ?", client, Self.forEver,
                bucket.first, bucket.end.advanced(by: -1))
            set(client, list.filter { $0.until != Self.forEver || bucket.position(of: $0.first) == nil })
        }
    }

    /// Deletes at most `limit` expired exclusions.
    func purge(at now: Timestamp, limit: Int) throws {
        let gone: [(ClientID, TaskKey, Int)] = try sql.all(
            "SELECT client, first, count FROM exclusions WHERE until <= ? ORDER BY until, client, first, count LIMIT ?",
            now, limit
        ) { try ($0[0], $0[1], $0.count(2)) }
        for (client, first, count) in gone {
            try delete(client, first, count)
            set(client, (byClient[client] ?? []).filter { $0.first != first || $0.count != count })
        }
    }

    /// When the next exclusion expires.
    var nextEnd: Int64? {
        byClient.values.lazy.flatMap { $0 }.map(\.until).filter { $0 != Self.forEver }.min()
    }

    private func delete(_ client: ClientID, _ first: TaskKey, _ count: Int) throws {
        try sql.run("DELETE FROM exclusions WHERE client = ? AND first = ? AND count = ?", client, first, count)
    }

    private func set(_ client: ClientID, _ list: [Exclusion]) {
        byClient[client] = list.isEmpty ? nil : list
    }
}
