import Checks
import Coding
import HashRing

/// An update of a network's usage, sent to the leader that counts it.
package struct SourceTally: Hashable, Sendable, PackedRecord {
    package var source: Source
    /// Users about to be shown. They are counted as far as the budget allows.
    package var wanted = 0
    /// Users that were counted in advance but not shown.
    package var returned = 0
    /// Users that were shown while the counting leader was unavailable.
    package var shown = 0
    /// Users with a conclusive result.
    package var reported = 0

    package init(source: Source, wanted: Int = 0, returned: Int = 0, shown: Int = 0, reported: Int = 0) {
        self.source = source
        self.wanted = wanted
        self.returned = returned
        self.shown = shown
        self.reported = reported
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        let tally = try Self(
            source: coder.next(\.source), wanted: coder.next(\.wanted), returned: coder.next(\.returned),
            shown: coder.next(\.shown), reported: coder.next(\.reported))
        try coder.require(max(tally.wanted, tally.returned, tally.shown, tally.reported) <= UInt32.max, "tally")
        return tally
    }
}

/// The cluster-wide counts of users shown to and reported by each network.
///
/// Each network belongs to a shard, as a client does. That shard's leader keeps the count in memory and reserves room
/// immediately, so parallel requests cannot use the same room. It writes the count to the log shortly afterwards, for
/// the next leader. No lease waits for that write.
struct SourceCounts: Sendable {
    /// By shard; `nil` where this node does not keep the count.
    private var counted: [[Source: SourceUse]?]
    /// Networks whose count has changed since it was written, by shard.
    private var unwritten: [Set<Source>]
    /// Tallies queued for other leaders, by shard.
    private var unsent: [[Source: SourceTally]]
    /// Users that this node showed while the counting leader was unavailable, and that no leader has counted yet.
    private var uncounted: [Source: Int] = [:]
    fileprivate var timer = EarliestTimer()
    /// When counts were last written.
    fileprivate var lastWrite = Duration.zero

    init(shards: Int) {
        counted = Array(repeating: nil, count: shards)
        unwritten = Array(repeating: [], count: shards)
        unsent = Array(repeating: [:], count: shards)
    }

    // MARK: Counts kept on this node

    /// Starts counting for a shard from the previous leader's records.
    mutating func begin(_ shard: ShardID, with records: [SourceRecord]) {
        counted[shard.index] = Dictionary(records.map { ($0.source, $0.use) }) { $1 }
    }

    mutating func end(_ shard: ShardID) {
        counted[shard.index] = nil
        unwritten[shard.index] = []
    }

    /// Applies a tally. Returns how many of the wanted users fit in the budget; `nil` if the count is not kept here.
    fileprivate mutating func enter(_ tally: SourceTally, at shard: ShardID, budget: Int, now: Timestamp) -> Int? {
        guard counted[shard.index] != nil else { return nil }
        var use = counted[shard.index]?.removeValue(forKey: tally.source) ?? SourceUse()
        use.takeBack(tally.returned)
        use.report(tally.reported, at: now)
        use.show(tally.shown, at: now)
        let room = max(0, min(tally.wanted, use.room(in: budget, at: now)))
        use.show(room, at: now)
        counted[shard.index]?[tally.source] = use
        if tally.returned + tally.reported + tally.shown + room > 0 { unwritten[shard.index].insert(tally.source) }
        if (counted[shard.index]?.count ?? 0) > Limits.sourcesPerShard { forgetSmallest(of: shard, now: now) }
        return room
    }

    /// Evicts expired networks, then those with the fewest unreported users, which gain the least from eviction.
    private mutating func forgetSmallest(of shard: ShardID, now: Timestamp) {
        let uses = (counted[shard.index] ?? [:]).map {
            (source: $0.key, use: $0.value, unreported: $0.value.unreported)
        }
        let kept = uses.filter { $0.use.end > now }
            .sorted { ($1.unreported, $0.source) < ($0.unreported, $1.source) }
            .prefix(Limits.sourcesPerShard * 7 / 8)
        counted[shard.index] = Dictionary(uniqueKeysWithValues: kept.map { ($0.source, $0.use) })
        for (source, _, _) in uses where counted[shard.index]?[source] == nil { unwritten[shard.index].insert(source) }
    }

    fileprivate var hasUnwritten: Bool { unwritten.contains { !$0.isEmpty } }
    fileprivate func hasUnwritten(of shard: ShardID) -> Bool { !unwritten[shard.index].isEmpty }

    /// Returns the changed records for one command.
    fileprivate mutating func takeUnwritten(of shard: ShardID) -> [SourceRecord] {
        let taken = unwritten[shard.index].sorted().prefix(Limits.sourcesPerCommand)
        unwritten[shard.index].subtract(taken)
        return taken.map { SourceRecord(source: $0, use: counted[shard.index]?[$0] ?? SourceUse()) }
    }

    // MARK: Counts kept on other nodes

    /// Queues a tally for the shard's leader.
    fileprivate mutating func tell(_ tally: SourceTally, to shard: ShardID) {
        guard mayTell(of: tally.source, to: shard) else { return }
        var sum = unsent[shard.index][tally.source] ?? SourceTally(source: tally.source)
        sum.returned += tally.returned
        sum.shown += tally.shown
        sum.reported += tally.reported
        unsent[shard.index][tally.source] = sum
    }

