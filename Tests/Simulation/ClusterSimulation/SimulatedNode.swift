import Coordinator
import HashRing
import Invariants
import Membership
import PlantedFaults
import ShardMessages
import Values

/// One node of a simulated cluster: a disk, a clock, and, while it runs, a process with the real coordinator.
package final class SimulatedNode {
    /// Its index in ``SimulatedCluster/nodes``.
    package let number: Int
    package var identity: NodeIdentity
    /// The factor by which its log writes are slowed down.
    package var diskSlowdown = 1
    package private(set) var crashes = 0
    /// The alarms raised by all of its processes.
    package private(set) var alarms: [Alarm] = []
    /// Whether it was removed or wiped. Clients no longer call it.
    var isRetired = false
    /// Whether the node operator has switched it off.
    var isSwitchedOff = false
    var diskFailure: DiskFailure?
    /// Whether its disk has room for one more shard file, which it needs to take or receive a snapshot.
    package var hasRoomForSnapshot = true
    /// If set, all its appliers share one processor, which needs this long for each byte of a command.
    package var applyingByte: Duration?
    /// The files whose reads and writes do not return until this is cleared.
    package var hanging: Files? { didSet { startWaitingJobs() } }
    /// Whether its files were damaged and the cluster has not been fully replicated since.
    package internal(set) var isDamaged = false
    /// Whether applying an entry can read a damaged page.
    package var damagesEntries = true
    /// Whether a test changes its shards, so that their digests differ.
    package var mayDiverge = false

    unowned let cluster: SimulatedCluster
    private var clock = WallClock()
    private var clockCorrectedAt: Duration?
    var disk: SimulatedDisk
    var process: NodeProcess?
    private var boots = 0

    init(number: Int, identity: NodeIdentity, disk: SimulatedDisk, cluster: SimulatedCluster) {
        self.number = number
        self.identity = identity
        self.disk = disk
        self.cluster = cluster
    }

    /// Whether it has a process, which may be paused.
    package var isRunning: Bool { process != nil }
    var isPaused: Bool { process?.isPaused ?? false }
    /// Whether ``drain()`` has finished.
    package var isDrained: Bool { process?.isDrained ?? false }
    /// The registry as it has applied it.
    package var registry: Registry? { process?.coordinator.registry }
    /// What its HTTP layer would know.
    package var leaderTable: LeaderTable? { process?.leaders }

    /// Whether it leads the shard and serves requests, as far as it knows.
    package func serves(_ shard: ShardID) -> Bool { process?.coordinator.serves(shard) ?? false }

    package func machine(of shard: ShardID) -> (any SimulatedShard)? { process?.appliers[shard]?.machine }

    /// How many groups it leads, as far as it knows.
    package var leaderships: Int { process?.coordinator.leaderships ?? 0 }

    /// The readings of its clocks.
    package var now: Moment {
        Moment(
            monotonic: cluster.time + (process?.origin ?? .zero), wall: clock.reading(after: cluster.time))
    }

    /// The true time at which its next timer fires.
    var nextDeadline: Duration? {
        guard let process, !process.isPaused, let due = process.coordinator.nextDeadline else { return nil }
        return max(due - process.origin, cluster.time)
    }

    func report(_ finding: String) {
        cluster.onEvent("\(identity.name): \(finding)")
        cluster.findings.report("\(identity.name) at \(cluster.time): \(finding)")
    }

    // MARK: Starting and stopping

    /// Starts a process from the disk. Does nothing if the node is running, has not joined or has a damaged log.
    package func boot() throws {
        for name in try Invariant.violations(during: startProcess) { report(violated: name) }
        if cluster.design.checksEveryGroup, let name = process?.coordinator.violation() { report(violated: name) }
    }

    private func startProcess() throws {
        guard process == nil, !disk.logs.isEmpty, canWriteAtStart() else { return }
        boots += 1
        cluster.onEvent("\(identity.name) starts")
        disk.deleteOrphans()
        var appliers: [ShardID: Applier] = [:]
        guard let found = try restore(into: &appliers) else { return }
        let origin = cluster.draw(0...100_000_000)
        let now = Moment(monotonic: cluster.time + origin, wall: clock.reading(after: cluster.time))
        let rules: any NodeRules = cluster.fault ?? cluster.design.rules
        let coordinator = Coordinator(found, rules: rules, now: now, using: &cluster.random)
        process = NodeProcess(boot: boots, coordinator: coordinator, origin: origin)
        process?.appliers = appliers
        if let effects = process?.coordinator.start(now: now, using: &cluster.random) { carryOut(effects) }
        scheduleCheckpoint()
    }

    /// SIGTERM.
    package func drain() { feed([.drain]) }

    /// `kill -9` or a power loss. A random prefix of the queued writes reaches the disk. The node stays down until
    /// ``boot()``.
    package func crash(losingPower: Bool = false) {
        guard let process else { return }
        crashes += 1
        cluster.onEvent("\(identity.name) crashes, losing power: \(losingPower)")
        let most = diskFailure == .full ? 0 : process.writes.count
        for job in process.writes.prefix(Int.random(in: 0...most, using: &cluster.random)) {
            _ = write(job)
        }
        if losingPower { disk.losePower() }
        self.process = nil
        cluster.network.handleCrash(self, silently: losingPower)
        cluster.handleCrash(self)
    }

    /// `kill -STOP`.
    package func pause() {
        guard let boot = process?.boot, !isPaused else { return }
        process?.isPaused = true
        cluster.onEvent("\(identity.name) is paused")
        cluster.network.handlePause(self, boot: boot)
    }

    /// `kill -CONT`. Runs the postponed events in order.
    package func resume() throws {
        guard isPaused, let waiting = process?.postponed else { return }
        process?.isPaused = false
        cluster.onEvent("\(identity.name) is resumed")
        process?.postponed = []
        for action in waiting { try perform(action) }
    }

    // MARK: Inputs

    /// Passes inputs to the coordinator and carries out its effects.
    package func feed(_ inputs: [Input]) {
        guard process != nil, !inputs.isEmpty else { return }
        perform { node in
            let now = node.now
            let inputs = node.cluster.fault.map { fault in inputs.map { fault.change($0, at: now) } } ?? inputs
            for input in inputs { node.cluster.onInput(input, node) }
            guard let process = node.process else { return }
            let effects = process.coordinator.handle(inputs, now: now, using: &node.cluster.random)
            if node.cluster.design.checksEveryGroup, let violation = process.coordinator.violation() {
                node.report(violated: violation)
            }
            node.carryOut(effects)
        }
    }

    /// Schedules an action in the current process. It is dropped if the process ends, and postponed during a pause.
    func schedule(after delay: Duration, _ action: @escaping (SimulatedNode) throws -> Void) {
        guard let boot = process?.boot else { return }
        cluster.after(delay) { [unowned self] in
            guard process?.boot == boot else { return }
            try perform(action)
        }
    }

    private func report(violated invariant: String) {
        cluster.onEvent("\(identity.name) violates: \(invariant)")
        cluster.findings.report("violated: \(invariant), by \(identity.name) at \(cluster.time)")
    }

    /// Runs the action now, or when the process resumes.
    func perform(_ action: @escaping (SimulatedNode) throws -> Void) rethrows {
        if isPaused {
            process?.postponed.append(action)
        } else {
            for name in try Invariant.violations(during: { try action(self) }) { report(violated: name) }
        }
    }

    // MARK: Effects

    private func carryOut(_ effects: [Effect]) {
        for effect in effects {
            cluster.onEffect(effect, self)
            carryOut(effect)
        }
        startWrite()
    }

    private func carryOut(_ effect: Effect) {
        switch effect {
        case .persist(let ticket, let write): process?.writes.append(.write(ticket, write))
        case .compact(let group, let index, let configuration):
            process?.writes.append(.compact(group, through: index, configuration))
        case .apply(let shard, let entries): enqueue(.apply(entries), to: shard)
        case .query(let id, let shard, let query, let moment): enqueue(.query(id, query, at: moment), to: shard)
        case .openShard(let shard, let generation): enqueue(.open(generation: generation), to: shard)
        case .dropShard(let shard): enqueue(.drop, to: shard)
        case .takeSnapshot(let transfer, let shard): enqueue(.takeSnapshot(transfer), to: shard)
        case .sendSnapshot(let transfer, let target, let header): send(transfer, to: target, header)
        case .dropSnapshot(let transfer): process?.snapshots[transfer] = nil
        case .discardReceived(let path): process?.received[path] = nil
        case .reply(let id, let answer): cluster.handleReply(id, answer)
        case .silent(let peer): cluster.handleSilentPeer(peer, self)
        case .leadersChanged(let table): process?.leaders = table
        case .send(let peer, let messages): cluster.network.send(messages, from: self, to: peer)
        case .datagram(let datagram, let address): cluster.network.send(datagram, from: self, to: address)
        case .peers(let peers): cluster.network.updateLinks(of: self, to: peers)
        case .registryChanged(let registry): process?.registry = registry
        case .alarm(let alarm): note(alarm)
        case .drained: process?.isDrained = true
        case .settingsChanged, .handedOver: break
        }
    }

    private func note(_ alarm: Alarm) {
        alarms.append(alarm)
        if case .damaged(_, let detail) = alarm, !isDamaged, !mayDiverge { report("I8: on an intact disk, \(detail)") }
        let isForgotten = if case .forgotten = alarm { true } else { false }
        guard isForgotten || alarm == .outdatedFolder || alarm == .cannotContinue(.registry) else { return }
        disk.isLogDamaged = true
        if !isDamaged { report("I2: on an intact disk, \(alarm)") }
        cluster.onEvent("\(identity.name) exits: \(alarm)")
        cluster.after(.zero) { [unowned self] in crash() }
    }

    private func send(_ transfer: TransferID, to target: NodeID, _ header: SnapshotHeader) {
        guard let contents = process?.snapshots[transfer] else {
            return report("snapshot \(transfer.rawValue) is sent before it was taken")
        }
        cluster.network.send(contents, as: transfer, header, from: self, to: target)
    }

    // MARK: Address

    /// Gives the node a new address for its next start, without telling its peers.
    package func move() {
        let port = 17_480 + 10 * number
        identity.http = "127.0.0.1:\(port)"
        identity.peer = "127.0.0.1:\(port + 1)"
        identity.starts += 1
        cluster.onEvent("\(identity.name) moves to \(identity.peer)")
    }

    /// `--join`: keeps dialing the addresses of `others`, and identifies those nodes by their keys.
    package func probe(at others: [SimulatedNode]) {
        schedule(after: cluster.draw(cluster.latencies.dialing)) { node in
            for other in others where node.cluster.network.canConnect(node, other) && node.admits(other) {
                guard let address = other.address else { continue }
                node.feed([.found(other.identity.node, at: address)])
            }
            node.probe(at: others)
        }
    }

    // MARK: Clock

    /// Moves the wall clock without any time passing.
    package func setWallClock(ahead milliseconds: Int64) {
        clock.aheadMilliseconds += milliseconds
        cluster.onEvent("\(identity.name)'s clock jumps by \(milliseconds) ms")
    }

    /// Resets the wall clock to the true time.
    package func correctClock() {
        if !clock.isCorrect { clockCorrectedAt = cluster.time }
        clock = WallClock()
    }

    /// Whether its clock has been correct long enough for its peers to notice.
    var isClockTrusted: Bool {
        clock.isCorrect && clockCorrectedAt.map { cluster.time - $0 > .seconds(2) } ?? true
    }

    /// Makes the wall clock run fast by `millionths`, or slow if that is negative.
    package func setDrift(millionths: Int64) { clock.setDrift(millionths: millionths, at: cluster.time) }
}

