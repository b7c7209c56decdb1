import Foundation
import LocalCluster
import Synchronization

/// Gives three nodes ten times as many readers of follows as they can serve (I20).
struct OverloadRun {
    /// They guard the figures in Performance.md. The rates behind the share vary by a quarter, a worst time by more, and
    /// memory by less.
    private static let goals: (share: Goal, showSeconds: Goal, memoryMiB: Goal) = (
        .atLeast(70), .atMost(9), .atMost(260)
    )
    /// A volunteer reads ten pages a second: it holds five leases of four lists, and reports on each every two seconds.
    private static let volunteer: (leases: Int, pause: Duration, followsPerSecond: Double) = (5, .seconds(2), 1000)
    /// So many clients without a pause keep the nodes busy, and none of them waits long.
    private static let eagerClients: Int = 32
    private static let bestRateSeconds: Int = 30
    private static let firstLists: Int = 20_000

    private var cluster: ClusterRun
    private let seconds: Int
    private var registered: Int = 0
    private var run: Run { cluster.run }

    init(run: Run, seconds: Int) {
        let folder = "\(run.folder)/overload"
        cluster = ClusterRun(
            run: Run(program: run.program, folder: folder, port: run.port, users: 0, group: run.group, note: run.note))
        self.seconds = seconds
    }

    mutating func measure() async throws -> [Figure] {
        defer { for node in cluster.nodes.values { node.kill() } }
        try await cluster.found()
        try await addDataset("people", of: 0..<Self.firstLists)
        // The first run only warms the nodes up.
        try await bestRate()
        let before = try await bestRate()

        let needed = Int(2 * before) * (seconds + 3 * Self.bestRateSeconds) / (4 * FollowLists.usersPerPage)
        if needed > Self.firstLists { try await addDataset("more", of: Self.firstLists..<needed) }
        let count = Int((10 * before / Self.volunteer.followsPerSecond).rounded(.up))
        run.note("\(count) volunteers for \(seconds) s")
        let termsBefore = try await terms()
        let crowded = try await load(
            clients: count, leases: Self.volunteer.leases, pause: Self.volunteer.pause, for: seconds)

        // The shards have grown meanwhile. The nodes must first notice that the crowd is gone.
        while try await cluster.metric("dmcheck_at_capacity", of: "n1") > 0 { try await Task.sleep(for: .seconds(1)) }
        let best = try await (before + bestRate()) / 2

        let active = try await cluster.metric(#"dmcheck_clients{state="active"}"#, of: "n1")
        let peak = cluster.nodes.values.map { $0.figures().peakResidentBytes }.max() ?? 0
        return [
            Figure(
                "overloadBestRate", best, "follows/s",
                "the best rate of \(Limits.nodes) nodes, the mean of before and after"),
            Figure(
                "overloadShare", 100 * crowded.rate / best, "%", goal: Self.goals.share,
                "of that with \(count) volunteers, ten times the capacity"),
            Figure("overloadElections", try await terms() - termsBefore, "", goal: .atMost(0), "elections meanwhile"),
            Figure(
                "overloadPunished", Double(registered) - active, "", goal: .atMost(0),
                "throttled or quarantined clients"),
            Figure(
                "overloadShowWorst", crowded.slowestShow, "s", goal: Self.goals.showSeconds,
                "dataset show meanwhile, worst"),
            Figure(
                "overloadMemory", Double(peak) / 1_048_576, "MiB", goal: Self.goals.memoryMiB,
                "peak memory of a node"),
        ]
    }

    @discardableResult
    private mutating func bestRate() async throws -> Double {
        let rate = try await load(clients: Self.eagerClients, leases: 1, pause: .zero, for: Self.bestRateSeconds).rate
        run.note("\(Self.eagerClients) clients without a pause: \(Int(rate)) follows a second")
        return rate
    }

    private func terms() async throws -> Double {
        guard let view = try await cluster.view() else { throw LocalFailure("n1 does not describe the cluster") }
        return Double(view.shards.reduce(0) { $0 + $1.term })
    }

    @discardableResult
    private func command(_ words: String...) async throws -> FinishedCommand {
        try await FinishedCommand(words + ["--data", run.node(1).data], in: run)
    }

    private func addDataset(_ name: String, of owners: Range<Int>) async throws {
        let file = "\(run.folder)/\(name).csv"
        try (["handle"] + FollowLists.owners(owners)).joined(separator: "\n")
            .write(toFile: file, atomically: false, encoding: .utf8)
        try await command("dataset", "add", file, "--ask", "followings")
    }

    /// Each client calls from a network of its own, so the cluster keeps its default settings.
    private func register(_ number: Int, lists: FollowLists, pause: Duration) async throws -> FollowsClient {
        var endpoint = try cluster.endpoint(cluster.names[number % cluster.names.count])
        endpoint.source = "127.\(1 + number / 256).\(number % 256).1"
        let (id, secret) = (7000 + number, String(repeating: "s", count: 43))
        let body = """
            {"screenName":"bench_\(number)","secret":"\(secret)",\
            "capability":{"usersPerWindow":75000,"windowSeconds":300,"byID":true}}
            """
        let connection = try await OperatorConnection(endpoint, token: nil)
        defer { connection.abandon() }
        try await connection.call("PUT", "/v1/clients/\(id)", body: Array(body.utf8), expecting: [201])
        return FollowsClient(endpoint: endpoint, token: "\(id).\(secret)", lists: lists, pause: pause)
    }

    /// The clients all begin within a few seconds. Beside a crowd, the operator keeps looking at the dataset.
    private mutating func load(clients count: Int, leases: Int, pause: Duration, for seconds: Int) async throws
        -> (rate: Double, slowestShow: Double)
    {
        let lists = FollowLists()
        var clients: [FollowsClient] = []
        for _ in 0..<count {
            clients += repeatElement(try await register(registered, lists: lists, pause: pause), count: leases)
            registered += 1
        }

        let began = ContinuousClock.now
        let end = began + .seconds(seconds)
        return try await withThrowingDiscardingTaskGroup { group in
            for (place, client) in clients.enumerated() {
                group.addTask {
                    try await Task.sleep(for: .milliseconds(10 * place))
                    try await client.work { _ in .now < end }
                }
            }
            var slowest = 0.0
            while pause > .zero, .now + .seconds(10) < end {
                try await Task.sleep(for: .seconds(5))
                slowest = max(slowest, try await command("dataset", "show", "people").seconds)
            }
            try await Task.sleep(until: end)
            return (Double(lists.accepted.load(ordering: .relaxed)) / (.now - began).seconds, slowest)
        }
    }
}
