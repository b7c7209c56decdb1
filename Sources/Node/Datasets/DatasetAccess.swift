import Checks
import Coordinator
import HashRing

/// One caller's access to the datasets of a cluster. The routes and `dmcheck check` both work through it.
///
/// A dataset can have millions of rows, so most methods send many requests of bounded size.
package struct DatasetAccess: Sendable {
    /// A change of leader must not end work that has taken minutes. So a step is repeated for up to 30 seconds.
    private static let attempts: Int = 120
    private static let pause: Duration = .milliseconds(250)
    /// Shards that work on the steps of one call at the same time.
    private static let shardsAtOnce: Int = 16

    let environment: HTTPEnvironment
    let caller: Caller
    /// Kept here, because the body of a streamed answer is made outside the task of its call.
    private let stale: StaleRead? = StaleRead.current

    init(_ environment: HTTPEnvironment, caller: Caller) {
        self.environment = environment
        self.caller = caller
    }

    // MARK: Requests

    /// - Parameter patiently: repeats the request while a shard has no leader. The first request of a call does not,
    ///   so that its caller learns at once that the cluster is down.
    func perform(_ request: Request, patiently: Bool = true) async throws -> Response {
        var attemptsLeft: Int = patiently ? Self.attempts : 1
        let end: ContinuousClock.Instant = .now + Self.pause * Self.attempts
        var mayBeApplied: Bool = false
        while true {
            do {
                return try await environment.perform(request, stale: stale)
            } catch let refusal as Refusal where refusal.isPassing {
                attemptsLeft -= 1
                mayBeApplied = mayBeApplied || refusal == refusal.afterAChange
                guard attemptsLeft > 0, .now < end else { throw mayBeApplied ? refusal.afterAChange : refusal }
                try await Task.sleep(for: Self.pause)
            }
        }
    }

    @discardableResult
    func step(_ command: DatasetCommand, at shard: ShardID = DatasetID.catalog, patiently: Bool = true) async throws
        -> DatasetStep
    {
        let response: Response = try await perform(
            .command(caller, .dataset(command), to: .shard(shard)), patiently: patiently)
        guard case .outcome(.dataset(let step)) = response else {
            throw Endpoints.UnexpectedResponse(response: response)
        }
        return step
    }

    /// Has every shard repeat a command until it has ended there, and returns the sum of the steps.
    @discardableResult
    func runInAllShards(_ command: @escaping @Sendable (_ row: Int) -> DatasetCommand) async throws -> DatasetStep {
        var waiting: ArraySlice<ShardID> = ShardID.all(count: try await registry().shardCount)[...]
        return try await withThrowingTaskGroup(of: DatasetStep.self) { group in
            var sum = DatasetStep()
            for shard in waiting.prefix(Self.shardsAtOnce) { group.addTask { try await run(command, at: shard) } }
            waiting = waiting.dropFirst(Self.shardsAtOnce)
            while let part = try await group.next() {
                sum.add(part)
                if let shard = waiting.popFirst() { group.addTask { try await run(command, at: shard) } }
            }
            return sum
        }
    }

    private func run(_ command: (Int) -> DatasetCommand, at shard: ShardID) async throws -> DatasetStep {
        var sum = DatasetStep(next: 0)
        while let row = sum.next {
            try Task.checkCancellation()
            let step: DatasetStep = try await step(command(row), at: shard)
            sum.add(step)
            sum.next = step.next
        }
        return sum
    }

    func registry() async throws -> Registry {
        let response: Response = try await perform(.readRegistry(caller))
        guard case .registry(let registry) = response else { throw Endpoints.UnexpectedResponse(response: response) }
        return registry
    }

    /// The results of all shards, in their order.
    func askAll(_ query: Query, patiently: Bool = true) async throws -> [QueryResult] {
        let response: Response = try await perform(.queryOfAll(caller, query), patiently: patiently)
        guard case .foundInAll(let results) = response else { throw Endpoints.UnexpectedResponse(response: response) }
        return results
    }

    /// Passes all items of a listing to `each`, page by page.
    func readAll<Item>(_ query: PagedQuery<Item>, pageSize: Int, each: ([Item]) async throws -> Void) async throws {
        var cursor: [UInt8]?
        repeat {
            let response: Response = try await perform(
                .list(caller, query.plan, PageRequest(cursor: cursor, limit: pageSize)))
            guard let page = response.items(of: query) else { throw Endpoints.UnexpectedResponse(response: response) }
            try await each(page.items)
            cursor = page.next
        } while cursor != nil
    }

    // MARK: The catalog

    /// - Throws: a ``Refusal`` if there is no such dataset.
    package func record(named name: DatasetName, patiently: Bool = false) async throws -> DatasetRecord {
        guard let record = try await catalog(.named(name), patiently: patiently).records.first else {
            throw Refusal(.unknownDataset)
        }
        return record
    }

    func catalog(_ query: DatasetQuery, patiently: Bool = false) async throws -> (
        records: [DatasetRecord], hasMore: Bool
    ) {
        let response: Response = try await perform(
            .query(caller, .dataset(query), of: .shard(DatasetID.catalog)), patiently: patiently)
        guard case .found(.dataset(.records(let records, let hasMore))) = response else {
            throw Endpoints.UnexpectedResponse(response: response)
        }
        return (records, hasMore)
    }

    /// The dataset of a node that has at most one.
    package func onlyDataset() async throws -> DatasetRecord? {
        try await catalog(.all(after: "", limit: 1), patiently: true).records.first
    }

    func remove(_ name: DatasetName) async throws {
        let dropped: DatasetID? = try await step(.remove(name), patiently: false).dropped
        do { try await erase(dropped) } catch let refusal as Refusal { throw refusal.afterAChange }
    }

    func erase(_ id: DatasetID?) async throws {
        if let id { try await runInAllShards { _ in .erase(id) } }
    }

    /// Without an age, every account is checked again.
    func recheck(_ record: DatasetRecord, olderThanSeconds seconds: Int?) async throws -> DatasetStep {
        let moment: Timestamp = seconds.map { environment.now().adding(seconds: -$0) } ?? Timestamp(milliseconds: .max)
        return try await runInAllShards { .recheck(record.id, olderThan: moment, from: $0) }
    }
}

extension DatasetStep {
    fileprivate mutating func add(_ other: DatasetStep) {
        requeued += other.requeued
        running += other.running
    }
}

extension Refusal {
    /// The refusal as a call gives it whose earlier request may have changed something.
    var afterAChange: Refusal {
        if case .unavailable(_, let seconds) = self { return .unavailable(.unknown, retryAfterSeconds: seconds) }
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
