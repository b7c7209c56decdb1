import Cryptography
import ShardStore

extension TaskStore {
    /// Deletes a user's name, observations and verdicts. A tombstone remains, and an empty row that keeps task ranges
    /// contiguous.
    func delete(_ name: ScreenName) throws -> Outcome {
        let wasKnown = try deleteKnown(name)
        guard let user = try users.find(name) else {
            return wasKnown
                ? try Erasure(self).nameDeleted(name) : .refused(graph.isInUse ? .possiblyListed : .unknownUser)
        }
        let chain = try chain(from: user.last)
        var seen: Set<ServiceName> = []
        for task in chain {
            let service = service(of: task.key)
            if seen.insert(service).inserted { try uncount(user, task.key, service) }
        }
        for task in chain { try erase(task) }
        try datasets.userDeleted(user.uid)
        try users.empty(user.uid)
        try tombstones.add(name, uid: user.uid, generation: user.generation, at: now)
        try mismatches.erase(user.uid)
        try streaks.erase(user.uid)
        if user.possiblyRenamed { totals.possiblyRenamed -= 1 }
        totals.addUsers(-1, of: name.platform)
        if user.last == nil { totals.unmarked -= 1 }
        totals.deleted += 1
        return try Erasure(self).userDeleted(name, uid: user.uid)
    }

    /// Deletes the known answers of that name, and what clients said about them. Returns whether there were any.
    private func deleteKnown(_ name: ScreenName) throws -> Bool {
        var wasKnown = false
        for service in context.configuration.services {
            guard let uid = try known.find(name, in: service.name)?.uid else { continue }
            for key in try known.delete(uid, in: service.name) {
                if let task = try tasks.task(key), task.uid == uid { try erase(task) }
            }
            try mismatches.erase(uid)
            // Generation 0: the name was never counted as a user.
            try tombstones.add(name, uid: uid, generation: 0, at: now)
            wasKnown = true
        }
        return wasKnown
    }

    /// Takes the user out of a service's counts; `key` is its last task there.
    private func uncount(_ user: UserRow, _ key: TaskKey, _ service: ServiceName) throws {
        let state = try status(of: key).state
        let verdict = try verdict(from: key, service: service)
        queues.count(service) {
            $0.marked -= 1
            $0[state] -= 1
            if let verdict { $0.byVerdict[Int(verdict.rawValue)] -= 1 }
        }
    }

    private func erase(_ task: Task) throws {
        guard case (var bucket, let position)? = try status(of: task.key).bucket else {
            if task.mark == .waiting, task.key.number >= queues[task.key.queue].formed {
                queues[task.key.queue].waiting -= 1
            }
            try tasks.mark(task.key, .deleted)
            return
        }
        bucket[position] = .deleted
        try observations.erase(position, of: bucket.first)
        cache.forget(bucket.first)
        switch bucket.state {
        case .ready: try readyChanged(&bucket)
        case .leased, .closed: try buckets.save(bucket)
        }
    }
}

/// Markers of deleted users. Names are stored as keyed hashes, so they cannot be identified without the key.
final class Tombstones {
    private let key: AuthenticationKey
    private let sql: StatementCache
    /// Whether the table has rows. Avoids hashing until the first deletion.
    private var any: Bool

    init(_ sql: StatementCache, key: [UInt8]) throws {
        self.sql = sql
        self.key = AuthenticationKey(key)
        any = try sql.exists("SELECT 1 FROM tombstones")
    }

    private func hash(_ name: ScreenName) -> [UInt8] {
        key.code(for: Array(name.folded.utf8))
    }

    var isEmpty: Bool { !any }

    /// The first 64 bits of the keyed hash.
    func shortHash(_ bytes: [UInt8]) -> Int64 { Self.shortened(key.code(for: bytes)) }

    /// The short hashes of deleted names, in unsigned order.
    func shortHashes(after last: Int64, limit: Int) throws -> [Int64] {
        let prefix = withUnsafeBytes(of: last.bigEndian) { [UInt8]($0) }
        let start: [UInt8] = prefix + [UInt8](repeating: 0xFF, count: SHA256.byteCount)
        return try sql.all("SELECT hash FROM tombstones WHERE hash > ? ORDER BY hash LIMIT ?", start, limit) { row in
            let hash: [UInt8] = try row[0]
            try row.require(hash.count == SHA256.byteCount, at: 0)
            return Self.shortened(hash)
        }
    }

    private static func shortened(_ hash: [UInt8]) -> Int64 {
        hash.withUnsafeBytes { Int64(bigEndian: $0.loadUnaligned(as: Int64.self)) }
    }

    func add(_ name: ScreenName, uid: Int64, generation: Int64, at: Timestamp) throws {
        try sql.run("INSERT INTO tombstones VALUES(?, ?, ?, ?)", hash(name), uid, generation, at)
        any = true
    }

    /// The generation of the last deleted user of that name; 0 if there was none.
    func generation(of name: ScreenName) throws -> Int64 {
        guard any else { return 0 }
        let last: Int? = try sql.first("SELECT max(generation) FROM tombstones WHERE hash = ?", hash(name)) {
            try $0.count(0)
        }
        return Int64(last ?? 0)
    }

    /// The deleted users that had that name.
    func deleted(_ name: ScreenName) throws -> [Int64] {
        guard any else { return [] }
        return try sql.all("SELECT uid FROM tombstones WHERE hash = ? ORDER BY uid", hash(name)) { try $0[0] }
    }
}
