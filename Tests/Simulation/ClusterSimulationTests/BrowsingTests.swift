import ClusterSimulation
import Coordinator
import HashRing
import ShardMessages
import TestConditions
import Testing
import Values

/// Throwaway clients of one network. Each registers, leases as much as it can, and gives it back or keeps it.
private struct Browsers {
    let three: ThreeNodes
    let source: Source
    /// All users that they were shown, including repeats.
    private(set) var shown: [ScreenName] = []
    private(set) var last = ClientID(rawValue: 100)
    private(set) var leases: [LeaseRecord] = []

    init(_ three: ThreeNodes, from address: String) throws {
        self.three = three
        source = try #require(Source(address))
    }

    /// Lets new clients ask concurrently. Returns how many users they were shown.
    @discardableResult
    mutating func browse(_ count: Int) throws -> Int {
        let nodes = three.cluster.endpoints.filter(\.isRunning)
        var asked: [(Caller, Pending<LeaseAnswer>)] = []
        for number in 0..<count {
            last = ClientID(rawValue: last.rawValue + 1)
            let caller = try three.register(last, at: nodes[0])
            let order = LeaseOrder(service: .dmcheck, count: 3, waitSeconds: number % 2, key: nil, source: source)
            let request = three.cluster.submit(order.by(caller), at: nodes[number % nodes.count])
            asked.append((caller, try #require(request)))
        }
        try three.cluster.run(for: .seconds(4))
        let before = shown.count
        for (number, (caller, request)) in asked.enumerated() {
            guard case .success(let answer) = three.cluster.takeAnswer(to: request) else { continue }
            if answer.leases.isEmpty { #expect(answer.retryAfterSeconds != nil) }
            shown += answer.leases.flatMap { $0.users.map(\.screenName) }
            for lease in answer.leases where !number.isMultiple(of: 3) {
                _ = try three.answer(to: LeaseCall.giveBack(lease.id).by(caller), at: nodes[0])
            }
        }
        return shown.count - before
    }

    /// Repeats until no more users are granted.
    mutating func browseAll() throws {
        for _ in 0..<20 {
            if try browse(5) == 0 { return }
        }
        Issue.record("the budget did not stop the clients after \(shown.count) users")
    }
}

extension ThreeNodes {
    fileprivate static let budget = 60

    /// Many users in small buckets, and a small budget for each network.
    fileprivate func prepareForBrowsers() throws {
        let node = try node("n1")
        var settings = ClusterSettings()
        settings.unreportedUsersPerSource = Self.budget
        let change = SettingsChange(settings) { $0.name == "unreportedUsersPerSource" }
        _ = try answer(to: RegistryCall(.patchSettings(change)).by(Self.caller), at: node)
        let small = ServiceChange(schema: nil, settings: [.init(name: .bucketSize, value: 5)])
        _ = try answer(to: RegistryCall(.putService(.dmcheck, small)).by(Self.caller), at: node)
        let users = (0..<600).compactMap { ScreenName("u\($0)").map { UserReference(screenName: $0) } }
        let marking = Marking(service: .dmcheck, lane: .normal)
        _ = try answer(to: AddUsersCall(users, mark: marking).by(Self.caller), at: node)
        try cluster.run(for: .seconds(2))
    }

    fileprivate func register(_ client: ClientID, at node: SimulatedNode) throws -> Caller {
        let registration = Registration(
            screenName: "c\(client)", secret: .simulated(1), capability: Capability(usersPerWindow: 1_000_000),
            invited: false)
        guard
            case .success = try answer(
                to: RegistrationCall(client: client, registration: registration).by(.nobody), at: node)
        else {
            throw Unexpected(answer: "not registered")
        }
        return .client(client, .simulated(1))
    }
}

@Suite("No client can browse the whole list or use up its users", .longComputation)
struct BrowsingTests {
    @Test(
        "new clients of one network see no more than its budget, across all nodes",
        arguments: [71, 72] as [UInt64])
    func N12_oneBudgetForEachNetwork(seed: UInt64) throws {
        let three = try ThreeNodes(seed: seed)
        try three.prepareForBrowsers()
        let node = try three.node("n2")
        var browsers = try Browsers(three, from: "198.51.100.7")
        try browsers.browseAll()
        #expect((ThreeNodes.budget - 5...ThreeNodes.budget).contains(browsers.shown.count), "seed \(seed)")
        // This refusal does not count as a client fault.
        guard
            case .success(let record) = try three.answer(
                to: ClientCall(client: browsers.last).by(ThreeNodes.caller), at: node)
        else { throw ThreeNodes.Unexpected(answer: "no client") }
        #expect(record.state == .active)
        guard
            case .success(let counts) = try three.answer(
                to: CountsCall(service: .dmcheck).by(ThreeNodes.caller), at: node)
        else { throw ThreeNodes.Unexpected(answer: "no counts") }
        #expect(counts.failed == 0, "seed \(seed)")

        // Another network is not affected, and each result adds three users to the budget.
        let honest = try three.register(ClientID(rawValue: 7), at: node)
        var order = LeaseOrder(service: .dmcheck, count: 1, waitSeconds: 5, key: nil)
        order.source = try #require(Source("2001:db8::1"))
        guard case .success(let answer) = try three.answer(to: order.by(honest), at: node),
            let lease = answer.leases.first
        else { throw ThreeNodes.Unexpected(answer: "no lease") }
        /// Reports from the browsers' network; returns how many more users they are shown then.
        func roomMade(by rows: [ReportedResult]) throws -> Int {
            _ = try three.answer(
                to: ReportCall(lease: lease.id, rows: rows, from: browsers.source).by(honest), at: node)
            try three.cluster.run(for: .seconds(2))
            let before = browsers.shown.count
            try browsers.browseAll()
            return browsers.shown.count - before
        }
        // An inconclusive result does not add to the budget.
        let open = [
            ReportedResult(screenName: lease.users[0].screenName, verdict: .unknown),
            ReportedResult(screenName: lease.users[1].screenName, verdict: .dm, followsChecker: true),
        ]
        #expect(try roomMade(by: open) == 0, "seed \(seed)")
        let rows = lease.users.dropFirst(2).map { ReportedResult(screenName: $0.screenName, verdict: .nonDM) }
        #expect(try (1...3 * rows.count).contains(roomMade(by: rows)), "seed \(seed)")
    }

    @Test("the count survives the loss of the node that keeps it", arguments: [73] as [UInt64])
    func N12_theCountSurvives(seed: UInt64) throws {
        let three = try ThreeNodes(seed: seed)
        try three.prepareForBrowsers()
        var browsers = try Browsers(three, from: "198.51.100.7")
        try browsers.browseAll()
        let shard = try three.node("n1").identity.placement(.source(browsers.source))
        let leader = try #require(try three.view(at: three.node("n1")).shards.first { $0.id == shard }?.leader)
        let node = try #require(three.cluster.node(leader))
        node.crash()
        try three.cluster.run(for: .seconds(8))
        try node.boot()
        try three.cluster.run(for: .seconds(8))
        try browsers.browseAll()
        #expect(browsers.shown.count <= ThreeNodes.budget, "seed \(seed)")
    }
}
