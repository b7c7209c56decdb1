import Coordinator
import HashRing
import ShardMessages
import Values

/// A client's call on its way through the cluster.
private final class Call {
    let id: RequestID
    let request: AnyRequest
    /// The node that the client talks to.
    let entry: SimulatedNode
    /// The actor that receives the answer. If `nil`, the answer is stored until a test fetches it.
    let actor: Int?
    /// Until this time the call is resubmitted if it gets lost inside the cluster.
    let deadline: Duration
    var isAbandoned = false

    init(id: RequestID, request: AnyRequest, entry: SimulatedNode, actor: Int?, deadline: Duration) {
        self.id = id
        self.request = request
        self.entry = entry
        self.actor = actor
        self.deadline = deadline
    }

    /// Whether it is safe to resubmit the call when its outcome is unknown.
    var isRepeatable: Bool {
        if let order = request.submission.call as? LeaseOrder { order.key != nil } else { true }
    }
}

/// A call at one node: its entry node, or the node to which it was forwarded.
private struct Hop {
    let call: Call
    let node: SimulatedNode
    let isForwarded: Bool
    /// Whether the node waits for a leader and has not seen the request yet.
    var isWaiting = false
}

/// The open calls, and the answers that have not been fetched.
struct CallTable {
    fileprivate var open: [RequestID: Call] = [:]
    /// Keyed by the request id that the node sees.
    fileprivate var hops: [RequestID: Hop] = [:]
    fileprivate var answers: [RequestID: Result<AnyServed, Refusal>] = [:]
    /// Calls that were resubmitted after they got lost inside the cluster.
    fileprivate var resubmitted: Set<RequestID> = []
    private var last: UInt64 = 0

    init() {}

    fileprivate mutating func nextID() -> RequestID {
        last += 1
        return RequestID(rawValue: last)
    }

    /// The hops that satisfy `condition`, ordered by id.
    fileprivate func hops(where condition: (Hop) -> Bool) -> [(id: RequestID, hop: Hop)] {
        hops.filter { condition($0.value) }.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
    }
}

/// The stand-in for the HTTP layer: it carries calls to nodes, forwards them to leaders and returns the answers.
extension SimulatedCluster {
    /// Submits a request to `entry`, or to a random node. Returns `nil` if that node is not running.
    @discardableResult
    package func submit<Answer>(_ request: Request<Answer>, at entry: SimulatedNode? = nil) -> Pending<Answer>? {
        submit(request, at: entry, by: nil).map { Pending(id: $0, read: request.read) }
    }

    /// The same for an actor, which is told the answer.
    package func submit<Answer>(_ request: Request<Answer>, at entry: SimulatedNode? = nil, by actor: Int?)
        -> RequestID?
    {
        guard let entry = entry ?? randomEndpoint(), entry.isRunning else { return nil }
        let deadline = time + .seconds(10 + request.longPollSeconds)
        let call = Call(id: calls.nextID(), request: request.untyped, entry: entry, actor: actor, deadline: deadline)
        calls.open[call.id] = call
        deliver(call)
        // The client's own timeout.
        events.add(at: deadline + .seconds(5)) { [unowned self] in timeOut(call) }
        return call.id
    }

    /// Tells the nodes that the client has hung up. An answer that they still give is delivered.
    package func abandon<Answer>(_ request: Pending<Answer>) {
        let id = request.id
        calls.open[id]?.isAbandoned = true
        for (hopID, hop) in calls.hops(where: { $0.call.id == id }) { hop.node.feed([.abandoned(hopID)]) }
    }

    /// Ends the call without notifying its actor.
    func hangUp(_ id: RequestID) {
        if let call = calls.open[id] { forget(call) }
    }

    /// Closes the call and tells the nodes that are working on it.
    private func forget(_ call: Call) {
        calls.open[call.id] = nil
        for (hopID, hop) in calls.hops(where: { $0.call === call }) {
            calls.hops[hopID] = nil
            hop.node.feed([.abandoned(hopID)])
        }
    }

