import Foundation
import LocalCluster
import NIOCore
import Synchronization

/// Moves one large shard in an idle cluster and in a busy one: to a node that joins, and to replace a dead one.
struct MoveRun {
    private struct Move {
        let seconds: Double
        /// The bytes that the new replica's node received, against the shard's size.
        let copies: Double
    }

    private static let reportsPerSecond = 50
    private static let usersPerReport = 20

    private var cluster: ClusterRun
    private let megabytes: Int
    private var shardBytes = 0
    private var token = ""
    private var lastNode = 1
    private var run: Run { cluster.run }

    init(run: Run, megabytes: Int) {
        cluster = ClusterRun(run: run)
        self.megabytes = megabytes
    }

    mutating func measure() async throws -> [Figure] {
        defer { for node in cluster.nodes.values { node.kill() } }
        try await fill()
        var figures = [Figure("shardSize", Double(shardBytes) / 1e6, "MB", "the shard's file")]
        for (name, what) in [("join", "a node joins"), ("replace", "a dead node is replaced")] {
            let idle = try await name == "join" ? join(isBusy: false) : replace(isBusy: false)
            let busy = try await name == "join" ? join(isBusy: true) : replace(isBusy: true)
            figures += [
                Figure("\(name)Idle", idle.move.seconds, "s", "\(what), until the cluster is balanced"),
                Figure("\(name)Busy", busy.move.seconds, "s", "the same under load"),
                Figure(
                    "\(name)Reports", busy.rate, "a second", goal: .atLeast(45), "the reports acknowledged meanwhile"),
                Figure(
                    "\(name)Ratio", busy.move.seconds / idle.move.seconds, "times", goal: .atMost(3),
                    "busy against idle"),
                Figure(
                    "\(name)Copies", busy.move.copies, "times", goal: .atMost(1.2), "bytes received against the shard"),
            ]
        }
        return figures
    }

    private mutating func fill() async throws {
        run.note("filling one shard with \(megabytes) MB")
        let node = run.node(1)
        cluster.nodes["n1"] = node
        try await run.start(node, ["--shards", "1"])
        let operating = try await cluster.connection()
        token = try await run.enrol(node, operating)[0].token
        try await operating.call(
            "PUT", "/v1/services/dmcheck", body: Array(#"{"bucketSize":\#(Self.usersPerReport)}"#.utf8))
        try await operating.call(
            "POST", "/v1/users?service=dmcheck", type: "text/csv", body: Names(count: run.users).csv())
        for batch in Ballast.batches(megabytes: megabytes - node.diskBytes().shards / 1_000_000) {
            try await operating.call(
                "POST", "/v1/users", type: "text/csv",
                body: Array((["screenName"] + batch).joined(separator: "\n").utf8))
        }
        try await run.settle(node, operating)
        await operating.close()
        shardBytes = node.diskBytes().shards
    }

    private mutating func addNode() async throws {
        lastNode += 1
        try await cluster.join("n\(lastNode)")
    }

    private mutating func join(isBusy: Bool) async throws -> (move: Move, rate: Double) {
        run.note("a node joins, \(isBusy ? "busy" : "idle")")
        return try await timed(isBusy: isBusy, receiver: "n\(lastNode + 1)") { try await $0.addNode() }
    }

    /// Adds a fourth node, and replaces one of the shard's followers by the node that has no replica.
    private mutating func replace(isBusy: Bool) async throws -> (move: Move, rate: Double) {
        run.note("adding a spare node")
        try await addNode()
        try await cluster.settled()
        guard let shard = try await cluster.view()?.shards.first, case let holders = shard.replicas.map(\.node),
            let victim = holders.first(where: { $0 != "n1" && $0 != shard.leader }),
            let spare = cluster.names.first(where: { !holders.contains($0) })
        else { throw LocalFailure("the shard has no follower to replace") }
        run.note("replacing \(victim) by \(spare), \(isBusy ? "busy" : "idle")")
        let dead = cluster.nodes.removeValue(forKey: victim)
        dead?.kill()
        try dead?.wipe()
        try await run.wait(seconds: Limits.readySeconds, for: "\(victim) to be dead") {
            try await cluster.view()?.member(victim)?.health == "dead"
        }
        return try await timed(isBusy: isBusy, receiver: spare) { moves in
            let operating = try await moves.cluster.connection()
            try await operating.call("DELETE", "/v1/nodes/\(victim)", expecting: [202])
            await operating.close()
        }
    }

    private mutating func timed(isBusy: Bool, receiver: String, _ begin: (inout MoveRun) async throws -> Void)
        async throws -> (move: Move, rate: Double)
    {
        let reports = Reports()
        let endpoint = try cluster.endpoint("n1")
        let volunteers = (0..<(isBusy ? 5 : 0)).map { [token] _ in
            Task { try await reports.send(to: endpoint, token: token, every: .seconds(5) / Self.reportsPerSecond) }
        }
        defer { for volunteer in volunteers { volunteer.cancel() } }
        // Lets the load begin, and the previous move's files be written.
        try await run.pause(.seconds(5))
        let received = cluster.nodes[receiver] == nil ? 0 : try await cluster.received(receiver)
        let (began, before) = (ContinuousClock.now, reports.count)
        try await begin(&self)
        try await cluster.settled()
        let seconds = (ContinuousClock.now - began).seconds
        let rate = Double(reports.count - before) / seconds
        let copies = try await (cluster.received(receiver) - received) / Double(shardBytes)
        guard copies > 0.9 else { throw LocalFailure("\(receiver) has received only \(plain(copies)) of the shard") }
        return (Move(seconds: seconds, copies: copies), rate)
    }
}

/// Volunteers on a schedule. One that falls behind catches up.
private final class Reports: Sendable {
    private struct Grant: Decodable {
        struct Lease: Decodable {
            let id: String
            let users: [[String: String]]
        }
        let leases: [Lease]
    }

    private let acknowledged = Atomic(0)

    var count: Int { acknowledged.load(ordering: .relaxed) }

    func send(to endpoint: Endpoint, token: String, every pause: Duration) async throws {
        let connection = try await OperatorConnection(endpoint, token: token)
        defer { connection.abandon() }
        var due = ContinuousClock.now
        while true {
            try await Task.sleep(until: due)
            // A change of leader may refuse a call. It shows in the rate.
            guard let answer = try? await connection.call("POST", "/v1/leases", body: Array("{}".utf8)),
                let lease = try JSONDecoder().decode(Grant.self, from: Data(answer.text.utf8)).leases.first
            else {
                try await Task.sleep(for: pause)
                continue
            }
            let results = lease.users.map { ["screenName": $0["screenName"], "verdict": "dm"] }
            let body = Array(try JSONEncoder().encode(["results": results]))
            if (try? await connection.call("POST", "/v1/leases/\(lease.id)/results", body: body)) != nil {
                acknowledged.add(1, ordering: .relaxed)
            }
            due += pause
        }
    }
}
