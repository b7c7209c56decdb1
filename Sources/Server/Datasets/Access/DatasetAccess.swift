import Coordinator
import HashRing
import ShardMessages
import Values

/// One caller's access to the datasets of a cluster. The routes and `dmcheck check` both work through it.
///
/// A dataset can have millions of rows, so most methods send many requests of bounded size.
package struct DatasetAccess: Sendable {
    /// What datasets need from their node.
    package struct Environment: Sendable {
        package let performer: any CallPerforming
        package let now: @Sendable () -> Timestamp
        package let registry: @Sendable () -> Registry?
        package let scratchFolder: String
        package let hasOwnVolunteer: Bool
        /// Set if the node's proxy makes all volunteers look like one network.
        package var proxyWarning: String?
        /// Set while the node's own volunteer cannot reach Bluesky.
        package var blueskyWarning: String?
        package var awaitedOrders: AwaitedOrders = AwaitedOrders()

        var clocks: ClockHistory { registry()?.clocks ?? ClockHistory() }

        package init(
            performer: any CallPerforming, now: @escaping @Sendable () -> Timestamp,
            registry: @escaping @Sendable () -> Registry?, scratchFolder: String, hasOwnVolunteer: Bool
        ) {
            self.performer = performer
            self.now = now
            self.registry = registry
            self.scratchFolder = scratchFolder
            self.hasOwnVolunteer = hasOwnVolunteer
        }
    }

    /// A change of leader must not end work that has taken minutes. So a step is repeated for up to 30 seconds.
    private static let attempts: Int = 120
    private static let pause: Duration = .milliseconds(250)
    /// A request times out after this. If it took longer, the process was suspended, which does not count as waiting.
    private static let longestAttempt: Duration = .seconds(10)

    package let environment: Environment
    package let caller: Caller
    private let stale: StaleRead?
    /// Whether even a call's first request is repeated. That suits a caller in the node's own process, which has no
    /// other node to turn to.
    package var isAlwaysPatient: Bool = false
    package var meter: WorkMeter = WorkMeter()

    package init(_ environment: Environment, caller: Caller, stale: StaleRead? = nil) {
        self.stale = stale
        self.environment = environment
        self.caller = caller
    }

    // MARK: Requests

    /// - Parameter patiently: repeats the request while a shard has no leader. The first request of a call does not,
    ///   so that its caller learns at once that the cluster is down.
    package func run<Answer>(_ call: some CoordinatorCall<Answer>, patiently: Bool = true) async throws -> Answer {
        var attemptsLeft: Int = patiently || isAlwaysPatient ? Self.attempts : 1
        var timeLeft: Duration = Self.pause * Self.attempts
        var mayBeApplied: Bool = false
        while true {
            let began = ContinuousClock.now
            let result: Result<Answer, Refusal> = await environment.performer.result(
                of: call, for: caller, stale: stale)
            guard case .failure(let refusal) = result, refusal.isPassing else {
                return try result.mapError(environment.performer.error(for:)).get()
            }
            attemptsLeft -= 1
            timeLeft -= min(.now - began, Self.longestAttempt) + Self.pause
            mayBeApplied = mayBeApplied || refusal == refusal.afterAChange
            guard attemptsLeft > 0, timeLeft > .zero else { throw mayBeApplied ? refusal.afterAChange : refusal }
            try await Task.sleep(for: Self.pause)
        }
    }

    @discardableResult
    package func step(_ command: DatasetCommand, at shard: ShardID = DatasetID.catalog, patiently: Bool = true)
        async throws
        -> DatasetStep
    {
        try await run(CommandCall.dataset(command, at: shard), patiently: patiently)
    }

    package func shards() async throws -> [ShardID] { ShardID.all(count: try await run(RegistryReadCall()).shardCount) }

    /// Passes all items of a listing to `each`, page by page.
    func readAll<Item>(_ query: PagedQuery<Item>, pageSize: Int, each: ([Item]) async throws -> Void) async throws {
        var cursor: [UInt8]?
        repeat {
            try Task.checkCancellation()
            let page: Listing<Item> = try await run(ListingCall(query, PageRequest(cursor: cursor, limit: pageSize)))
            try await each(page.items)
            cursor = page.next
        } while cursor != nil
    }

    /// Begins a stage of ``meter`` that goes through the dataset's rows.
    func beginStage(upTo end: Double, over record: DatasetRecord) async throws {
        meter.begin(upTo: end, units: try await run(QueryCall.progress(of: [record.id]))[0]?.rows ?? 0)
    }

    // MARK: The catalog

    /// - Throws: a ``Refusal`` if there is no such dataset.
    package func record(named name: DatasetName, patiently: Bool = false) async throws -> DatasetRecord {
        guard let record = try await run(QueryCall.dataset(named: name), patiently: patiently) else {
            throw Refusal(.unknownDataset)
        }
        return record
    }

    func existingRecord(named name: DatasetName) async throws -> DatasetRecord? {
        do { return try await record(named: name) } catch let refusal as Refusal
            where refusal == Refusal(.unknownDataset)
        {
            return nil
        }
    }

    package func allRecords(patiently: Bool = true) async throws -> [DatasetRecord] {
        var all: [DatasetRecord] = []
        while true {
            let (records, hasMore) = try await run(
                QueryCall.datasets(after: all.last?.name.text ?? "", limit: CommonLimits.pageItems),
                patiently: patiently)
            all += records
            guard hasMore else { return all }
        }
    }

    /// The id of the sender, in any dataset, that has this name or `id:ID`.
    package func sender(named name: ScreenName) async throws -> AccountID? {
        guard name.platform == .bluesky else { return nil }
        let senders: [Sender] = try await allRecords(patiently: false).flatMap { $0.terms?.senders?.all ?? [] }
        return senders.first { $0.name == name || $0.id != nil && $0.id == name.id }?.id
    }
}

extension Refusal {
    /// This refusal with the outcome `unknown`, for a call whose earlier steps may already have been applied.
    package var afterAChange: Refusal {
        if case .unavailable(_, let seconds, let cause) = self {
            return .unavailable(.unknown, retryAfterSeconds: seconds, cause: cause)
        }
        if case .timeout = self { return .timeout(.unknown) }
        return self
    }

    /// Whether the same request may succeed in a moment.
    fileprivate var isPassing: Bool {
        switch self {
        case .unavailable, .timeout: true
        case .invalidRequest, .invalidFields, .unauthenticated, .forbidden, .identityTaken, .inviteRequired,
            .quarantined, .leaseNotYours, .notFound, .conflict, .leaseGone, .idempotencyMismatch, .rateLimited,
            .internalError:
            false
        }
    }
}