    /// Runs the simulation until the request is answered. Returns `nil` if there is no answer within `limit`.
    package func answer<Answer>(
        to request: Request<Answer>, at entry: SimulatedNode? = nil, within limit: Duration = .seconds(60)
    ) throws -> Result<Answer, Refusal>? {
        guard let pending = submit(request, at: entry) else { return nil }
        _ = try run(within: limit) { calls.answers[pending.id] != nil }
        return takeAnswer(to: pending)
    }

    /// Removes and returns the answer, if it has arrived.
    package func takeAnswer<Answer>(to request: Pending<Answer>) -> Result<Answer, Refusal>? {
        calls.answers.removeValue(forKey: request.id)?.map(request.read)
    }

    /// Whether the call was resubmitted, so that it may be applied twice or late.
    func wasResubmitted(_ id: RequestID) -> Bool { calls.resubmitted.contains(id) }

    private func deliver(_ call: Call) {
        let hop = calls.nextID()
        calls.hops[hop] = Hop(call: call, node: call.entry, isForwarded: false)
        call.entry.perform { [unowned self] _ in route(hop) }
    }

    /// Decides with the node's table of leaders, as the HTTP layer does.
    private func route(_ id: RequestID) {
        guard let hop = calls.hops[id], let leaders = hop.node.process?.leaders else { return }
        calls.hops[id]?.isWaiting = false
        switch leaders.decide(hop.call.request.owner, isForwarded: hop.isForwarded) {
        case .serve:
            // While the body is decoded, the table may become outdated.
            guard nodes.count > 1, hop.call.request.owner != nil else { return serve(id) }
            hop.node.schedule(after: draw(0...1)) { [unowned self] _ in serve(id) }
        case .forward(let shard, let name):
            forward(id, to: name)
            hop.node.feed([.forwarding(shard)])
        case .wait(let shard):
            calls.hops[id]?.isWaiting = true
            hop.node.feed([.request(id, Submission(LeaderWait(shard: shard), by: .nobody))])
        case .refuse:
            let refusal = Refusal.because(of: leaders.causeOfRefusal(for: hop.call.request.owner))
            respond(id, hop.isForwarded ? nil : .failure(refusal))
        }
    }

    private func serve(_ id: RequestID) {
        guard let hop = calls.hops[id] else { return }
        hop.node.feed([.request(id, hop.call.request.submission)] + (hop.call.isAbandoned ? [.abandoned(id)] : []))
    }

    private func timeOut(_ call: Call) {
        guard calls.open[call.id] != nil else { return }
        forget(call)
        if let actor = call.actor { actors[actor].lost(call.id, as: actor, in: self) }
    }

    private func finish(_ call: Call, _ answer: Result<AnyServed, Refusal>) {
        guard calls.open.removeValue(forKey: call.id) != nil else { return }
        guard let actor = call.actor else {
            calls.answers[call.id] = answer
            return
        }
        // Scheduled, so that the actor never gets the answer before `submit` has returned.
        after(draw(0...1)) { [unowned self] in
            actors[actor].answered(call.id, answer.map(call.request.read), as: actor, in: self)
        }
    }

    // MARK: Replies and forwarding

    func handleReply(_ id: RequestID, _ answer: Result<AnyServed, Refusal>) {
        guard let hop = calls.hops[id], hop.isWaiting else { return respond(id, answer) }
        switch answer {
        case .success: hop.node.schedule(after: .zero) { [unowned self] _ in route(id) }
        case .failure: respond(id, hop.isForwarded ? nil : answer)
        }
    }

    /// Ends a hop. Without an answer, the node has turned the call away.
    private func respond(_ id: RequestID, _ answer: Result<AnyServed, Refusal>?) {
        guard let hop = calls.hops.removeValue(forKey: id) else { return }
        guard hop.isForwarded else {
            return finish(hop.call, answer ?? .failure(.unavailable(.notApplied, retryAfterSeconds: 1)))
        }
        // Without a link, the answer is lost on its way back.
        let direction = Direction(from: hop.call.entry.number, to: hop.node.number)
        guard network.links[direction]?.state == .up else { return handleUnknownOutcome(hop.call) }
        hop.call.entry.schedule(after: draw(latencies.message) + network.extraDelay(on: direction.reversed)) {
            [unowned self] _ in
            if let answer { finish(hop.call, answer) } else { resubmit(hop.call) }
        }
    }