/// The state of a node that is lost when its process ends. As a struct, it would be copied whole at each step.
final class NodeProcess {
    /// The number of this start. Events scheduled by an earlier process are dropped.
    let boot: Int
    var coordinator: Coordinator
    /// The offset of this process's monotonic clock.
    let origin: Duration
    /// The log writer's queue.
    var writes: [LogJob] = []
    /// The number of jobs at the front of `writes` that form the current transaction.
    var writesInProgress = 0
    var appliers: [ShardID: Applier] = [:]
    /// When the appliers' shared processor has done all their jobs.
    var busyUntil: Duration = .zero
    /// The peers that it dials and accepts.
    var peers: [NodeID: KnownPeer] = [:]
    /// The registry from the latest `registryChanged` effect.
    var registry: Registry?
    /// Snapshots that were taken and are kept for sending.
    var snapshots: [TransferID: [UInt8]] = [:]
    /// Received snapshots, by path.
    var received: [String: [UInt8]] = [:]
    /// The true time until which it is receiving a snapshot.
    var receivesUntil = Duration.zero
    /// Whether the process is stopped, as by `kill -STOP`.
    var isPaused = false
    /// The events that became due during the pause.
    var postponed: [(SimulatedNode) throws -> Void] = []
    var isDrained = false
    var leaders = LeaderTable()

