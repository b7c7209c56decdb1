import ClusterSimulation
import Coding
import Consensus
import Coordinator
import HashRing
import PlantedFaults
import SeededRandom
import ShardMessages
import Testing
import Values

/// A crawl on three nodes. Again and again, the node that has just taken a step of discovery crashes, or pauses until
/// others have replaced it. The seed draws the steps.
final class InterruptedCrawl {
    private static let accounts = 150
    private static let maxDepth = 3
    private static let client = ClientID(rawValue: 1)

    /// The kinds of entry after which a node has failed.
    private(set) var interruptedSteps: Set<String> = []
    private let nodes: ThreeNodes
    private let service: ServiceName
    private let budget: Int
    private var random: SplitMix64
    private var isInterrupting = false
    /// The highest index that any replica of each shard has applied.
    private var applied: [ShardID: UInt64] = [:]
    private var cluster: SimulatedCluster { nodes.cluster }

    init(seed: UInt64, budget: Int = 1000, fault: PlantedFault? = nil) throws {
        nodes = try ThreeNodes(seed: seed, shards: 4, fault: fault)
        service = try #require(ServiceName("walk"))
        self.budget = budget
        random = SplitMix64(seed: seed)
    }

    /// Returns what is wrong at the end.
    func run() throws -> [String] {
        let settings: [(ServiceSettingName, Int)] = [
            (.bucketSize, 2), (.maxDepth, Self.maxDepth), (.dailyBudget, budget), (.leaseSeconds, 30),
            (.graceSeconds, 0),
            (.coolDownSeconds, 0),
        ]
        let change = ServiceChange(schema: .users, settings: settings.map { .init(name: $0, value: $1) })
        _ = try send(RegistryCall(.putService(service, change)))
        _ = try nodes.register(Self.client)
        _ = try send(AddUsersCall([user(0)], mark: Marking(service: service, lane: .normal)))

        var checker = DiscoveryChecker(cluster.findings)
        cluster.onApply = { [unowned self] shard, _, entry, batch in
            guard entry.index.rawValue > applied[shard] ?? 0 else { return }
            applied[shard] = entry.index.rawValue
            guard let bytes = entry.command,
                case .discovery(let command)? = try? CommandEnvelope(encoded: bytes).command,
                let outcome = batch.outcomes.first?.outcome
            else { return }
            checker.observe(command, outcome, in: shard)
            interrupt(after: command, in: shard)
        }
        guard let counts = try readAllLists() else {
            return cluster.findings.list + ["discovery: the crawl does not end"]
        }
        return try cluster.findings.list + differences(counts).map { "discovery: \($0)" }
    }

    // MARK: Failures

    private func interrupt(after command: DiscoveryCommand, in shard: ShardID) {
        let (step, source): (String, ShardID?) =
            switch command {
            case .beginBatch: ("beginBatch", shard)
            case .takeBudget(let requests): ("takeBudget", requests.first?.pass.source)
            case .add(let additions): ("add", additions.first?.pass.source)
            case .returnBudget(let returns): ("returnBudget", returns.first?.pass.source)
            case .endPass: ("endPass", shard)
            }
        guard !isInterrupting, Int.random(in: 0..<4, using: &random) == 0, let source,
            let leader = cluster.nodes.first(where: { $0.serves(source) })
        else { return }
        isInterrupting = true
        interruptedSteps.insert(step)

        // The delay lets some failures fall between the reads that follow the entry.
        let (crashes, delay) = (Bool.random(using: &random), Int.random(in: 0...8, using: &random))
        cluster.after(.milliseconds(delay)) { if crashes { leader.crash() } else { leader.pause() } }
        cluster.after(.seconds(4)) { if crashes { try leader.boot() } else { try leader.resume() } }
        cluster.after(.seconds(6)) { [unowned self] in isInterrupting = false }
    }

    // MARK: The volunteer

    /// Holds several leases, and reports them in a random order, so that longer paths often come first.
    private func readAllLists() throws -> ShardCounts? {
        let caller = Caller.client(Self.client, .simulated(1))
        let deadline = cluster.time + .seconds(900)
        while cluster.time < deadline {
            let order = LeaseOrder(service: service, count: 4, waitSeconds: 0, key: nil)
            let leases = try send(order, by: caller)?.leases ?? []
            for lease in leases.shuffled(using: &random) {
                let rows = try lease.users.map { listed in
                    let related = try follows(of: number(of: listed.screenName)).map(user)
                    return ReportedResult(
                        screenName: listed.screenName, verdict: .listed, list: ListPart(related: related))
                }
                _ = try send(ReportCall(lease: lease.id, rows: rows), by: caller)
            }
            try cluster.run(for: .milliseconds(300))
            _ = try cluster.run(within: .seconds(10)) { !isInterrupting }

            guard leases.isEmpty, let counts = try send(CountsCall(service: service)) else { continue }
            if counts.pending + counts.bucketed + counts.leased == 0, counts.discovery?.underWay == 0 { return counts }
        }
        return nil
    }

    /// Asks one node after another until one answers. Returns `nil` for a refusal that does not pass.
    private func send<Answer>(_ call: some CoordinatorCall<Answer>, by caller: Caller = ThreeNodes.caller) throws
        -> Answer?
    {
        for attempt in 0..<30 {
            switch try cluster.answer(to: call.by(caller), at: cluster.nodes[attempt % 3]) {
            case .success(let answer): return answer
            case nil, .failure(.unavailable), .failure(.timeout): try cluster.run(for: .milliseconds(200))
            case .failure: return nil
            }
        }
        return nil
    }

    // MARK: The truth

    private func follows(of number: Int) -> [Int] {
        Set((1...5).map { (7 * number + $0 * $0) % Self.accounts }).subtracting([number]).sorted()
    }

    private func user(_ number: Int) throws -> UserReference {
        UserReference(screenName: try #require(ScreenName("user\(number)")))
    }

    private func number(of name: ScreenName) throws -> Int { try #require(Int(name.folded.dropFirst(4))) }

    /// The lengths of the shortest paths through these accounts.
    private func depths(among isPresent: (Int) -> Bool) -> [Int: Int] {
        var depths = [0: 0]
        for depth in 1...Self.maxDepth {
            depths.merge(depths.keys.flatMap(follows).filter(isPresent).map { ($0, depth) }, uniquingKeysWith: min)
        }
        return depths
    }

    private func differences(_ counts: ShardCounts) throws -> [String] {
        var stored: [Int: Int] = [:]
        for number in 0..<Self.accounts {
            stored[number] = try send(UserCall(name: user(number).screenName))?.depth
        }
        let expected = min(budget, depths { _ in true }.count - 1)
        let discovery = counts.discovery ?? DiscoveryCounts()
        var wrong: [String] = []
        if stored.count - 1 != expected { wrong.append("\(stored.count - 1) users were added instead of \(expected)") }
        if discovery.discovered != expected {
            wrong.append("\(discovery.discovered) are counted instead of \(expected)")
        }
        if stored != depths(among: { stored[$0] != nil }) { wrong.append("the depths are not the shortest paths") }

        // A list that is followed again after a shorter path counts its names no second time, so beyond the budget some
        // are missing from the sum.
        let entries = stored.keys.reduce(0) { $0 + follows(of: $1).count }
        let counted = DiscoveryStop.allCases.reduce(discovery.discovered) { $0 + discovery[$1] }
        if counted > entries || counted < entries && expected < budget {
            wrong.append("\(counted) of \(entries) entries are counted")
        }
        return wrong
    }
}
