import Coordinator

/// Injects random failures into processes, the network, disks, clocks and volunteers.
final class Adversary: SimulatedActor {
    private let failures: FailureMix
    private let blackboard: Blackboard
    /// No file is damaged while it changes the members.
    private let nodeOperator: NodeOperator
    /// The kinds of misconduct that have not been used in this round.
    private var misconducts: [Misconduct] = []
    /// Set by ``heal(_:)``.
    private var isStopped = false

    init(_ failures: FailureMix, blackboard: Blackboard, nodeOperator: NodeOperator) {
        self.failures = failures
        self.blackboard = blackboard
        self.nodeOperator = nodeOperator
    }

    func act(as number: Int, in cluster: SimulatedCluster) throws {
        defer { cluster.wake(number, after: cluster.draw(failures.interval)) }
        let total = failures.weights.reduce(0) { $0 + $1.weight }
        guard !isStopped, total > 0 else { return }
        var draw = Int.random(in: 0..<total, using: &cluster.random)
        for (failure, weight) in failures.weights {
            if draw < weight { return try inject(failure, in: cluster) }
            draw -= weight
        }
    }

    func answered(
        _ id: RequestID, _ answer: AnyAnswer, as number: Int, in cluster: SimulatedCluster
    ) {}

    func lost(_ id: RequestID, as number: Int, in cluster: SimulatedCluster) {}

    /// Stops injecting failures and repairs all that are still active.
    func heal(_ cluster: SimulatedCluster) throws {
        isStopped = true
        blackboard.misconduct = nil
        blackboard.flooded = nil
        cluster.repairCuts()
        cluster.clearDelays()
        cluster.loseDatagrams(oneIn: 0)
        for node in cluster.endpoints where !node.isSwitchedOff {
            cluster.admitLinks(of: node)
            node.diskSlowdown = 1
            node.diskFailure = nil
            node.correctClock()
            try node.resume()
            try node.boot()
        }
    }

    private func inject(_ failure: Failure, in cluster: SimulatedCluster) throws {
        let nodes = cluster.endpoints.shuffled(using: &cluster.random)
        guard let node = nodes.first else { return }
        switch failure {
        case .crash: crash(nodes.prefix(1), in: cluster)
        case .crashOfMajority: crash(nodes.prefix(nodes.count / 2 + 1), in: cluster)
        case .crashOfAll: crash(nodes[...], in: cluster)
        case .crashOfZone: switchOff(cluster.nodes(inZone: node.identity.zone), in: cluster)
        case .isolationOfZone: isolate(cluster.nodes(inZone: node.identity.zone), in: cluster)
        case .pause: pause(node, in: cluster)
        case .stutter: stutter(node, until: cluster.time + cluster.draw(500...8_000), in: cluster)
        case .partition: partition(nodes, in: cluster)
        case .delay: delay(node, nodes.dropFirst(), in: cluster)
        case .stall: if nodes.count > 1 { stall(nodes[0], nodes[1], in: cluster) }
        case .refusal: refuseLinks(node, in: cluster)
        case .datagramLoss: loseDatagrams(in: cluster)
        case .datagramReordering: reorderDatagrams(in: cluster)
        case .slowDisk: slowDown(node, in: cluster)
        case .fullDisk: failWrites(node, .full, in: cluster)
        case .writeError: failWrites(node, .failing, in: cluster)
        case .damage: try damage(node, in: cluster)
        case .clockJump: jumpClock(node, in: cluster)
        case .wrongDate: setWrongDate(nodes, in: cluster)
        case .clockDrift: driftClock(node, in: cluster)
        case .misconduct: startMisconduct(in: cluster)
        case .flood: flood(node, in: cluster)
        case .crashOfLeader: targetLeader(of: nodes, in: cluster) { crash([$0], in: cluster) }
        case .pauseOfLeader: targetLeader(of: nodes, in: cluster) { pause($0, in: cluster) }
        case .isolationOfLeader: targetLeader(of: nodes, in: cluster) { isolate([$0], in: cluster) }
        }
    }

    // MARK: Processes