    init(boot: Int, coordinator: Coordinator, origin: Duration) {
        self.boot = boot
        self.coordinator = coordinator
        self.origin = origin
    }
}

/// A node's wall clock, which can have an offset and a drift.
struct WallClock {
    /// The true time when a simulation begins: 2026-01-01.
    private static let origin: Int64 = 1_767_225_600_000

    /// How far it is ahead of the true time.
    var aheadMilliseconds: Int64 = 0
    /// The drift in parts per million. Positive means fast.
    private var driftMillionths: Int64 = 0
    private var driftsSince = Duration.zero

    /// The reading at the true simulation time `time`.
    func reading(after time: Duration) -> Timestamp {
        Timestamp(milliseconds: Self.origin + Self.microseconds(time) / 1000 + drifted(by: time) + aheadMilliseconds)
    }

    var isCorrect: Bool { aheadMilliseconds == 0 && driftMillionths == 0 }

    /// Changes the drift from `time` on. The error accumulated so far stays.
    mutating func setDrift(millionths: Int64, at time: Duration) {
        aheadMilliseconds += drifted(by: time)
        driftMillionths = millionths
        driftsSince = time
    }

    private func drifted(by time: Duration) -> Int64 {
        Self.microseconds(time - driftsSince) / 1000 * driftMillionths / 1_000_000
    }

    private static func microseconds(_ span: Duration) -> Int64 {
        let (seconds, attoseconds) = span.components
        return seconds * 1_000_000 + attoseconds / 1_000_000_000_000
    }
}
