import Foundation
import LocalCluster
import Synchronization

/// Founds one cluster, and measures it at rest and in each job.
struct ShapeRun {
    enum Job { case verdicts, follows, crawl }

    /// Processor seconds for a million verdicts or follows, less what the nodes use at rest.
    struct Cost {
        let job: Job
        let total: Double
        let busiest: Double
    }

    private static let clientsPerNode: Int = 5
    private static let namesPerImport: Int = 100_000
    private static let patience: Duration = .seconds(900)

    private let shape: ClusterShape
    private var cluster: ClusterRun
    private var clients: [Run.Enrolled] = []
    /// The share of a core that each node uses at rest.
    private var rest: [Double] = []
    private var run: Run { cluster.run }
    private var nodes: [NodeProcess] { cluster.names.compactMap { cluster.nodes[$0] } }

    init(_ shape: ClusterShape, in run: Run) {
        self.shape = shape
        cluster = ClusterRun(run: run.part("\(shape)", users: run.users))
    }

    mutating func measure() async throws -> (general: [Figure], costs: [Cost]) {
        defer {
            for node in nodes { node.kill() }
            try? FileManager.default.removeItem(atPath: run.folder)
        }
        let general = try await form() + measureRest()
        clients = try await operating { try await run.enrol(nodes[0], $0, count: Self.clientsPerNode * shape.nodes) }

        let lists = run.users / 2 / (FollowLists.usualPages * FollowLists.usersPerPage)
        let costs = try await [verdicts(), read(0..<lists, as: .follows), read(lists..<lists * 3 / 2, as: .crawl)]
        let peak = nodes.map { $0.figures().peakResidentBytes }.max() ?? 0
        return (
            general + [Figure("peakMemory\(shape)", Double(peak >> 20), "MiB", "its peak in the jobs below")], costs
        )
    }

    private mutating func form() async throws -> [Figure] {
        let began = ContinuousClock.now
        try await cluster.start(nodes: shape.nodes, options: ["--shards", "\(shape.shards)"])
        try await wait(for: "the cluster to form") { try await cluster.view()?.isSettled(with: cluster.names) == true }
        return [
            Figure(
                "forming\(shape)", (ContinuousClock.now - began).seconds, "s", goal: .atMost(300),
                "\(shape.nodes) nodes with \(shape.shards) shards, until balanced")
        ]
    }

    private mutating func measureRest() async throws -> [Figure] {
        try await awaitCheckpoints()
        let (received, began) = try await (cluster.receivedByAll(), ContinuousClock.now)
        let (used, seconds) = try await processorTime { try await Task.sleep(for: .seconds(Limits.idleSeconds)) }
        let bytesPerSecond = try await (cluster.receivedByAll() - received) / (ContinuousClock.now - began).seconds
        rest = used.map { $0 / seconds }

        let count = Double(shape.nodes)
        let memory = nodes.map { $0.figures().residentBytes }.max() ?? 0
        return [
            Figure("idleProcessor\(shape)", 100 * rest.reduce(0, +) / count, "% of a core", "an idle node"),
            Figure(
                "idleTraffic\(shape)", bytesPerSecond * 86_400 / 1e9 / count, "GB a day", "the frames that it receives"),
            Figure("emptyMemory\(shape)", Double(memory >> 20), "MiB", "memory of an empty node, the most"),
        ]
    }

    // MARK: The jobs

    /// Some users are left over, so the search for the last ones is not measured.
    private func verdicts() async throws -> Cost {
        try await add(Names(count: run.users).all(), for: Checker.verdicts.service)
        try await awaitCheckpoints()
        return try await cost(of: .verdicts) {
            try await run.volunteer(
                clients, at: nodes.map(run.endpoint(of:)), users: run.users * 4 / 5, usersPerSecond: nil,
                seconds: Int(Self.patience.seconds)
            ).users
        }
    }

