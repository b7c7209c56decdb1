import ClusterSimulation
import Coordinator
import HashRing
import ShardMessages
import Testing
import Values

/// A node over scripted shards, with the callers that most tests need.
struct TestNode {
    let script = Script()
    let node: LoneNode
    let client = ClientID(rawValue: 7)
    let operatorCaller = Caller.operator(name: "root", .simulated(1))

    /// Starts a node and waits until it serves. The script does not record the start-up.
    init(seed: UInt64 = 1, shards: Int = 4) throws {
        node = try LoneNode(seed: seed, shards: shards, store: script)
        try node.runUntilReady()
        script.forget()
    }

    var caller: Caller { .client(client, .simulated(2)) }
    var home: ShardID { node.identity.placement(.client(client)) }
    var shards: [ShardID] { ShardID.all(count: node.identity.shardCount) }

    func order(count: Int = 1, waitSeconds: Int = 0, key: String? = nil) -> Request<LeaseAnswer> {
        LeaseOrder(
            service: .dmcheck, count: count, waitSeconds: waitSeconds,
            key: key.map { Reservation.Key(key: $0, body: [1]) }
        ).by(caller)
    }

    /// Makes these shards announce work with the next entry that they apply.
    func announce(_ shards: [ShardID], lane: Lane = .normal, buckets: Int = 1) throws {
        for shard in shards {
            script.ready[shard] = [ShardSummary.Readiness(service: .dmcheck, lane: lane, buckets: buckets)]
        }
        _ = try node.answer(to: UserDeletionCall(name: try #require(name(on: shards[0]))).by(operatorCaller))
        for shard in shards.dropFirst() {
            _ = try node.answer(to: UserDeletionCall(name: try #require(name(on: shard))).by(operatorCaller))
        }
        script.forget()
    }

    /// A user's name that is placed on `shard`.
    func name(on shard: ShardID) -> ScreenName? {
        (0..<1000).lazy.compactMap { ScreenName("n\($0)") }.first { node.identity.placement(.user($0)) == shard }
    }

    /// The answer to a request, which must come.
    func answer<Answer>(to request: Request<Answer>, within limit: Duration = .seconds(60)) throws -> Result<
        Answer, Refusal
    > {
        try #require(try node.answer(to: request, within: limit))
    }
}

extension Result<LeaseAnswer, Refusal> {
    var leases: [LeaseRecord]? { try? get().leases }
}

extension Result<ReportReceipt, Refusal> {
    var receipt: ReportReceipt? { try? get() }
}

extension Result where Failure == Refusal {
    var refusal: Refusal? {
        if case .failure(let refusal) = self { refusal } else { nil }
    }

    var isDone: Bool { refusal == nil }
}