    private func mayTell(of source: Source, to shard: ShardID) -> Bool {
        unsent[shard.index].count < Limits.sourcesPerShard || unsent[shard.index][source] != nil
    }

    fileprivate mutating func takeUnsent(of shard: ShardID) -> [SourceTally] {
        let taken = unsent[shard.index].values.sorted { $0.source < $1.source }
        unsent[shard.index] = [:]
        return taken
    }

    /// Reserves room while the counting leader is unavailable. Each node may use a small share of the budget, so a
    /// change of leader does not stop volunteers.
    fileprivate mutating func roomWithoutCount(_ wanted: Int, for source: Source, of shard: ShardID, budget: Int) -> Int
    {
        let shown = uncounted[source] ?? 0
        let room = max(0, min(wanted, budget / Limits.uncountedShare - shown))
        // Allow nothing if the tally cannot be queued, because those users would never be counted.
        guard room > 0, uncounted.count < Limits.sourcesPerShard, mayTell(of: source, to: shard) else { return 0 }
        uncounted[source] = shown + room
        tell(SourceTally(source: source, shown: room), to: shard)
        return room
    }

    /// Records that a leader has counted these tallies.
    mutating func noteCounted(_ tallies: [SourceTally]) {
        for tally in tallies where tally.shown > 0 {
            let left = (uncounted[tally.source] ?? 0) - tally.shown
            uncounted[tally.source] = left > 0 ? left : nil
        }
    }
}

extension NodeState {
    private func shard(of source: Source) -> ShardID { identity.placement(.source(source)) }

    /// Reserves up to `users` in a network's budget. The reply is ``Reply/room(_:)``.
    mutating func askRoom(for users: Int, from source: Source, ticket: Ticket) {
        send([SourceTally(source: source, wanted: users)], to: shard(of: source), ticket: ticket)
    }

    /// Has the shard's leader count the tallies. The reply is ``Reply/room(_:)``.
    mutating func send(_ tallies: [SourceTally], to shard: ShardID, ticket: Ticket) {
        guard let room = count(tallies, at: shard) else {
            return call(.sources(shard, tallies), ticket: ticket)
        }
        agenda.complete(ticket, with: .room(room))
    }

    /// Reserves room from this node's share while the counting leader is unavailable.
    mutating func roomWithoutCount(for users: Int, from source: Source) -> Int {
        scheduleSources(within: Limits.sourceDelay)
        return sources.roomWithoutCount(
            users, for: source, of: shard(of: source), budget: registry.settings.unreportedUsersPerSource)
    }

    /// Applies a tally here, or queues it for the counting leader.
    mutating func note(_ tally: SourceTally) {
        let shard = shard(of: tally.source)
        guard count([tally], at: shard) == nil else { return }
        sources.tell(tally, to: shard)
        scheduleSources(within: Limits.sourceDelay)
    }

    /// Applies tallies if their count is kept here. Returns the room reserved for the last one.
    mutating func count(_ tallies: [SourceTally], at shard: ShardID) -> Int? {
        // A peer may name a shard that does not exist.
        guard position(of: shard) != nil else { return nil }
        var room: Int?
        for tally in tallies {
            room = sources.enter(
                tally, at: shard, budget: registry.settings.unreportedUsersPerSource, now: now.wall)
            guard let room else { return nil }
            // Write shown users soon, because losing them lets a network exceed its budget. Losing results costs
            // little.
            if room + tally.shown > 0 {
                scheduleSources(within: Limits.sourceDelay)
            } else if sources.hasUnwritten(of: shard) {
                scheduleSources(within: Limits.resultsDelay)
            }
        }
        return room
    }

    private mutating func scheduleSources(within delay: Duration) {
        let due = now.monotonic + delay
        sources.timer.set(.sources, at: due, in: &agenda)
    }

    /// Writes the changed counts and sends the queued tallies to other leaders.
    mutating func sendSources() {
        guard sources.timer.fire(at: now.monotonic) else { return }
        writeSources()
        for shard in shards {
            let tallies = sources.takeUnsent(of: shard)
            if !tallies.isEmpty { agenda.start(SourceReport(shard: shard, tallies: tallies)) }
        }
    }

    /// Proposes the changed counts, unless that was just done. Also called with other proposals, so that they share a
    /// disk write.
    mutating func writeSources() {
        guard sources.hasUnwritten else { return }
        guard now.monotonic - sources.lastWrite >= Limits.settlementDelay else {
            return scheduleSources(within: Limits.sourceDelay)
        }
        for shard in shards where sources.hasUnwritten(of: shard) {
            sources.lastWrite = now.monotonic
            propose(.keepSources(sources.takeUnwritten(of: shard)), to: shard)
            if sources.hasUnwritten(of: shard) { scheduleSources(within: Limits.sourceDelay) }
        }
    }
}

/// Sends tallies to the leader that counts them.
private struct SourceReport: Duty {
    let shard: ShardID
    let tallies: [SourceTally]

    func begin(in node: inout NodeContext) { node.send(tallies, to: shard, thenResume) }

    func resume(at _: Void, with reply: Reply, in node: inout NodeContext) {
        node.end(with: .talliesSent(tallies, areCounted: reply.loss == nil))
    }
}
