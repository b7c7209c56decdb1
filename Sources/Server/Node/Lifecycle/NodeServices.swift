import Consensus
import Coordinator
import Cryptography
import Datasets
import Foundation
import HashRing
import Logging
import NIOCore
import NIOPosix
import Routes
import ServiceLifecycle
import ShardMessages
import ShardStore
import Synchronization
import Values

/// Runs the coordinator, the log and the shard appliers, from opening to a clean stop.
struct NodeServices: ServiceLifecycle.Service {
    let host: CoordinatorHost
    let observer: RuntimeObserver
    let environment: HTTPEnvironment
    let routes: RouteTable
    private let network: ClusterNetwork
    private let log: LogWriter
    private let appliers: [ShardApplier]
    private let checkpointer: Checkpointer
    private let threads: NodeThreads
    private let diskMeter: DiskMeter
    private let clock: any NodeClock
    private let logger: Logger

    /// Opens log and shards and rebuilds the coordinator from them.
    static func open(
        _ found: StoredNodeState, _ configuration: NodeConfiguration, folder: DataFolder,
        threads: NodeThreads,
        network: ClusterNetwork, key: [UInt8], secrets: ClusterSecrets, publicCertificate: PublicCertificate?,
        metrics: PrometheusRegistry,
        clock: any NodeClock,
        logger: Logger, crashPoints: CrashPoints
    ) async throws -> NodeServices {
        let observer = RuntimeObserver(logger: logger, metrics: metrics, stopsAtDamage: configuration.isPrivate)
        let logPath = folder.log
        let log = try LogWriter(
            opening: { try NodeLog(path: logPath) }, in: folder, on: threads.log, observer: observer,
            crashPoints: crashPoints)
        let memory = MemoryBudget(
            configuration, shards: found.identity.shards, threads: NodeThreads.applierCount, logger: logger)
        var appliers: [ShardID: ShardApplier] = [:]
        var summaries: [ShardID: ShardSummary] = [:]
        var damage: [FoundDamage] = []
        let held = found.groups.filter { $0.group.rawValue != 0 }
        try ShardFolder.discard(
            in: folder.shards,
            keeping: Dictionary(uniqueKeysWithValues: held.map { ($0.group.rawValue, $0.generation) }))
        for number in 1...found.identity.shards {
            guard let shard = UInt16(exactly: number).flatMap(ShardID.init(rawValue:)) else { continue }
            let applier = ShardApplier(
                shard: shard, folder: folder, keys: found.keys.forShards, cluster: found.identity.cluster,
                on: threads.applier(of: shard), observer: observer, crashPoints: crashPoints,
                rules: configuration.rules, memory: memory)
            appliers[shard] = applier
            guard let group = held.first(where: { $0.group.rawValue == shard.rawValue }) else { continue }
            logger.noteRepairs(of: folder.shard(shard, generation: group.generation))
            do {
                let summary: ShardSummary = try await applier.open(
                    generation: group.generation, verifyingAllPages: configuration.isPrivate)
                guard summary.applied >= group.baseIndex else {
                    throw StoreError.corrupt(
                        file: folder.shard(shard, generation: group.generation),
                        detail: "it is missing, empty or outdated: it ends at entry \(summary.applied), and its log "
                            + "begins after \(group.baseIndex)")
                }
                summaries[shard] = summary
            } catch {
                guard network.registry?.replicas(of: .shard(shard)).count ?? 1 > 1,
                    let detail = observer.noteDamage(error, of: .shard(shard))
                else { throw error }
                damage.append(FoundDamage(.shard(shard), generation: group.generation, .unusable, detail: detail))
            }
        }
        var restored = try Restoring.node(
            found, configuration, key: key, secrets: secrets, summaries: summaries, in: folder)
        restored.damage = damage
        restored.replacedLog = found.replacedLog
        let host = CoordinatorHost(
            restored: restored, clock: clock, log: log, appliers: appliers, folder: folder, network: network,
            observer: observer, rules: configuration.rules, memory: memory,
            random: BufferedRandom(replacement: configuration.seededRandom))
        let ordered = appliers.keys.sorted().compactMap { appliers[$0] }
        for applier in ordered { await applier.connect(host.post) }
        await log.connect(host.post)
        network.connect(host, fail: observer.fail, host.post)
        let now: @Sendable () -> Timestamp = { host.wallTime.inEra(network.clocks.currentEra) }
        var environment = HTTPEnvironment(
            performer: host, settings: { observer.settings }, now: now,
            monotonicMilliseconds: { clock.now().monotonic.milliseconds }, store: { observer.storeFigures },
            ownCaller: .node,
            authorityFingerprint: { SHA256.hash(network.registry?.secrets.authorityCertificate ?? []) },
            metrics: metrics, logger: logger)
        environment.name = restored.identity.name
        let origin = ContinuousClock.now
        environment.pauseDetector = PauseDetector { clock.runsByItself ? .now : origin }
        environment.timeOfDate = { network.clocks.time(of: $0, seenAt: now()) }
        environment.registry = { network.registry }
        environment.figures = NodeFigures.source(of: folder, node: found.identity.node, showing: publicCertificate)
        environment.publicCertificateEnd = { publicCertificate?.expiry }
        environment.addressFindings = { network.findings.withLock { $0 } }
        environment.leaders = { host.leaders.withLock { $0 } }
        environment.forward = { await network.forward($0, for: $1, to: $2, $3) }
        environment.forwardedCalls = network.calls
        environment.bluesky = configuration.bluesky
        environment.shortLinks = configuration.shortLinks
        environment.hasOwnVolunteer = configuration.hasOwnVolunteer
        environment.operatorsFolder = folder.pathForOperators
        environment.address.proxy = configuration.publicURL
        BackupProvider.discardLeftovers(in: folder)
        environment.scratchFolder = try folder.emptyScratch()
        environment.backups = BackupProvider(
            host: host, appliers: appliers, folder: folder, network: network, clock: clock)
        return NodeServices(
            host: host, observer: observer, environment: environment, routes: Endpoints(environment).table(),
            network: network, log: log,
            appliers: ordered, checkpointer: Checkpointer(appliers: ordered, log: log, clock: clock), threads: threads,
            diskMeter: DiskMeter(folder: folder, host: host, observer: observer), clock: clock, logger: logger)
    }