    /// Crashes the nodes. Each restarts after its own random delay.
    private func crash(_ nodes: ArraySlice<SimulatedNode>, in cluster: SimulatedCluster) {
        let losingPower = cluster.random.oneIn(3)
        for node in nodes where node.isRunning {
            node.crash(losingPower: losingPower)
            cluster.after(cluster.draw(cluster.random.oneIn(4) ? 2_000...12_000 : 100...1_500)) {
                if !node.isRetired, !node.isSwitchedOff { try node.boot() }
            }
        }
    }

    /// Cuts the power of all the nodes, and brings it back for all. That may be after they were declared lost.
    private func switchOff(_ nodes: [SimulatedNode], in cluster: SimulatedCluster) {
        let running = nodes.filter(\.isRunning)
        for node in running { node.crash(losingPower: true) }
        cluster.after(cluster.draw(1_000...15_000)) {
            for node in running where !node.isRetired && !node.isSwitchedOff { try node.boot() }
        }
    }

    private func pause(_ node: SimulatedNode, in cluster: SimulatedCluster) {
        node.pause()
        cluster.after(cluster.draw(cluster.random.oneIn(3) ? 2_000...10_000 : 50...1_500)) { try node.resume() }
    }

    /// Pauses and resumes the node repeatedly.
    private func stutter(_ node: SimulatedNode, until end: Duration, in cluster: SimulatedCluster) {
        guard cluster.time < end, !isStopped else { return }
        node.pause()
        cluster.after(cluster.draw(20...300)) { [unowned self, unowned cluster] in
            try node.resume()
            cluster.after(cluster.draw(20...300)) { [unowned self, unowned cluster] in
                stutter(node, until: end, in: cluster)
            }
        }
    }

    // MARK: Leaders

    /// Applies `failure` to the first of the nodes that lead the most groups.
    private func targetLeader(
        of nodes: [SimulatedNode], in cluster: SimulatedCluster, _ failure: (SimulatedNode) -> Void
    ) {
        // A paused node still counts itself as leader long after it has been replaced.
        let awake = nodes.filter { $0.isRunning && !$0.isPaused }
        guard let most = awake.map(\.leaderships).max(), most > 0,
            let leader = awake.first(where: { $0.leaderships == most })
        else { return }
        cluster.counters.leaderFailures += 1
        cluster.onEvent("\(leader.identity.name) leads most: \(most) groups")
        failure(leader)
    }

    /// Cuts the nodes off in one or both directions. The cut may or may not last long enough for an election.
    private func isolate(_ nodes: [SimulatedNode], in cluster: SimulatedCluster) {
        cluster.partition(nodes, oneWay: cluster.random.oneIn(3))
        cluster.after(cluster.draw(cluster.random.oneIn(3) ? 4_000...15_000 : 500...3_000)) { cluster.repairCuts() }
    }

    // MARK: Network

    private func partition(_ nodes: [SimulatedNode], in cluster: SimulatedCluster) {
        guard nodes.count > 1 else { return }
        let side = Array(nodes.prefix(Int.random(in: 1..<nodes.count, using: &cluster.random)))
        let isOneWay = cluster.random.oneIn(3)
        if cluster.random.oneIn(3) {
            cluster.cut(nodes[0], nodes[1], oneWay: isOneWay)
        } else {
            cluster.partition(side, oneWay: isOneWay)
        }
        cluster.after(cluster.draw(cluster.random.oneIn(3) ? 4_000...15_000 : 100...3_000)) {
            cluster.repairCuts()
        }
    }

    /// Adds latency between `node` and all other nodes.
    private func delay(_ node: SimulatedNode, _ others: ArraySlice<SimulatedNode>, in cluster: SimulatedCluster) {
        let least = Int.random(in: 5...150, using: &cluster.random)
        for other in others { cluster.delay(node, other, by: least...2 * least) }
        cluster.after(cluster.draw(500...8_000)) { cluster.clearDelays() }
    }

    /// Delays messages on the link from `one` to `other` by seconds.
    private func stall(_ one: SimulatedNode, _ other: SimulatedNode, in cluster: SimulatedCluster) {
        cluster.stall(one, other, by: 300...Int.random(in: 1_000...4_000, using: &cluster.random))
        if cluster.random.oneIn(2) { cluster.stall(other, one, by: 300...2_000) }
        cluster.after(cluster.draw(500...8_000)) { cluster.clearDelays() }
    }

