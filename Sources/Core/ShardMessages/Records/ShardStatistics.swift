import Coding
import Values

/// Tasks of one service in one shard.
package struct ShardCounts: Hashable, Sendable, PackedRecord {
    /// Users that the service never marked.
    package var unmarked = 0
    /// Tasks that wait for a bucket.
    package var pending = 0
    /// Tasks in a bucket that waits for a lease.
    package var bucketed = 0
    /// Tasks under a live lease.
    package var leased = 0
    /// Tasks with a verdict.
    package var done = 0
    /// Tasks that failed; see ``TaskFailure``.
    package var failed = 0
    /// Users that were deleted and not added again.
    package var deleted = 0
    /// Users with an account mismatch, over all services.
    package var possiblyRenamed = 0
    /// Users by their current verdict.
    package var byVerdict: [VerdictCount] = []
    /// When the task that waits longest was marked.
    package var oldestWaiting: Timestamp?
    /// Set for one service, if the cluster has lists.
    package var discovery: DiscoveryCounts?
    package init() {}

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var counts = Self()
        counts.unmarked = try coder.next(\.unmarked)
        counts.pending = try coder.next(\.pending)
        counts.bucketed = try coder.next(\.bucketed)
        counts.leased = try coder.next(\.leased)
        counts.done = try coder.next(\.done)
        counts.failed = try coder.next(\.failed)
        counts.deleted = try coder.next(\.deleted)
        counts.possiblyRenamed = try coder.next(\.possiblyRenamed)
        counts.byVerdict = try coder.next(\.byVerdict)
        let (isWaiting, hasLists, hasSkipped, hasCrawl): (UInt8, UInt8, UInt8, UInt8) = (1, 2, 4, 8)
        let hasReasons: UInt8 = 16
        let head: UInt8 = try coder.next {
            isWaiting.when($0.oldestWaiting != nil) | hasLists.when($0.discovery != nil)
                | hasSkipped.when($0.discovery?.skippedRelations ?? 0 > 0) | hasCrawl.when($0.discovery?.crawl != nil)
                | hasReasons.when($0.discovery?.crawl?.reasons != nil)
        }
        try coder.require(head < hasSkipped || (head < 2 * hasReasons && head.has(hasLists)), "flags")
        try coder.require(head.has(hasCrawl) || !head.has(hasReasons), "flags")
        counts.oldestWaiting = try coder.next(if: head.has(isWaiting), \.oldestWaiting)
        counts.discovery = try coder.next(if: head.has(hasLists), \.discovery)
        let skipped: Int? = try coder.next(if: head.has(hasSkipped), \.discovery?.skippedRelations)
        counts.discovery?.skippedRelations = skipped ?? 0
        let crawl: CrawlCounts? = try coder.next(if: head.has(hasCrawl), \.discovery?.crawl)
        counts.discovery?.crawl = crawl
        let reasons: CrawlCounts.Reasons? = try coder.next(if: head.has(hasReasons), \.discovery?.crawl?.reasons)
        counts.discovery?.crawl?.reasons = reasons
        return counts
    }
}