    /// Forwards a call from its entry node to `target`.
    private func forward(_ id: RequestID, to target: NodeName) {
        guard let hop = calls.hops.removeValue(forKey: id) else { return }
        if hop.isForwarded { hop.node.report("a call was forwarded twice") }
        counters.forwardedCalls += 1
        let call = hop.call
        guard let peer = NodeID(target), let node = node(peer),
            network.links[Direction(from: call.entry.number, to: node.number)]?.state == .up
        else { return resubmit(call) }
        let forwarded = calls.nextID()
        calls.hops[forwarded] = Hop(call: call, node: node, isForwarded: true)
        let direction = Direction(from: call.entry.number, to: node.number)
        node.schedule(after: draw(latencies.message) + network.extraDelay(on: direction)) { [unowned self] _ in
            route(forwarded)
        }
    }

    /// Submits the call to its entry node again. It must not have been applied, or be safe to repeat.
    private func resubmit(_ call: Call) {
        guard time < call.deadline else { return finish(call, .failure(.timeout(.unknown))) }
        call.entry.schedule(after: draw(10...100)) { [unowned self] _ in
            if calls.open[call.id] != nil { deliver(call) }
        }
    }

    private func handleUnknownOutcome(_ call: Call) {
        if call.isRepeatable {
            calls.resubmitted.insert(call.id)
            resubmit(call)
        } else {
            finish(call, .failure(.unavailable(.unknown, retryAfterSeconds: 1)))
        }
    }

    /// Fails the calls that `entry` forwarded to a peer that has gone silent. Their outcome is unknown.
    func handleSilentPeer(_ peer: NodeID, _ entry: SimulatedNode) {
        let forwarded = calls.hops { $0.isForwarded && $0.call.entry === entry && $0.node.identity.node == peer }
        for (id, hop) in forwarded {
            calls.hops[id] = nil
            finish(hop.call, .failure(.unavailable(.unknown, retryAfterSeconds: 1)))
        }
    }

    // MARK: Failures of links and nodes

    /// The calls forwarded over a broken link are lost, and the node that is working on them is told.
    func handleBrokenLink(_ direction: Direction) {
        let gone = calls.hops {
            $0.isForwarded && $0.call.entry.number == direction.from && $0.node.number == direction.to
        }
        for (id, hop) in gone {
            calls.hops[id] = nil
            hop.node.schedule(after: draw(latencies.message)) { $0.feed([.abandoned(id)]) }
            handleUnknownOutcome(hop.call)
        }
    }

    /// The calls that entered through a crashed node are never answered.
    func handleCrash(_ node: SimulatedNode) {
        counters.crashes += 1
        let local = calls.hops { $0.node === node && !$0.isForwarded }
        for (id, _) in local { calls.hops[id] = nil }
        let gone = calls.open.values.filter { $0.entry === node }.sorted { $0.id < $1.id }
        for call in gone {
            forget(call)
            if let actor = call.actor { actors[actor].lost(call.id, as: actor, in: self) }
        }
    }
}

extension Request {
    /// The owner that the request's HTTP route declares.
    fileprivate var owner: Owner? {
        let caller: Owner? = if case .client(let client, _) = submission.caller { .client(client) } else { nil }
        return switch submission.call {
        case _ where submission.isStale: nil
        case let call as RegistrationCall: .client(call.client)
        case is LeaseOrder, is LeasesCall: caller
        case let call as ClientCall: caller ?? .client(call.client)
        case let call as UnregisterCall: caller ?? .client(call.client)
        case let call as ResetCall: .client(call.client)
        case let call as LeaseCall<LeaseRecord>: .shard(call.lease.shard)
        case let call as LeaseCall<Timestamp>: .shard(call.lease.shard)
        case let call as LeaseCall<Void>: .shard(call.lease.shard)
        case let call as ReportCall: .shard(call.lease.shard)
        default: nil
        }
    }

    /// How long the client is willing to wait for work.
    fileprivate var longPollSeconds: Int {
        (submission.call as? LeaseOrder)?.waitSeconds ?? 0
    }
}