    /// In a crawl, the accounts in the lists are also added and marked.
    private func read(_ owners: Range<Int>, as job: Job) async throws -> Cost {
        let settings =
            #"{"maxDepth":\#(job == .crawl ? 1 : 0),"dailyBudget":1000000,"discoverFor":["dmcheck-bluesky"]}"#
        _ = try await operating {
            try await $0.call("PUT", "/v1/services/\(FollowLists.service)", body: Array(settings.utf8))
        }
        try await add(FollowLists.owners(owners), for: FollowLists.service)
        try await awaitCheckpoints()

        let lists = FollowLists()
        let listed = owners.flatMap { owner in (0..<lists.pages).flatMap { FollowLists.accounts(of: owner, page: $0) } }
        return try await cost(of: job) {
            try await report(listed.count, of: lists)
            if job == .crawl { try await awaitDiscovery(of: Set(listed).count) }
            return listed.count
        }
    }

    private func report(_ follows: Int, of lists: FollowLists) async throws {
        try await withThrowingDiscardingTaskGroup { tasks in
            for (number, enrolled) in clients.enumerated() {
                let endpoint = try run.endpoint(of: nodes[number % shape.nodes])
                let client = FollowsClient(endpoint: endpoint, token: enrolled.token, lists: lists)
                tasks.addTask { try await client.work { _ in lists.accepted.load(ordering: .relaxed) < follows } }
            }
        }
    }

    private func awaitDiscovery(of expected: Int) async throws {
        var found: Run.Counts.Discovery?
        try await wait(for: "the end of the crawl") {
            found = try await operating { try await run.counts($0, service: FollowLists.service).discovery }
            return found?.underWay == 0
        }
        guard found?.discovered == expected else {
            throw LocalFailure("the crawl has found \(found?.discovered ?? 0) of \(expected) accounts")
        }
    }

    // MARK: Measuring

    /// - Parameter work: returns the number of verdicts or follows.
    private func cost(of job: Job, _ work: () async throws -> Int) async throws -> Cost {
        run.note("\(shape): \(job)")
        var count = 0
        let (used, seconds) = try await processorTime { count = try await work() }
        guard count > 0 else { throw LocalFailure("the volunteers were given no users") }
        let costs = zip(used, rest).map { ($0 - $1 * seconds) * 1e6 / Double(count) }
        return Cost(job: job, total: costs.reduce(0, +), busiest: costs.max() ?? 0)
    }

    private func processorTime(of work: () async throws -> Void) async throws -> (byNode: [Double], elapsed: Double) {
        func times() -> [Double] { nodes.map { ProcessFigures.exactProcessorSeconds(of: $0.identifier) } }
        let (before, began) = (times(), ContinuousClock.now)
        try await work()
        return (zip(times(), before).map { $0 - $1 }, (ContinuousClock.now - began).seconds)
    }

    /// Keeps the preparation's last writes out of a measurement.
    private func awaitCheckpoints() async throws { try await Task.sleep(for: .seconds(Limits.quietSeconds)) }

    /// It asks rarely, because each answer involves every shard.
    private func wait(for what: String, until holds: () async throws -> Bool) async throws {
        guard try await poll(within: Self.patience, every: .seconds(2), until: holds) else {
            throw LocalFailure("\(shape): timed out waiting for \(what)")
        }
    }

    /// The nodes share the cores, so one may seem silent for a moment. A refused part is sent again, as the node advises.
    private func add(_ names: [String], for service: String) async throws {
        for first in stride(from: 0, to: names.count, by: Self.namesPerImport) {
            let part = ["screenName"] + names[first...].prefix(Self.namesPerImport)
            try await wait(for: "an import") {
                let answer = try await operating {
                    try await $0.call(
                        "POST", "/v1/users?service=\(service)", type: "text/csv",
                        body: Array(part.joined(separator: "\n").utf8), expecting: [200, 503, 504])
                }
                if answer.status != 200 { run.note("\(shape): an import was refused: \(answer.text)") }
                return answer.status == 200
            }
        }
    }

    private func operating<Value>(_ body: (OperatorConnection) async throws -> Value) async throws -> Value {
        let connection = try await cluster.connection()
        defer { connection.abandon() }
        return try await body(connection)
    }
}
