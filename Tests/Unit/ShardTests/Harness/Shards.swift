import Coding
import HashRing
import SeededRandom
import Shard
import ShardChecks
import ShardMessages
import Testing
import Values

/// Several shards in both roles, in memory or in files, with a clock that only tests move. Commands go through their encoding,
/// as they would through a log.
final class Shards {
    let ids: [ShardID]
    private(set) var machines: [ShardID: ShardMachine] = [:]
    private(set) var logs: [ShardID: [[UInt8]]] = [:]
    private(set) var outcomes: [ShardID: [Outcome]] = [:]
    var summaries: [ShardID: ShardSummary] = [:]
    /// How many refusals in a row have left a preview that still promises the client work.
    var vainPreviews: [ClientID: [ShardID: Int]] = [:]
    var now = Timestamp(milliseconds: 1_700_000_000_000)
    private(set) var clocks = ClockHistory()
    var random: SplitMix64
    /// Passes of discovery whose leader was deposed, and may still go on.
    var formerLeaders: [PassRunner] = []
    /// The settings of the service under test.
    var service = ServiceSettings()
    private let folder: String?
    /// A change takes effect with the next ``configure(_:state:cluster:_:)``.
    var stateVersion: UInt32

    static let keys = ShardKeys(tombstone: [UInt8](repeating: 7, count: 32)) { Shards.hash($0) }

    private static func hash(_ name: ScreenName) -> UInt64 { name.folded.utf8.reduce(17) { $0 &* 31 &+ UInt64($1) } }

    init(
        _ count: Int = 1, seed: UInt64 = 1, folder: String? = nil, settings: ServiceSettings = ServiceSettings(),
        stateVersion: UInt32 = StateVersion.newest
    )
        throws
    {
        ids = (1...count).compactMap { ShardID(rawValue: UInt16($0)) }
        random = SplitMix64(seed: seed)
        self.folder = folder
        self.stateVersion = stateVersion
        for id in ids { try open(id) }
        try configure { $0.settings = settings }
    }

    func path(_ id: ShardID) -> String? { folder.map { "\($0)/\(id).db" } }

    func open(_ id: ShardID) throws {
        machines[id] = nil
        machines[id] = try ShardMachine(path: path(id), shard: id, keys: Self.keys)
        machines[id]?.follow(RefusalCheck())
    }

    /// Replaces a shard by an earlier copy, as a restore does.
    func load(_ snapshot: [UInt8], into id: ShardID) throws {
        machines[id] = try ShardMachine(snapshot: snapshot, shard: id, keys: Self.keys)
        machines[id]?.follow(RefusalCheck())
    }

    /// Restores a backup that has these earlier copies, and the present state of the other shards.
    func restore(_ copies: [ShardID: [UInt8]]) throws {
        for (id, copy) in copies { try load(copy, into: id) }
        formerLeaders = []
        try ShardMachine.reconcile(machines)
        for id in ids { summaries[id] = try machine(id).summary() }
    }

    func close() { machines = [:] }

    /// Whether a shard has a job, a waiting list or an unacknowledged event.
    var hasPendingWork: Bool {
        summaries.contains { $1.jobs || $1.discoveryDue != nil || !machine($0).channels.heads.isEmpty }
    }

    subscript(_ number: Int) -> ShardMachine { machine(ids[number - 1]) }

    func machine(_ id: ShardID) -> ShardMachine {
        guard let machine = machines[id] else { preconditionFailure("shard \(id) is open") }
        return machine
    }

    private var version: UInt64 = 0
    private(set) var services: [Service] = []

    /// Stops or continues a crawl, as the registry would.
    func steer(
        _ name: ServiceName, _ order: CrawlRuns.Order, freshSince: Timestamp? = nil, reaching shards: [ShardID]? = nil
    ) throws {
        let run = services.latestRun + 1
        if order == .discover, stateVersion >= StateVersion.taskReasons {
            services.continueCrawls(fedBy: name, in: run, freshSince: freshSince)
        }
        try configure(name, reaching: shards) { $0.runs.begin(run, by: order) }
        isWalking = order == .discover && freshSince == nil && stateVersion >= StateVersion.keptTasks
    }

