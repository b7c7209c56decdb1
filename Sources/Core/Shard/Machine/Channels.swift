import Coding
import HashRing
import ShardMessages
import ShardStore

/// FIFO channels for events between shards, including from a shard to itself. Each event takes effect exactly once.
///
/// An event is written in the same apply as its cause. Events are numbered per target, from 1. Only a recovery
/// leaves a gap. The target stores the highest number that it has applied: its watermark.
package final class Channels {
    private struct Channel {
        /// The last outgoing event that the target has acknowledged.
        var delivered: UInt64 = 0
        /// The last number given to an event.
        var sent: UInt64 = 0
        /// The watermark: the last incoming event that was applied.
        var taken: UInt64 = 0
    }

    private var channels: [ShardID: Channel] = [:]
    private var changed: Set<ShardID> = []
    private var emitted: [AppliedBatch.EmittedEvent] = []
    /// Rows are written at commit, so an event that is acknowledged before then is never written.
    private var unwritten: [ShardID: [(number: UInt64, event: OutboxEvent)]] = [:]
    private let sql: StatementCache

    init(_ sql: StatementCache) throws {
        self.sql = sql
        try sql.forEach("SELECT peer, delivered, sent, taken FROM channels ORDER BY peer") { row in
            let channel: Channel = try Channel(delivered: row[1], sent: row[2], taken: row[3])
            try row.require(channel.delivered <= channel.sent && channel.sent <= Int64.max, at: 2)
            try row.require(channel.taken <= Int64.max, at: 3)
            try channels[row[0]] = channel
        }
    }

    /// Puts an event into the outbox.
    package func emit(_ event: OutboxEvent, to target: ShardID) {
        let number = channels[target, default: Channel()].sent + 1
        channels[target, default: Channel()].sent = number
        changed.insert(target)
        unwritten[target, default: []].append((number, event))
        emitted.append(AppliedBatch.EmittedEvent(target: target, number: number, event: event))
    }

    /// Returns the events emitted since the last call.
    func takeEmitted() -> [AppliedBatch.EmittedEvent] {
        defer { emitted = [] }
        return emitted
    }

    /// Deletes the events that `target` has acknowledged.
    func delivered(_ target: ShardID, through number: UInt64) throws {
        guard let channel = channels[target], number > channel.delivered, number <= channel.sent else { return }
        channels[target]?.delivered = number
        changed.insert(target)
        let hasRows = unwritten[target]?.first?.number != channel.delivered + 1
        unwritten[target]?.removeAll { $0.number <= number }
        if unwritten[target]?.isEmpty == true { unwritten[target] = nil }
        if hasRows { try sql.run("DELETE FROM outbox WHERE target = ? AND number <= ?", target, number) }
    }

    /// How many of the `count` events starting at `first` were already applied; `nil` if earlier events are missing.
    func covered(_ source: ShardID, first: UInt64, count: Int) -> Int? {
        let taken = channels[source]?.taken ?? 0
        guard first >= 1, first <= taken + 1 else { return nil }
        return Int(min(UInt64(count), taken + 1 - first))
    }

    /// Moves the watermark.
    func take(_ source: ShardID, through number: UInt64) {
        guard number > channels[source, default: Channel()].taken else { return }
        channels[source, default: Channel()].taken = number
        changed.insert(source)
    }

    /// The number of the last event applied from `source`.
    package func taken(_ source: ShardID) -> UInt64 { channels[source]?.taken ?? 0 }

    /// Undelivered events by target.
    package var heads: [OutboxHead] {
        channels.lazy.filter { $0.value.sent > $0.value.delivered }
            .map { OutboxHead(target: $0.key, first: $0.value.delivered + 1, last: $0.value.sent) }
            .sorted { $0.target < $1.target }
    }

    /// Undelivered events for `target` after number `after`, up to the next gap in their numbers.
    func events(_ target: ShardID, after: UInt64, limit: Int) throws -> (first: UInt64, events: [OutboxEvent]) {
        try write(to: target)
        let rows: [(number: UInt64, event: OutboxEvent)] = try sql.all(
            "SELECT number, event FROM outbox WHERE target = ? AND number > ? ORDER BY number LIMIT ?", target, after,
            limit
        ) { try ($0[0], $0.record(1)) }
        let first: UInt64 = rows.first?.number ?? after + 1
        return (first, zip(first..., rows).filter { $0 == $1.number }.map(\.1.event))
    }

    /// The numbers of the last acknowledged and the last emitted event for `target`.
    func sent(to target: ShardID) -> (delivered: UInt64, last: UInt64) {
        (channels[target]?.delivered ?? 0, channels[target]?.sent ?? 0)
    }

    /// Advances the channel to `number`, which `target` has already applied. Numbers up to it are never reused.
    func skip(to number: UInt64, toward target: ShardID) throws {
        guard number > sent(to: target).delivered else { return }
        channels[target, default: Channel()].sent = max(sent(to: target).last, number)
        changed.insert(target)
        try delivered(target, through: number)
    }

    /// Leaves out the numbers that lost events may have had. An event must follow, so that the target learns of the gap.
    func leaveGap(of count: UInt64, toward target: ShardID) {
        channels[target, default: Channel()].sent += count
        changed.insert(target)
    }

    private func write(to target: ShardID) throws {
        for (number, event) in unwritten.removeValue(forKey: target) ?? [] {
            try sql.run("INSERT INTO outbox VALUES(?, ?, ?)", target, number, event.encoded())
        }
    }

    /// Writes pending changes in a deterministic order.
    func flush() throws {
        for peer in changed.sorted() {
            try write(to: peer)
            let channel = channels[peer, default: Channel()]
            try sql.run(
                """
                INSERT INTO channels VALUES(?1, ?2, ?3, ?4)
                ON CONFLICT(peer) DO UPDATE SET delivered = ?2, sent = ?3, taken = ?4
                """, peer, channel.delivered, channel.sent, channel.taken)
        }
        changed = []
        unwritten = [:]
    }
}