    /// Simulates a node certificate that expires and is renewed later.
    private func refuseLinks(_ node: SimulatedNode, in cluster: SimulatedCluster) {
        cluster.refuseLinks(of: node)
        cluster.after(cluster.draw(cluster.random.oneIn(3) ? 4_000...15_000 : 100...3_000)) {
            cluster.admitLinks(of: node)
        }
    }

    private func loseDatagrams(in cluster: SimulatedCluster) {
        cluster.loseDatagrams(oneIn: Int.random(in: 1...5, using: &cluster.random))
        cluster.after(cluster.draw(500...8_000)) { cluster.loseDatagrams(oneIn: 0) }
    }

    private func reorderDatagrams(in cluster: SimulatedCluster) {
        cluster.reorderDatagrams(
            within: 0...Int.random(in: 100...3_000, using: &cluster.random),
            duplicateOneIn: Int.random(in: 1...4, using: &cluster.random))
        cluster.after(cluster.draw(500...8_000)) { cluster.clearDelays() }
    }

    // MARK: Disks

    private func slowDown(_ node: SimulatedNode, in cluster: SimulatedCluster) {
        node.diskSlowdown = Int.random(in: 5...100, using: &cluster.random)
        cluster.after(cluster.draw(500...8_000)) { node.diskSlowdown = 1 }
    }

    /// Makes writes fail for a while. The node exits at its first failed write and is restarted repeatedly.
    private func failWrites(_ node: SimulatedNode, _ diskFailure: DiskFailure, in cluster: SimulatedCluster) {
        guard node.diskFailure == nil, !node.isSwitchedOff else { return }
        node.diskFailure = diskFailure
        cluster.onEvent("the disk of \(node.identity.name) is \(diskFailure)")
        keepStarting(node, in: cluster)
        cluster.after(cluster.draw(500...10_000)) { node.diskFailure = nil }
    }

    /// Restarts the node until it has been started once with a working disk.
    private func keepStarting(_ node: SimulatedNode, in cluster: SimulatedCluster) {
        cluster.after(cluster.draw(200...2_000)) { [unowned self, unowned cluster] in
            guard !node.isRetired, !node.isSwitchedOff else { return }
            let isRepaired = node.diskFailure == nil
            try node.boot()
            if !isRepaired { keepStarting(node, in: cluster) }
        }
    }

    /// Crashes the node, damages its files and restarts it.
    ///
    /// Does nothing while another replica is missing or moving, because I2 only covers the loss of a minority.
    private func damage(_ node: SimulatedNode, in cluster: SimulatedCluster) throws {
        let mayBeLost =
            nodeOperator.isIdle && cluster.endpoints.count > 2
            && cluster.endpoints.allSatisfy { !$0.isDamaged && !$0.isSwitchedOff }
        guard mayBeLost, node.isRunning, let damage = Damage.allCases.randomElement(using: &cluster.random) else {
            return
        }
        node.crash(losingPower: cluster.random.oneIn(2))
        try node.damage(damage)
        cluster.after(cluster.draw(100...1_500)) { if !node.isRetired { try node.boot() } }
    }

    // MARK: Clocks

    private func jumpClock(_ node: SimulatedNode, in cluster: SimulatedCluster) {
        guard isOnlyWrongClock(node, in: cluster) else { return }
        let magnitude = [300, 2_000, 20_000, 3_600_000].randomElement(using: &cluster.random) ?? 0
        node.setWallClock(ahead: Int64(Int.random(in: -magnitude...magnitude, using: &cluster.random)))
        node.setDrift(millionths: Int64(Int.random(in: -300...300, using: &cluster.random)))
        cluster.after(cluster.draw(500...10_000)) { node.correctClock() }
    }

    /// Gives any number of clocks the same error, whatever else is wrong. Each is corrected in its own time.
    private func setWrongDate(_ nodes: [SimulatedNode], in cluster: SimulatedCluster) {
        let seconds: Int64 = [12, 60, 3_600, 400 * 86_400].randomElement(using: &cluster.random) ?? 0
        let error: Int64 = cluster.random.oneIn(2) ? 1000 * seconds : -1000 * seconds
        let count: Int = cluster.random.oneIn(2) ? nodes.count : Int.random(in: 1...nodes.count, using: &cluster.random)
        let length: Duration = cluster.draw(500...10_000)
        for node in nodes.prefix(count) {
            node.setWallClock(ahead: error)
            cluster.after(length + cluster.draw(0...2_000)) { node.correctClock() }
        }
    }