    /// Whether the node that took `service discover` has yet to end its walk.
    private(set) var isWalking: Bool = false

    func endWalk() throws {
        guard isWalking else { return }
        isWalking = false
        for id in ids { try apply(.graph(.endWalk), to: id) }
    }

    /// Configures one service on all shards, or on some. The others learn of it with the next change.
    func configure(
        _ name: ServiceName = .dmcheck, state: Service.State = .active, cluster: ClusterSettings = ClusterSettings(),
        reaching shards: [ShardID]? = nil, _ change: (inout Service) -> Void = { _ in }
    ) throws {
        version += 1
        var service =
            services.first { $0.name == name }
            ?? Service(name: name, schema: .verdict, state: state, settings: ServiceSettings())
        service.state = state
        change(&service)
        if let old = services.first(where: { $0.name == name }), stateVersion >= StateVersion.taskReasons {
            service.noteFormerTargets(of: old)
        }
        services.removeAll { $0.name == name }
        services.append(service)
        let configuration = DomainConfiguration(
            version: version, services: services, settings: cluster, shardCount: ids.count, stateVersion: stateVersion,
            clocks: clocks)
        for id in shards ?? ids { try apply(.configure(configuration), to: id) }
    }

    @discardableResult
    func apply(_ command: Command, to id: ShardID) throws -> Outcome {
        let envelope = CommandEnvelope(
            stamp: now, seed: RandomSeed(rawValue: random.draw()),
            spotCheckShares: summaries[id]?.spotCheckShares ?? [], command: command)
        let bytes = envelope.encoded()
        logs[id, default: []].append(bytes)
        let batch = try machine(id).apply([(UInt64(logs[id]?.count ?? 0), 1, bytes)])
        summaries[id] = batch.summary
        let outcome = batch.outcomes[0].outcome
        outcomes[id, default: []].append(outcome)
        return outcome
    }

    @discardableResult
    func apply(_ command: Command) throws -> Outcome { try apply(command, to: ids[0]) }

    func query(_ query: Query, of id: ShardID? = nil) throws -> QueryResult {
        try machine(id ?? ids[0]).query(query, at: now)
    }

    /// Applies each log to a new replica, which loses its memory after an entry if `restarts` says so.
    func expectEqualReplicas(restarts: () -> Bool) throws {
        for id in ids {
            var replica = try ShardMachine(path: nil, shard: id, keys: Self.keys)
            for (index, entry) in logs[id, default: []].enumerated() {
                _ = try replica.apply([(UInt64(index + 1), 1, entry)])
                if restarts() { replica = try ShardMachine(snapshot: replica.snapshot(), shard: id, keys: Self.keys) }
            }
            #expect(try replica.query(.digest) == query(.digest, of: id))
        }
    }

    /// Checks I26 in the shards that have no job left.
    func expectReasonsForTasks(sourceLocation: SourceLocation = #_sourceLocation) throws {
        let violations = try ids.flatMap { try machine($0).violationsOfTaskReasons() ?? [] }
        #expect(violations == [], sourceLocation: sourceLocation)
    }

    func advance(seconds: Int) { now = now.adding(seconds: seconds) }

    /// Sets the clock back, and begins the era that the registry would begin.
    func setClockBack(seconds: Int) throws {
        let start = now.adding(seconds: -seconds).inEra(now.era + 1)
        _ = clocks.note(ClockHistory.Era(start: start, previousEnd: now))
        now = start
        try configure()
    }

    /// Lets time pass in a cluster that is on: each shard is purged whenever it asks for that.
    func idle(seconds: Int) throws {
        let end = now.adding(seconds: seconds)
        while let (id, due) = ids.compactMap({ id in summaries[id]?.nextPurge.map { (id, $0) } })
            .min(by: { $0.1 < $1.1 }), max(due, now.adding(seconds: 1)) <= end
        {
            now = max(due, now.adding(seconds: 1))
            try apply(.purge, to: id)
        }
        now = end
    }

    /// The user's shard. Any function of the name will do here.
    func shard(of name: ScreenName) -> ShardID {
        ids[Int(Self.hash(name) % UInt64(ids.count))]
    }

    func home(of client: ClientID) -> ShardID { ids[Int(client.rawValue % UInt64(ids.count))] }
}