/// Totals of one shard.
package struct ShardStatistics: Hashable, Sendable, PackedRecord {
    /// Users that are not deleted.
    package var users = 0
    /// All services together; users that no service marked are `unmarked`.
    package var tasks = ShardCounts()
    /// The counts of each service that has tasks.
    package var services: [ServiceCounts] = []
    /// Clients whose home this shard is, by state, in the order of ``ClientState``.
    package var clients: [ClientStateCount] = []
    package var leasesLive = 0
    /// The total since the shard was created.
    package var leasesGranted: UInt64 = 0
    /// The total of accepted report rows.
    package var resultsAccepted: UInt64 = 0
    /// When those rows were accepted.
    package var history = ResultHistory()
    package var trust = TrustTotals()
    /// The cool-downs and throttles that keep clients from waiting work.
    package var restrictions: [Restriction] = []
    /// The largest come first.
    package var unconfirmed: [UnconfirmedShare] = []
    package var confirmations: ConfirmationFigures = ConfirmationFigures()

    /// The counts of one service.
    package struct ServiceCounts: Hashable, Sendable, PackedRecord {
        package var service: ServiceName
        package var counts: ShardCounts
        package init(service: ServiceName, counts: ShardCounts) {
            self.service = service
            self.counts = counts
        }

        package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(service: coder.next(\.service), counts: coder.next(\.counts))
        }
    }

    /// How many clients are in one state.
    package struct ClientStateCount: Hashable, Sendable, PackedRecord {
        package var state: ClientState
        package var count: Int
        package init(state: ClientState, count: Int) {
            self.state = state
            self.count = count
        }

        package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(state: coder.next(\.state), count: coder.next(\.count))
        }
    }
    package init() {}

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var totals = Self()
        totals.users = try coder.next(\.users)
        totals.tasks = try coder.next(\.tasks)
        totals.services = try coder.next(\.services)
        totals.clients = try coder.next(\.clients)
        totals.leasesLive = try coder.next(\.leasesLive)
        totals.leasesGranted = try UInt64(coder.next { Int(clamping: $0.leasesGranted) })
        totals.resultsAccepted = try UInt64(coder.next { Int(clamping: $0.resultsAccepted) })
        // These fields are omitted while they and all later ones are empty.
        totals.history =
            try coder.trailing { $0.history.isEmpty && !$0.encodesTrust ? nil : $0.history } ?? ResultHistory()
        totals.trust = try coder.trailing { $0.encodesTrust ? $0.trust : nil } ?? TrustTotals()
        totals.restrictions = try coder.trailing { $0.encodesRestrictions ? $0.restrictions : nil } ?? []
        totals.unconfirmed = try coder.trailing { $0.encodesUnconfirmed ? $0.unconfirmed : nil } ?? []
        totals.confirmations =
            try coder.trailing { $0.encodesConfirmations ? Counted($0.confirmations) : nil }?.value
            ?? ConfirmationFigures()
        return totals
    }

    private var encodesTrust: Bool { trust != TrustTotals() || encodesRestrictions }
    private var encodesRestrictions: Bool { !restrictions.isEmpty || encodesUnconfirmed }
    private var encodesUnconfirmed: Bool { !unconfirmed.isEmpty || encodesConfirmations }
    private var encodesConfirmations: Bool { confirmations != ConfirmationFigures() }
}

/// The unfinished work that a new leader resumes.
package struct OpenWork: Hashable, Sendable, PackedRecord {
    /// A slot whose last ask has no committed outcome: to be fenced at its shard, then settled.
    package var undecided: [ClientSlot]
    /// Clients in the state *ending*, with the generation and the slots still open.
    package var ending: [Ending]
    /// Outbox heads by target.
    package var outbox: [OutboxHead]
    /// Whether a durable job waits.
    package var jobs: Bool
    /// The stored usage of the networks that belong to this shard.
    package var sources: [SourceRecord]

    /// A slot with its client.
    package struct ClientSlot: Hashable, Sendable, PackedRecord {
        package var client: ClientID
        /// The ask that has no committed outcome.
        package var ask: SlotAsk
        package init(client: ClientID, ask: SlotAsk) {
            self.client = client
            self.ask = ask
        }

        package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(client: coder.next(\.client), ask: coder.next(\.ask))
        }
    }

    /// A client that is being unregistered.
    package struct Ending: Hashable, Sendable, PackedRecord {
        package var client: ClientID
        /// The registration that is being ended.
        package var generation: UInt64
        /// Slots still to be cancelled.
        package var open: [SlotAsk]
        package init(client: ClientID, generation: UInt64, open: [SlotAsk]) {
            self.client = client
            self.generation = generation
            self.open = open
        }

        package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(client: coder.next(\.client), generation: coder.next(\.generation), open: coder.next(\.open))
        }
    }

    package init(
        undecided: [ClientSlot], ending: [Ending], outbox: [OutboxHead], jobs: Bool, sources: [SourceRecord] = []
    ) {
        self.sources = sources
        self.undecided = undecided
        self.ending = ending
        self.outbox = outbox
        self.jobs = jobs
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            undecided: coder.next(\.undecided), ending: coder.next(\.ending), outbox: coder.next(\.outbox),
            jobs: coder.next(\.jobs), sources: coder.next(\.sources))
    }
}

/// How far the jobs of one call are, in one shard or in all.
package struct JobProgress: Hashable, Sendable, PackedRecord {
    /// The users that the jobs look at, and those of them that are left.
    package var users: Int = 0
    package var remaining: Int = 0
    /// The tasks that the jobs have made.
    package var queued: Int = 0

    package init() {}

    package mutating func add(_ other: JobProgress) {
        users += other.users
        remaining += other.remaining
        queued += other.queued
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var progress = Self()
        progress.users = try coder.next(\.users)
        progress.remaining = try coder.next(\.remaining)
        progress.queued = try coder.next(\.queued)
        return progress
    }
}
