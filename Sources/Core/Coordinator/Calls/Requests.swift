import Consensus
import HashRing
import ShardMessages

/// The requests that have arrived and are not answered yet.
struct Requests: Sendable {
    var ending = Ending.none
    var reservations = PendingReservations()
    var retries: RetrySchedule = RetrySchedule()
    var operatorUses = OperatorUses()
    var load: ClientLoad
    private var running: [RequestID: OperationID] = [:]
    /// Each operation's request. If it allows stale reads, `age` is the staleness bound of its reads so far.
    private var served: [OperationID: (request: RequestID, age: Duration?)] = [:]
    /// The ``LeaderWait`` operations, by group.
    var awaitingLeader: GroupTable<Set<OperationID>>

    init(shards: [ShardID], applierThreads: Int) {
        awaitingLeader = GroupTable(shards: shards) { _ in [] }
        load = ClientLoad(threads: applierThreads)
    }

    /// Why no further request is taken; `nil` if there is room.
    var obstacle: Unavailability? {
        if ending == .draining { return .shutdown }
        return running.count < Limits.requestsUnderWay ? nil : .capacity
    }

    func operation(of id: RequestID) -> OperationID? { running[id] }

    mutating func start(_ operation: any Operation, for id: RequestID, isStale: Bool, in agenda: inout Agenda) {
        let started = agenda.start(operation)
        running[id] = started
        served[started] = (id, isStale ? .zero : nil)
        agenda.schedule(.request(id), after: Limits.requestTimeout + operation.extraTime)
    }

    /// Answers a request once. A second answer, or one after the timeout, is dropped.
    mutating func reply(_ answer: Result<any Sendable, Refusal>, from operation: OperationID, in agenda: inout Agenda) {
        guard let (id, age) = served.removeValue(forKey: operation) else { return }
        running[id] = nil
        load.noteAnswer(of: operation, in: &agenda)
        agenda.emit(.reply(id, answer.map { AnyServed($0, age: age) }))
        if ending == .draining, running.isEmpty { agenda.emit(.drained) }
    }

    /// The caller no longer waits.
    mutating func abandon(_ id: RequestID, in agenda: inout Agenda) {
        if let operation = running[id] { agenda.send(.abandoned, to: operation) }
    }

    /// The second stage of shutdown: refuses new requests and finishes pending ones.
    mutating func drain(in agenda: inout Agenda) {
        ending = .draining
        if running.isEmpty { agenda.emit(.drained) }
        for operation in running.values.sorted() { agenda.send(.shuttingDown, to: operation) }
    }

    // MARK: Stale reads

    func readsStale(_ operation: OperationID) -> Bool { served[operation]?.age != nil }

    /// Records the staleness of one read. The maximum is kept.
    mutating func noteStaleness(_ age: Duration, of operation: OperationID) {
        if let known = served[operation]?.age { served[operation]?.age = max(known, age) }
    }
}

/// The stage of a node's shutdown.
enum Ending: Hashable, Sendable {
    case none
    /// Leaderships are being transferred while requests are still served, so that no caller waits for an election.
    case handingOver(until: Duration, drainsThen: Bool)
    case handedOver
    /// New requests are refused.
    case draining
}

extension AnyServed {
    /// - Parameter age: the staleness bound; `nil` for a linearizable answer.
    init(_ answer: any Sendable, age: Duration?) { self.init(answer, staleSeconds: age?.secondsRoundedUp ?? 0) }
}

extension Duration {
    /// Whole seconds, rounded up.
    fileprivate var secondsRoundedUp: Int {
        let (seconds, attoseconds) = components
        return Int(seconds) + (attoseconds > 0 ? 1 : 0)
    }
}
