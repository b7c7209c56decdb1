import Coding
import HashRing
import ShardMessages
import Values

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
    private var credit: RoomCredit = RoomCredit()
    private var offers: CreditOffers = CreditOffers()
    private var timer = EarliestTimer()
    /// When counts were last written.
    private var lastWrite = Duration.zero
    private let placement: @Sendable (PlacementKey) -> ShardID

    init(shards: Int, placement: @escaping @Sendable (PlacementKey) -> ShardID) {
        self.placement = placement
        counted = Array(repeating: nil, count: shards)
        unwritten = Array(repeating: [], count: shards)
        unsent = Array(repeating: [:], count: shards)
    }

    func shard(of source: Source) -> ShardID { placement(.source(source)) }

    /// Applies a tally here, or queues it for the counting leader.
    mutating func note(_ tally: SourceTally, budget: Int, in agenda: inout Agenda) {
        let shard = shard(of: tally.source)
        guard count([tally], at: shard, budget: budget, in: &agenda) == nil else { return }
        tell(tally, to: shard)
        schedule(within: Limits.sourceDelay, in: &agenda)
    }

    /// Whether it is time to write the changed counts and to send the queued tallies.
    mutating func isDue(at now: Duration) -> Bool { timer.fire(at: now) }

    private mutating func schedule(within delay: Duration, in agenda: inout Agenda) {
        timer.set(.sources, at: agenda.now.monotonic + delay, in: &agenda)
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

    /// Applies tallies if their count is kept here. Returns the room reserved for the last one.
    mutating func count(_ tallies: [SourceTally], at shard: ShardID, budget: Int, in agenda: inout Agenda) -> Int? {
        // A peer may name a shard that does not exist.
        guard shard.index < counted.count else { return nil }
        var room: Int?
        for tally in tallies {
            room = enter(tally, at: shard, budget: budget, now: agenda.now.wall)
            guard let room else { return nil }
            // Write shown users soon, because losing them lets a network exceed its budget. Losing results costs
            // little.
            if room + tally.shown > 0 {
                schedule(within: Limits.sourceDelay, in: &agenda)
            } else if !unwritten[shard.index].isEmpty {
                schedule(within: Limits.resultsDelay, in: &agenda)
            }
        }
        return room
    }

    /// Applies a tally. Returns how many of the wanted users fit in the budget; `nil` if the count is not kept here.
    private mutating func enter(_ tally: SourceTally, at shard: ShardID, budget: Int, now: Timestamp) -> Int? {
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

    /// The commands that write the changed counts, one for each shard. There are none shortly after the last write.
    mutating func takeWrites(in agenda: inout Agenda) -> [(shard: ShardID, command: Command)] {
        var writes: [(shard: ShardID, command: Command)] = []
        if agenda.now.monotonic - lastWrite >= Limits.settlementDelay {
            for index in unwritten.indices where !unwritten[index].isEmpty {
                lastWrite = agenda.now.monotonic
                let taken = unwritten[index].sorted().prefix(Limits.sourcesPerCommand)
                unwritten[index].subtract(taken)
                let records = taken.map { SourceRecord(source: $0, use: counted[index]?[$0] ?? SourceUse()) }
                writes.append((ShardID(index: index), .keepSources(records)))
            }
        }
        if unwritten.contains(where: { !$0.isEmpty }) { schedule(within: Limits.sourceDelay, in: &agenda) }
        return writes
    }

    // MARK: Credit

    /// Like ``count(_:at:budget:in:)``, but the room may include credit.
    mutating func countForPeer(_ tallies: [SourceTally], at shard: ShardID, budget: Int, in agenda: inout Agenda)
        -> Int?
    {
        guard let room = count(tallies, at: shard, budget: budget, in: &agenda) else { return nil }
        guard room > 0, let tally = tallies.last, let use = counted[shard.index]?[tally.source] else { return room }
        let spare: Int = use.room(in: budget, at: agenda.now.wall) - budget
        let offer = SourceTally(
            source: tally.source, wanted: offers.offer(after: tally, spare: spare, at: agenda.now.monotonic))
        return room + (count([offer], at: shard, budget: budget, in: &agenda) ?? 0)
    }

    mutating func takeCredit(_ users: Int, for source: Source) -> Bool { credit.take(users, for: source) }

    mutating func keepCredit(_ users: Int, for source: Source, budget: Int, in agenda: inout Agenda) {
        let excess: Int = credit.add(users, for: source, at: agenda.now.monotonic)
        if excess > 0 { note(SourceTally(source: source, returned: excess), budget: budget, in: &agenda) }
        schedule(within: Limits.creditLife, in: &agenda)
    }

    mutating func returnExpiredCredit(budget: Int, in agenda: inout Agenda) {
        for tally in credit.takeExpired(at: agenda.now.monotonic) { note(tally, budget: budget, in: &agenda) }
        if let end = credit.end { timer.set(.sources, at: end, in: &agenda) }
    }

    // MARK: Counts kept on other nodes

    /// Queues a tally for the shard's leader.
    private mutating func tell(_ tally: SourceTally, to shard: ShardID) {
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

    /// Sends the queued tallies to the leaders that count them.
    mutating func sendQueued(in agenda: inout Agenda) {
        for index in unsent.indices where !unsent[index].isEmpty {
            let tallies = unsent[index].values.sorted { $0.source < $1.source }
            unsent[index] = [:]
            agenda.start(SourceReport(shard: ShardID(index: index), tallies: tallies))
        }
    }

    /// Reserves room while the counting leader is unavailable. Each node may use a small share of the budget, so a
    /// change of leader does not stop volunteers.
    mutating func roomWithoutCount(_ wanted: Int, for source: Source, budget: Int, in agenda: inout Agenda) -> Int {
        schedule(within: Limits.sourceDelay, in: &agenda)
        let shard = shard(of: source)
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

/// Sends tallies to the leader that counts them.
private struct SourceReport: Duty {
    let shard: ShardID
    let tallies: [SourceTally]

    func begin(in node: inout NodeContext) { node.send(tallies, to: shard, thenResume) }

    func resume(at _: Void, with reply: Reply, in node: inout NodeContext) {
        node.end(with: .talliesSent(tallies, areCounted: reply.loss == nil))
    }
}