    /// Waits until every group has a ready leader, so that the first call can be authenticated and served. Used only in
    /// a single-node cluster; with other members, a node serves what it can from the start. That includes members that
    /// only the replay of its log shows: one of them may hold the state version back until an operator removes it.
    ///
    /// It sleeps between polls, because replaying the log needs the processor.
    ///
    /// - Throws: a fatal fault, or ``StartError`` with the reasons after ``readinessPolls`` polls.
    func waitUntilReady() async throws {
        var reasons: [String] = []
        for _ in 0..<Self.readinessPolls {
            if let fault = observer.firstFault ?? observer.damage() { throw fault }
            if let registry = network.registry, registry.members.count > 1 { return }
            if let found = try? await host.run(ReadinessCall(), for: .node) {
                if found.isEmpty { return }
                reasons = found
            }
            try await Task.sleep(for: Self.readinessPollInterval)
        }
        throw StartError(
            "the node does not become ready: \(reasons.joined(separator: " "))", remedy: "see its log, then start again"
        )
    }

    /// The poll interval; short compared with the 70 ms that a start takes.
    private static let readinessPollInterval = Duration.milliseconds(2)
    /// Ten minutes of polls; far longer than replaying the longest log.
    private static let readinessPolls = 300_000

    /// Runs the node's core. Drains on graceful shutdown, and throws on a fatal fault.
    func run() async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { await checkpointer.run() }
            group.addTask { await diskMeter.run() }
            group.addTask { await environment.watchWarnings { host.post(.warningsChanged($0)) } }
            group.addTask { await environment.grantMeter.run(in: environment) }
            group.addTask { await network.calls.watch(clock) }
            group.addTask {
                for await fault in observer.faults { throw fault }
            }
            group.addTask { try await gracefulShutdown() }
            // The first task to finish decides: a fault throws, a shutdown returns.
            try await group.next()
            group.cancelAll()
        }
        await host.drain()
        network.close()
        for applier in appliers { await applier.close() }
        do { try await log.close() } catch StoreError.corrupt(let file, let detail) {
            // The node was told to stop, so this error must not restart it for a repair.
            throw StartError(
                "\(file) is damaged (\(detail))",
                remedy: "start again to replace it from other nodes, or restore a backup")
        }
        logger.notice("stopped: everything acknowledged is on disk")
    }
}

extension Duration {
    /// Whole milliseconds.
    var milliseconds: Int64 { components.seconds * 1000 + components.attoseconds / 1_000_000_000_000_000 }
}

extension NodeFigures {
    /// Returns a function that reads the current values from the data folder.
    static func source(of folder: DataFolder, node: String, showing publicCertificate: PublicCertificate?)
        -> @Sendable () -> NodeFigures
    {
        {
            var figures = NodeFigures(
                node: node, authorityEnd: end(of: "ca.pem", in: folder), disk: Disk(under: folder.path))
            // The node's certificate is valid only until its authority expires.
            let own: Date? = end(of: "node.pem", in: folder).map { min($0, figures.authorityEnd ?? $0) }
            figures.certificateEnds = ["clients": own, "peers": own, "browsers": publicCertificate?.expiry]
                .compactMapValues(\.self)
            return figures
        }
    }

    private static func end(of file: String, in folder: DataFolder) -> Date? {
        guard let pem = try? PrivateFile.read("\(folder.certificates)/\(file)") else { return nil }
        return try? Certificate.all(inPEM: String(decoding: pem, as: UTF8.self)).first?.notValidAfter
    }
}
