import HashRing
import ShardMessages
import Values

/// Identifies an operation on this node. Never reused.
struct OperationID: Hashable, Comparable, Sendable {
    let rawValue: UInt64
    static func < (left: OperationID, right: OperationID) -> Bool { left.rawValue < right.rawValue }
}

/// The step at which an operation resumes. Only ``Operation/then(_:)`` makes one, so it fits the operation.
struct Continuation: Sendable {
    fileprivate let step: any Sendable
}

/// The recipient of a reply: an operation and one of its steps.
struct Ticket: Sendable {
    let operation: OperationID
    let next: Continuation
    /// Whether the call came from another node. Such a call is not forwarded again; the caller gets a leader hint.
    var isForwarded = false
}

/// A state machine that executes one request or background duty.
///
/// Whenever it asks for something, it names the step at which it resumes with the reply. It switches over its own
/// steps, so it cannot ask for something and forget the reply. It ends with ``finish(_:in:)``, with
/// ``NodeContext/end()``, or by throwing the refusal for its caller.
///
/// Operations exist only in memory. A new leader resumes unfinished work from the shard's committed state
/// (``ShardRecovery``).
protocol Operation: Sendable {
    /// What the operation can wait for; `Void` if that is only one thing.
    associatedtype Step: Sendable
    /// What its caller gets.
    associatedtype Answer: Sendable

    /// The outcome to report if the request times out now.
    var delivery: DeliveryOutcome { get }
    /// How much longer than usual the request may take.
    var extraTime: Duration { get }
    /// Whether the operation ends if its caller gives up now.
    var endsIfAbandoned: Bool { get }

    mutating func begin(in node: inout NodeContext) throws(Refusal)
    mutating func resume(at step: Step, with reply: Reply, in node: inout NodeContext) throws(Refusal)
    /// Implement this only if the operation waits in a queue or can stop waiting early.
    mutating func handle(_ notice: Notice, in node: inout NodeContext) throws(Refusal)
}

extension Operation {
    var extraTime: Duration { .zero }
    var endsIfAbandoned: Bool { false }

    func handle(_ notice: Notice, in node: inout NodeContext) throws(Refusal) {
        switch notice {
        case .abandoned: if endsIfAbandoned { throw .timeout(delivery) }
        case .ready, .ending, .shuttingDown: break
        }
    }

    func then(_ step: Step) -> Continuation { Continuation(step: step) }

    mutating func advance(_ event: Event, in node: inout NodeContext) throws(Refusal) {
        switch event {
        case .begin: try begin(in: &node)
        case .reply(let reply, let next):
            guard let step = next.step as? Step else { preconditionFailure("an operation resumes at its own steps") }
            try resume(at: step, with: reply, in: &node)
        case .notice(let notice): try handle(notice, in: &node)
        }
    }
}

extension Operation where Step == Void {
    var thenResume: Continuation { then(()) }
}

/// An operation that answers no request, such as a delivery or a recovery.
protocol Duty: Operation where Answer == Never {}

extension Duty {
    var delivery: DeliveryOutcome { .unknown }
}

/// What a ``Duty`` reports to the part that started it. It cannot change the part itself.
enum DutyResult {
    case registryRecovered
    case shardRecovered(ShardID, OpenWork)
    case jobsStepped(ShardID, hasFailed: Bool)
    case discoveryRoundEnded(hasProgressed: Bool)
    /// The registry has answered a rebalancing step, or has failed to.
    case replicaRegistered(GroupKey)
    /// The report is `nil` if the node did not answer.
    indirect case successorAsked(NodeID, NodeReport?)
    case digestRound(isUnderWay: Bool)
    case surveyed(ReportSurvey)
    case operatorUseLost(SecretHash)
    case talliesSent([SourceTally], areCounted: Bool)
    /// The target has applied the pair's events up to this number; `nil` if it did not answer.
    case deliveryEnded(OutboxPair, through: UInt64?)
    case deliverySlotFreed
    /// The batch is `nil` if the outbox does not have the events that the target needs next.
    indirect case outboxRead(OutboxPair, EventBatch?)
    /// A home shard has applied the proposals that this operation waits for.
    case barrierPassed(waiter: OperationID)
}

/// An input to an operation.
enum Event: Sendable {
    case begin
    case reply(Reply, Continuation)
    case notice(Notice)
}

/// What can happen to an operation at any step.
enum Notice: Sendable {
    /// The operation may leave the queue in which it waits, for example because there is new work for a long poll.
    case ready
    /// The client is being unregistered and must not get any more leases.
    case ending
    /// The node is shutting down. A request stops any optional wait, and finishes its other steps as usual.
    case shuttingDown
    /// The caller no longer waits. It may have retried at another node or made the opposite call. The operation
    /// finishes what it has started and starts nothing new.
    case abandoned
}

/// The result of something that an operation has asked for.
enum Reply: Sendable {
    /// A shard has applied a command, or has refused to admit it.
    case outcome(Outcome)
    case answer(QueryResult)
    case registry(RegistryOutcome)
    /// How many users the client's network may be shown.
    case room(Int)
    case report(NodeReport, from: NodeID)
    /// A wait is over.
    case done
    case lost(Loss)
}

// An operation says which reply it expects. Anything else is thrown: a refusal, a loss, or a reply of the wrong type.
extension Reply {
    func outcome() throws(Refusal) -> Outcome {
        guard case .outcome(let outcome) = self, refusal == nil else { throw failure }
        return outcome
    }

    func answer() throws(Refusal) -> QueryResult {
        guard case .answer(let result) = self, refusal == nil else { throw failure }
        return result
    }

    func expect(outcome: Outcome) throws(Refusal) {
        guard case .outcome(outcome) = self else { throw failure }
    }

    func expect(answer: QueryResult) throws(Refusal) {
        guard case .answer(answer) = self else { throw failure }
    }

    func expect(registry: RegistryOutcome) throws(Refusal) {
        guard case .registry(registry) = self else { throw failure }
    }

    /// What the caller is told if this is not the expected reply.
    var failure: Refusal {
        if case .registry(.refused(let refusal)) = self { return refusal.refusal }
        return refusal.map { Refusal($0) } ?? loss?.refusal ?? .unexpectedReply
    }

    /// A shard's refusal of the command or query.
    var refusal: CheckRefusal? {
        switch self {
        case .outcome(.refused(let refusal)), .answer(.refused(let refusal)): refusal
        case .outcome, .answer, .registry, .room, .report, .done, .lost: nil
        }
    }

    var loss: Loss? {
        if case .lost(let loss) = self { loss } else { nil }
    }

    /// Replaces the outcome of a loss, because other steps decide what the caller must assume.
    func ifLost(_ outcome: DeliveryOutcome) -> Reply {
        loss.map { .lost(Loss(reason: $0.reason, outcome: outcome).at($0.group)) } ?? self
    }
}
