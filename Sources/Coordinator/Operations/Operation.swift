import Checks
import HashRing

/// Identifies an operation on this node. Never reused.
struct OperationID: Hashable, Comparable, Sendable {
    let rawValue: UInt64
    static func < (left: OperationID, right: OperationID) -> Bool { left.rawValue < right.rawValue }
}

/// The recipient of an answer: an operation and one of its steps.
struct Ticket: Hashable, Sendable {
    let operation: OperationID
    let step: Int
    /// Whether the call came from another node. Such a call is not forwarded again; the caller gets a leader hint.
    var isForwarded = false
}

/// A state machine that executes one request or background duty. Events advance it.
///
/// Operations exist only in memory. A new leader resumes unfinished work from the shard's committed state
/// (``ShardRecovery``).
protocol Operation: Sendable {
    /// The outcome to report if the request times out now.
    var delivery: DeliveryOutcome { get }
    /// How much longer than usual the request may take.
    var extraTime: Duration { get }
    /// Handles one event. The first is always ``Event/begin``.
    ///
    /// - Throws: the refusal for the caller. It ends the operation.
    mutating func advance(_ event: Event, in node: inout NodeContext) throws(Refusal) -> Progress
}

extension Operation {
    var extraTime: Duration { .zero }
}

/// An operation that answers no request, such as a delivery or a recovery.
protocol Duty: Operation {}

extension Duty {
    var delivery: DeliveryOutcome { .unknown }
}

/// What a ``Duty`` reports to the part that started it. It cannot change the part itself.
enum DutyResult {
    case registryRecovered
    case shardRecovered(ShardID, OpenWork)
    case jobsStepped(ShardID, hasFailed: Bool)
    /// The registry has answered a rebalancing step, or has failed to.
    case replicaRegistered(GroupKey)
    case successorReady(GroupKey)
    case operatorUseLost(SecretHash)
    case talliesSent([SourceTally], areCounted: Bool)
    /// The target has applied the pair's events up to this number.
    case delivered(OutboxPair, through: UInt64)
    case deliveryEnded(OutboxPair, hasFailed: Bool)
    /// A home shard has applied the proposals that this operation waits for.
    case barrierPassed(waiter: OperationID)
}

/// Whether an operation expects more events.
enum Progress: Sendable { case running, finished }

/// An input to an operation. The `Int` of an answer is the step number from its ``Ticket``.
enum Event: Sendable {
    case begin
    /// A command was applied or has failed.
    case outcome(Int, Result<Outcome, Loss>)
    case answer(Int, Result<QueryResult, Loss>)
    case registry(Int, Result<RegistryOutcome, Loss>)
    /// How many users the client's network may be shown; `nil` if the leader that counts them is unavailable.
    case room(Int?)
    /// Another node's report.
    case report(NodeReport, from: NodeID)
    /// The node that was asked for its report does not answer.
    case silent
    /// Pending events for a home shard have been delivered.
    case drained
    /// The awaited condition may hold now, for example new work for a long poll.
    case ready
    /// The client is being unregistered and must not get any more leases.
    case ending
    /// The operation's timer fired.
    case due
    /// The node is shutting down. A request stops any optional wait, and finishes its other steps as usual.
    case shuttingDown
    /// The caller no longer waits. It may have retried at another node or made the opposite call. The operation
    /// finishes what it has started and starts nothing new.
    case abandoned
}

extension Event {
    /// Handles an event for which an operation has no step. A reply ends the request: it is a refusal, a loss, or of
    /// the wrong type. So a forgotten reply is an error and never a silent wait. Notifications are ignored.
    ///
    /// - Parameter outcome: replaces the outcome of a loss, if other steps decide what the caller must assume.
    func refuseIfReply(outcome: DeliveryOutcome? = nil) throws(Refusal) {
        switch self {
        case .outcome(_, .success(.refused(let refusal))), .answer(_, .success(.refused(let refusal))):
            throw Refusal(refusal)
        case .registry(_, .success(.refused(let refusal))): throw refusal.refusal
        case .outcome(_, .failure(let loss)), .answer(_, .failure(let loss)), .registry(_, .failure(let loss)):
            throw Loss(reason: loss.reason, outcome: outcome ?? loss.outcome).refusal
        case .outcome(_, .success), .answer(_, .success), .registry(_, .success), .room, .report, .silent, .drained:
            throw .unexpectedReply
        case .begin, .ready, .ending, .due, .shuttingDown, .abandoned: break
        }
    }
}
