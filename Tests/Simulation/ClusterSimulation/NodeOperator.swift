import Coding
import Coordinator
import HashRing
import ShardMessages

/// An operator who adds, removes, restarts and replaces nodes. After each task it waits until the cluster is balanced.
package final class NodeOperator: SimulatedActor {
    package enum Task: Sendable {
        case add
        /// Removes a random running node.
        case remove
        /// Wipes the disk of a random node, adds a new node and removes the wiped one.
        case replace
        /// Wipes the disk of a random node, which returns under its name by the cluster secret.
        case wipe
        /// Drains a random node (SIGTERM) and starts it again.
        case restart
        /// Restarts all running nodes, one at a time.
        case restartAll
        case restartNode(Int)
        /// Switches a random node off and keeps its disk.
        case switchOff
        /// Switches that node on again. At least one member that it knows must be left.
        case switchOn
        /// Switches that node on with a join token, which it needs when it knows no current member.
        case bringBack
        /// Removes the oldest running node.
        case removeOldest
    }

    enum Step {
        case idle
        case makingTokenToReturn(SimulatedNode)
        case returning(SimulatedNode, secret: [UInt8])
        case makingToken(NewNode)
        case joining(NewNode, secret: [UInt8])
        case rejoining(NewNode)
        case removing(SimulatedNode)
        case awaitingRemoval(SimulatedNode)
        case awaitingBalance
        case draining(SimulatedNode, until: Duration)
    }

    /// A node that is about to join, and the node that it replaces.
    struct NewNode {
        var node: SimulatedNode
        var replaces: SimulatedNode?
    }

    private let caller: Caller
    private let findings: Findings
    /// The tasks that have not been started.
    package var tasks: [Task]
    private(set) var step = Step.idle
    private var pending: RequestID?
    private var switchedOff: SimulatedNode?
    /// The most recently fetched view of the cluster.
    package private(set) var view: ClusterView?

    package init(caller: Caller, tasks: [Task], findings: Findings) {
        self.caller = caller
        self.tasks = tasks
        self.findings = findings
    }

    /// Whether all tasks are finished and the cluster was balanced after the last one.
    package var isDone: Bool {
        isIdle && tasks.isEmpty
    }

    /// Whether no task is in progress, so that the cluster can afford to lose a member.
    var isIdle: Bool {
        if case .idle = step { true } else { false }
    }

    package func act(as number: Int, in cluster: SimulatedCluster) throws {
        defer { cluster.wake(number, after: cluster.draw(100...800)) }
        guard pending == nil else { return }
        switch step {
        case .idle: startNextTask(in: cluster)
        case .draining(let node, let end): finishRestart(of: node, by: end, in: cluster)
        case .makingTokenToReturn, .returning, .makingToken, .joining, .rejoining, .removing, .awaitingRemoval,
            .awaitingBalance:
            break
        }
        guard let request = request else { return }
        pending = cluster.submit(request, at: entryNode(in: cluster), by: number)
    }

    /// Picks the node to call. It is never the one that is joining or leaving.
    private func entryNode(in cluster: SimulatedCluster) -> SimulatedNode? {
        let candidates = cluster.endpoints.filter { node in
            switch step {
            case .makingToken(let new), .joining(let new, _), .rejoining(let new): node !== new.node
            case .makingTokenToReturn(let other), .returning(let other, _): node !== other
            case .removing(let other), .awaitingRemoval(let other): node !== other
            case .idle, .awaitingBalance, .draining: true
            }
        }
        return candidates.randomElement(using: &cluster.random)
    }

    private var request: AnyRequest? {
        switch step {
        case .idle, .draining: nil
        case .makingToken, .makingTokenToReturn: TokenCall.joinToken(uses: 1, expiresInSeconds: 3600).by(caller)
        case .returning(let node, let secret):
            JoinCall(node.newcomer(tokenDigest: node.identity.digest(secret))).by(.nobody)
        case .joining(let new, let secret):
            JoinCall(new.node.newcomer(tokenDigest: new.node.identity.digest(secret))).by(.nobody)
        case .rejoining(let new): JoinCall(new.node.newcomerBySecret).by(.nobody)
        case .removing(let node): MemberCall.remove(node.identity.name).by(caller)
        case .awaitingRemoval, .awaitingBalance: ClusterCall().by(caller)
        }
    }

    // MARK: Starting a task

    private func startNextTask(in cluster: SimulatedCluster) {
        if cluster.endpoints.contains(where: \.isDamaged) { return }
        guard let task = tasks.first else { return }
        tasks.removeFirst()
        let candidates = cluster.endpoints.filter(\.isRunning)
        switch task {
        case .add: step = .makingToken(NewNode(node: newNode(in: cluster), replaces: nil))
        case .remove:
            if candidates.count > 1, let node = candidates.randomElement(using: &cluster.random) {
                step = .removing(node)
            }
        case .replace:
            guard candidates.count > 2, let node = candidates.randomElement(using: &cluster.random) else { return }
            replace(node, in: cluster)
        case .wipe:
            guard candidates.count > 2, let node = candidates.randomElement(using: &cluster.random) else {
                return tasks.insert(task, at: 0)
            }
            wipe(node)
            let new = cluster.addNode(name: node.identity.name) { _ in SimulatedDisk() }
            step = .rejoining(NewNode(node: new, replaces: node))
        case .removeOldest:
            if let node = candidates.first { step = .removing(node) }
        case .switchOff:
            guard let node = candidates.randomElement(using: &cluster.random) else { return }
            node.crash(losingPower: true)
            node.isSwitchedOff = true
            switchedOff = node
        case .switchOn:
            if switchOn(in: cluster) != nil { step = .awaitingBalance }
        case .bringBack:
            if let node = switchOn(in: cluster) { step = .makingTokenToReturn(node) }
        case .restart:
            if let node = candidates.randomElement(using: &cluster.random) { restart(node, in: cluster) }
        case .restartAll: tasks.insert(contentsOf: candidates.map { .restartNode($0.number) }, at: 0)
        case .restartNode(let number):
            if let node = candidates.first(where: { $0.number == number }) { restart(node, in: cluster) }
        }
    }

    private func switchOn(in cluster: SimulatedCluster) -> SimulatedNode? {
        guard let node = switchedOff else { return nil }
        switchedOff = nil
        node.isSwitchedOff = false
        cluster.after(.zero) { try node.boot() }
        return node
    }

    private func restart(_ node: SimulatedNode, in cluster: SimulatedCluster) {
        node.drain()
        step = .draining(node, until: cluster.time + .seconds(10))
    }

    /// Follows the runbook for a lost disk: adds a node under a new name, then removes the old one.
    private func replace(_ node: SimulatedNode, in cluster: SimulatedCluster) {
        wipe(node)
        step = .makingToken(NewNode(node: newNode(in: cluster), replaces: node))
    }

    private func wipe(_ node: SimulatedNode) {
        node.crash(losingPower: true)
        node.isRetired = true
        node.disk = SimulatedDisk()
    }

    private func newNode(in cluster: SimulatedCluster) -> SimulatedNode {
        let names = Set(cluster.nodes.map(\.identity.name))
        return cluster.addNode(name: "n\(names.count + 1)") { _ in SimulatedDisk() }
    }

    private func finishRestart(of node: SimulatedNode, by end: Duration, in cluster: SimulatedCluster) {
        guard node.isDrained || cluster.time >= end || !node.isRunning else { return }
        if node.isRunning { node.crash() }
        cluster.after(cluster.draw(100...1_000)) { try node.boot() }
        step = .awaitingBalance
    }

    // MARK: Answers

    package func lost(_ id: RequestID, as number: Int, in cluster: SimulatedCluster) { pending = nil }

    package func answered(
        _ id: RequestID, _ answer: AnyAnswer, as number: Int, in cluster: SimulatedCluster
    ) {
        pending = nil
        switch answer {
        case .success(let response): handle(response, in: cluster)
        case .failure(.timeout), .failure(.unavailable): break
        case .failure(let refusal): handle(refusal)
        }
    }

    private func handle(_ refusal: Refusal) {
        switch (step, refusal) {
        // The conflict is temporary, so the request is retried.
        case (.removing, .conflict), (.rejoining, .conflict): break
        // An earlier attempt succeeded, but its answer was lost.
        case (.removing(let node), .notFound): step = .awaitingRemoval(node)
        default: findings.report("the node operator was refused: \(refusal) at \(step)")
        }
    }

    private func handle(_ response: any Sendable, in cluster: SimulatedCluster) {
        switch (step, response) {
        case (.makingToken(let new), let token as IssuedToken<[UInt8]>): step = .joining(new, secret: token.secret)
        case (.joining(let new, _), let image as [UInt8]): start(new, with: image, in: cluster)
        case (.rejoining(let new), let image as [UInt8]):
            start(new, with: image, in: cluster)
            if case .removing(let old) = step { step = .awaitingRemoval(old) }
        case (.makingTokenToReturn(let node), let token as IssuedToken<[UInt8]>):
            step = .returning(node, secret: token.secret)
        case (.returning(let node, _), let image as [UInt8]):
            guard let registry = try? Registry(encoded: image) else {
                return findings.report("an answer cannot be read")
            }
            node.feed([.contacts(registry.contacts)])
            step = .awaitingBalance
        case (.removing(let node), is Void): step = .awaitingRemoval(node)
        case (.awaitingRemoval(let node), let view as ClusterView):
            self.view = view
            guard !view.members.contains(where: { $0.id == node.identity.node }) else { return }
            retire(node, in: cluster)
            step = .awaitingBalance
        case (.awaitingBalance, let view as ClusterView):
            self.view = view
            if isSettled(view) { step = .idle }
        default: findings.report("the node operator was answered \(response) at \(step)")
        }
    }

    /// A cluster with a switched-off node cannot become balanced. Then it is enough that all other nodes serve.
    private func isSettled(_ view: ClusterView) -> Bool {
        guard let switchedOff else { return view.isSettled }
        return view.healthy
            && view.members.allSatisfy {
                $0.id == switchedOff.identity.node || $0.state == .active && $0.health == .alive
            }
    }

    private func start(_ new: NewNode, with image: [UInt8], in cluster: SimulatedCluster) {
        guard let registry = try? Registry(encoded: image),
            let replica = registry.replicas.first(where: {
                $0.group == .registry && $0.node == new.node.identity.node
            })
        else { return findings.report("the join answer cannot be decoded, or has no replica for the new node") }
        new.node.disk = SimulatedDisk(joining: image, replica: replica.id)
        cluster.counters.joins += 1
        // An operator may take a while to start the node.
        cluster.after(cluster.draw(10...2_000)) { try new.node.boot() }
        step = new.replaces.map { .removing($0) } ?? .awaitingBalance
    }

    /// The removed node keeps running and sending for a while before it is stopped.
    private func retire(_ node: SimulatedNode, in cluster: SimulatedCluster) {
        cluster.counters.removals += 1
        node.isRetired = true
        cluster.after(cluster.draw(500...10_000)) { if node.isRunning { node.crash() } }
    }
}

extension ClusterView {
    /// Whether the cluster is balanced and fully replicated, and all members are active and alive.
    var isSettled: Bool {
        healthy && balanced && underReplicated == 0 && members.allSatisfy { $0.state == .active && $0.health == .alive }
    }
}

extension SimulatedNode {
    fileprivate var newcomerBySecret: JoiningNode {
        var node = newcomer(tokenDigest: identity.secretDigest)
        node.isBySecret = true
        return node
    }

    fileprivate func newcomer(tokenDigest: [UInt8]) -> JoiningNode {
        JoiningNode(
            node: identity.node, key: identity.key, name: identity.name, http: identity.http, peer: identity.peer,
            zone: identity.zone,
            weight: identity.weight, tokenDigest: tokenDigest, stateVersion: identity.stateVersion)
    }
}
