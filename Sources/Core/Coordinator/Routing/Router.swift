import Coding
import Consensus
import HashRing
import ShardMessages

/// The last known leader of each group, and this node's pending calls to other nodes. Leaders are hints: a node that
/// does not lead rejects the call.
struct Router: Sendable {
    /// A presumed leader and its term.
    private struct Hint: Sendable {
        var node: NodeID
        var term: UInt64
        /// The checks since an announcement or a heartbeat last confirmed it.
        var unconfirmedChecks: Int = 0
    }

    private var hints: GroupTable<Hint?>
    /// Rises whenever a route may have changed, so that ``LeaderTable`` need not look at every shard after every input.
    private(set) var revision: UInt64 = 0

    /// - Parameter seed: a random number, from which the ids of calls start.
    init(shards: [ShardID], seed: UInt64) {
        hints = GroupTable(shards: shards) { _ in nil }
        lastID = seed / 2
    }

    /// The last known leader of the group.
    func leader(of key: GroupKey) -> NodeID? { hints[key]?.node }

    /// Notes that a link or one of this node's leaderships has changed.
    mutating func noteChange() { revision += 1 }

    /// Stores a hint unless a newer one is known. Returns whether the route changed.
    mutating func note(_ node: NodeID, term: UInt64, of key: GroupKey) -> Bool {
        let known = hints[key]
        if let known, known.term > term { return false }
        hints[key] = Hint(node: node, term: term)
        if known?.node != node { noteChange() }
        return known?.node != node || known?.term != term
    }

    /// A leader that has lost its majority steps down without a word, and has no successor that would replace the hint.
    /// Runs once in each ``Limits/announcementInterval``.
    mutating func forgetUnconfirmedLeaders(except own: NodeID) {
        for key in hints.keys where hints[key]?.node != own {
            hints[key]?.unconfirmedChecks += 1
            if let hint = hints[key], hint.unconfirmedChecks == Limits.unconfirmedChecks { forget(hint.node, of: key) }
        }
    }

    /// Drops the group's hint if it names `node`.
    mutating func forget(_ node: NodeID, of key: GroupKey) {
        guard hints[key]?.node == node else { return }
        hints[key] = nil
        noteChange()
    }

    /// Drops all hints that name `node`.
    mutating func forget(_ node: NodeID) {
        for key in hints.keys { forget(node, of: key) }
    }

    // MARK: Calls

    struct Call: Sendable {
        let id: CallID
        /// The recipient of the answer, if any.
        let ticket: Ticket?
        let body: CallBody
        let deadline: Duration
        /// How often the call was sent.
        var attempts = 0
        /// The node that it was sent to; `nil` while it waits for a leader.
        var node: NodeID?

        /// The failure to report if no answer arrives.
        var loss: Loss { body.isRead || attempts == 0 ? .noLeader : .deposed }
    }

    private var open: [CallID: Call] = [:]
    /// Hundreds of leaders may change at once, and each change must not search all calls.
    private var openByGroup: [GroupKey: Set<CallID>] = [:]
    private var lastID: UInt64

    var hasRoom: Bool { open.count < Limits.callsUnderWay }

    mutating func makeCall(_ body: CallBody, ticket: Ticket?, deadline: Duration) -> Call {
        lastID += 1
        return Call(id: CallID(rawValue: lastID), ticket: ticket, body: body, deadline: deadline)
    }

    mutating func send(_ call: Call, to node: NodeID, over peers: inout Peers, in agenda: inout Agenda) {
        if call.attempts == 0 { agenda.schedule(.call(call.id), at: call.deadline) }
        var sent = call
        sent.node = node
        sent.attempts += 1
        insert(sent)
        peers.post(.call(call.id, call.body), to: node)
    }

    /// Keeps a call until its group has a leader.
    mutating func park(_ call: Call, in agenda: inout Agenda) {
        insert(call)
        open[call.id]?.node = nil
        agenda.schedule(.parkedCall(call.id), after: Limits.leaderWait)
    }

    /// Gives a former leader a short time to report the outcome of a command.
    mutating func keep(_ call: Call, in agenda: inout Agenda) {
        insert(call)
        guard let node = call.node else { return }
        agenda.schedule(.abandonedCall(call.id, at: node), after: Limits.proposalOutcomeTimeout)
    }

    private mutating func insert(_ call: Call) {
        open[call.id] = call
        if let key = call.body.group { openByGroup[key, default: []].insert(call.id) }
    }

    mutating func take(_ id: CallID) -> Call? {
        let call = open.removeValue(forKey: id)
        if let key = call?.body.group { openByGroup[key]?.remove(id) }
        return call
    }

    /// Removes and returns the call if it was last sent to `node`. With `nil`: if it is parked.
    mutating func take(_ id: CallID, at node: NodeID?) -> Call? { open[id]?.node == node ? take(id) : nil }

    /// Removes and returns the calls that wait for a leader of the group, in order.
    mutating func takeParked(at key: GroupKey) -> [Call] {
        take(calls(to: key).filter { $0.node == nil })
    }

    /// Removes and returns the calls sent to `node`, in order.
    mutating func take(at node: NodeID) -> [Call] { take(open.values.filter { $0.node == node }) }

    /// Removes and returns the calls sent to `node` as a group's leader, in order.
    mutating func takeForGroups(at node: NodeID) -> [Call] {
        take(open.values.filter { $0.node == node && $0.body.group != nil })
    }

    /// Removes and returns the group's calls that were sent to other nodes than `node`, in order.
    mutating func take(for key: GroupKey, butNotAt node: NodeID) -> [Call] {
        take(calls(to: key).filter { $0.node != nil && $0.node != node })
    }

    private func calls(to key: GroupKey) -> [Call] { openByGroup[key]?.compactMap { open[$0] } ?? [] }

    private mutating func take(_ calls: [Call]) -> [Call] { calls.map(\.id).sorted().compactMap { take($0) } }
}

/// Executes another node's call on this node.
struct ServedCall: Duty {
    let peer: NodeID
    let call: CallID
    let body: CallBody

    func begin(in node: inout NodeContext) {
        if let answer = node.begin(body, from: peer, thenResume) { node.answer(call, of: peer, with: answer) }
    }

    func resume(at _: Void, with reply: Reply, in node: inout NodeContext) {
        let answer: CallAnswer =
            switch reply {
            case .outcome(let outcome): .outcome(outcome)
            case .answer(let result): .found(result)
            case .registry(let outcome): .registry(outcome, version: node.replicatedVersion)
            case .room(let users): .room(users)
            case .report(let report, _): .report(report)
            case .done: .drained
            case .lost(let loss): loss.isMisdirected ? node.notLeaderAnswer(of: body) : .lost(loss)
            }
        node.answer(call, of: peer, with: answer)
    }
}

extension CallBody {
    /// The group whose leader executes the call; `nil` for a call to a specific node.
    var group: GroupKey? {
        switch self {
        case .command(let shard, _, _), .query(let shard, _), .sources(let shard, _): .shard(shard)
        case .registry: .registry
        case .drain, .report: nil
        }
    }

    /// Whether the call is safe to repeat.
    var isRead: Bool {
        switch self {
        case .query, .registry(entry: nil), .drain, .report: true
        case .command, .registry, .sources: false
        }
    }
}

extension Replica {
    /// Monitors the group's remote leader for a while after a request was sent to it.
    mutating func watchLeader(in agenda: inout Agenda) {
        if leaderAskedAt == nil { agenda.schedule(.watch(key), after: Limits.silenceGrain) }
        leaderAskedAt = agenda.now.monotonic
    }
}