    /// Makes the clock gain or lose up to 0.4 s per second.
    private func driftClock(_ node: SimulatedNode, in cluster: SimulatedCluster) {
        guard isOnlyWrongClock(node, in: cluster) else { return }
        node.setDrift(millionths: Int64(Int.random(in: -400_000...400_000, using: &cluster.random)))
        cluster.after(cluster.draw(1_000...10_000)) { node.correctClock() }
    }

    /// Only one clock is wrong at a time. With two wrong clocks the median could be wrong too.
    private func isOnlyWrongClock(_ node: SimulatedNode, in cluster: SimulatedCluster) -> Bool {
        cluster.nodes.allSatisfy { $0 === node || $0.isClockTrusted }
    }

    // MARK: Clients

    /// Makes all volunteers misbehave in the same way for a while.
    private func startMisconduct(in cluster: SimulatedCluster) {
        guard blackboard.misconduct == nil else { return }
        // Every kind is used once before any kind repeats.
        if misconducts.isEmpty { misconducts = Misconduct.allCases.shuffled(using: &cluster.random) }
        let misconduct = misconducts.popLast()
        blackboard.misconduct = misconduct
        cluster.onEvent("volunteers: \(misconduct.map { "\($0)" } ?? "-")")
        // Late reports need enough time for leases to expire.
        cluster.after(cluster.draw(misconduct == .late ? 8_000...12_000 : 2_000...8_000)) { [blackboard] in
            blackboard.misconduct = nil
        }
    }

    /// Directs the ``Flood`` at `node` for a while.
    private func flood(_ node: SimulatedNode, in cluster: SimulatedCluster) {
        blackboard.flooded = node
        cluster.onEvent("\(node.identity.name) is flooded")
        cluster.after(cluster.draw(500...3_000)) { [blackboard] in blackboard.flooded = nil }
    }
}

/// The relative weight of each kind of failure, and the interval between failures.
package struct FailureMix: Sendable {
    /// Milliseconds between two failures.
    package var interval = 300...4_000
    package var crash = 0
    package var crashOfMajority = 0
    package var crashOfAll = 0
    package var pause = 0
    package var stutter = 0
    package var partition = 0
    package var delay = 0
    package var stall = 0
    package var refusal = 0
    package var datagramLoss = 0
    package var datagramReordering = 0
    package var slowDisk = 0
    package var fullDisk = 0
    package var writeError = 0
    package var damage = 0
    package var clockJump = 0
    package var clockDrift = 0
    /// An error that several or all clocks share.
    package var wrongDate: Int = 0
    package var misconduct = 0
    package var flood = 0
    /// These three target the node that leads the most groups.
    package var crashOfLeader = 0
    package var pauseOfLeader = 0
    package var isolationOfLeader = 0
    /// These two hit all nodes of one zone.
    package var crashOfZone = 0
    package var isolationOfZone = 0

    package init() {}

    fileprivate var weights: [(failure: Failure, weight: Int)] {
        [
            (.crash, crash), (.crashOfMajority, crashOfMajority), (.crashOfAll, crashOfAll),
            (.pause, pause), (.partition, partition), (.slowDisk, slowDisk), (.clockJump, clockJump),
            (.datagramLoss, datagramLoss), (.stutter, stutter), (.delay, delay), (.stall, stall),
            (.refusal, refusal), (.datagramReordering, datagramReordering), (.fullDisk, fullDisk),
            (.writeError, writeError), (.damage, damage), (.clockDrift, clockDrift), (.misconduct, misconduct),
            (.flood, flood), (.crashOfLeader, crashOfLeader), (.pauseOfLeader, pauseOfLeader),
            (.isolationOfLeader, isolationOfLeader), (.wrongDate, wrongDate), (.crashOfZone, crashOfZone),
            (.isolationOfZone, isolationOfZone),
        ]
    }
}

private enum Failure {
    case crash, crashOfMajority, crashOfAll, pause, stutter
    case partition, delay, stall, refusal, datagramLoss, datagramReordering
    case slowDisk, fullDisk, writeError, damage
    case clockJump, clockDrift, wrongDate
    case misconduct, flood
    case crashOfLeader, pauseOfLeader, isolationOfLeader
    case crashOfZone, isolationOfZone
}
