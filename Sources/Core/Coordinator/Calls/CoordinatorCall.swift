import HashRing
import ShardMessages
import Values

/// Something that a caller asks of a node, in domain types. It carries the type of its answer.
///
/// The coordinator authorizes every call, so the rules are the same for every front end. Most calls are an
/// ``OperatorCall``.
package protocol CoordinatorCall<Answer>: Sendable {
    associatedtype Answer: Sendable

    func plan(for caller: Caller, in cluster: some ClusterFacts) -> Plan<Answer>
}

/// A call for operators that is its own operation.
protocol OperatorCall: CoordinatorCall, Operation {
    var needs: Needs { get }
    /// What is wrong with the call's fields, if anything. Only an operator is told.
    func refusal(in cluster: some ClusterFacts) -> Refusal?
}

extension OperatorCall {
    var needs: Needs { Needs() }
    func refusal(in cluster: some ClusterFacts) -> Refusal? { nil }

    package func plan(for caller: Caller, in cluster: some ClusterFacts) -> Plan<Answer> {
        Plan(self, needs: needs, unless: refusal(in: cluster))
    }
}

/// A call with its caller, as the coordinator takes it.
package struct Submission: Sendable {
    package let call: any CoordinatorCall
    package let caller: Caller
    /// Whether the call accepts stale data. This node then answers from its own replicas, and asks leaders only for the
    /// other shards.
    package let isStale: Bool

    package init(_ call: any CoordinatorCall, by caller: Caller, isStale: Bool = false) {
        self.call = call
        self.caller = caller
        self.isStale = isStale
    }
}

/// The answer to a call.
package struct Served<Answer: Sendable>: Sendable {
    package let answer: Answer
    /// The answer includes every write acknowledged at least this long before the call. 0 if it is linearizable.
    package let staleSeconds: Int

    package init(_ answer: Answer, staleSeconds: Int = 0) {
        self.answer = answer
        self.staleSeconds = staleSeconds
    }
}

/// An answer on its way through the queue of effects, which all calls share.
package typealias AnyServed = Served<any Sendable>

extension AnyServed {
    /// Gives the answer its type back. A ``Plan`` takes only an operation whose answer has the type of the call's.
    package func typed<Expected>() -> Served<Expected> {
        guard let answer = answer as? Expected else { preconditionFailure("a call gets the answer of its own plan") }
        return Served<Expected>(answer, staleSeconds: staleSeconds)
    }
}

/// What a call means: who may make it, what it needs, and how it gets its answer.
package struct Plan<Answer: Sendable> {
    enum Work {
        case operation(any Operation)
        /// Known as soon as the caller is authorized.
        case result(Result<Answer, Refusal>)
    }

    /// The role that the caller needs; `nil` if the call is open to anyone.
    let role: Role?
    let work: Work
    package var needs: Needs = Needs()

    init<Steps: Operation>(
        _ operation: Steps, as role: Role? = .operator, needs: Needs = Needs(), unless refusal: Refusal? = nil
    ) where Steps.Answer == Answer {
        self.role = role
        self.needs = needs
        work = refusal.map { .result(.failure($0)) } ?? .operation(operation)
    }

    init(_ result: Result<Answer, Refusal>, as role: Role? = .operator, needs: Needs = Needs()) {
        self.role = role
        self.needs = needs
        work = .result(result)
    }

    /// A client's call. The operation must verify the credentials.
    static func client<Steps: Operation>(_ caller: Caller, _ operation: (ClientID, SecretHash) -> Steps) -> Plan
    where Steps.Answer == Answer {
        guard case .client(let client, let secret) = caller else { return Plan(.failure(.clientsOnly), as: .client) }
        return Plan(operation(client, secret), as: .client)
    }

    /// Authenticates the caller, counts a client's fault, and gives a fixed answer.
    static func check(
        _ caller: Caller, as role: Role = .client, fault: ClientFault? = nil, _ answer: Result<Answer, Refusal>
    ) -> Plan {
        guard case .client(let client, let secret) = caller else { return Plan(answer, as: role) }
        return Plan(CredentialCheck(client: client, secret: secret, fault: fault, answer: answer), as: role)
    }
}

/// What a plan may depend on. The node's parts are out of its reach.
package protocol ClusterFacts {
    var identity: NodeIdentity { get }
    var shards: [ShardID] { get }
    var registry: Registry { get }
    var operatorUses: OperatorUses { get }
    var now: Moment { get }
    /// The reasons why the node cannot serve, one sentence each. Empty if it is ready.
    ///
    /// - Parameter isPartial: whether the leaders of more than half of the shards are enough.
    func obstacles(isPartial: Bool) -> [String]
    /// What the node has not caught up with since its start. Once this is empty, it stays so.
    var startupObstacles: [String] { get }
}

extension ClusterFacts {
    func has(_ shard: ShardID) -> Bool { shard.index < shards.count }
    func home(of client: ClientID) -> ShardID { identity.placement(.client(client)) }
    func shard(of user: ScreenName) -> ShardID { identity.placement(.user(user)) }

    /// Refuses an id that names a shard which the cluster does not have.
    func unknownShardRefusal(of owner: Owner) -> Refusal? {
        switch owner {
        case .client, .user: nil
        case .revert(let revert): has(revert.home) ? nil : Refusal(.unknownRevert)
        case .shard(let shard): has(shard) ? nil : .noShard(shard, among: shards.count)
        }
    }
}
