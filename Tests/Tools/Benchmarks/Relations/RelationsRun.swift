import Foundation
import LocalCluster
import NIOCore

/// Measures how one node stores, discovers and reads relations, against ``RowPerRelation``.
struct RelationsRun {
    private struct Page: Decodable {
        struct Relation: Decodable { let screenName: String }
        let items: [Relation]
        let nextCursor: String?
    }

    let run: Run
    private(set) var figures: [Figure] = []

    mutating func measure(quick: Bool) async throws {
        figures += try await LargeShardRun(run: run).measure()
        if quick { return }
        try await storing()
        // The discovery takes long, so these are shown at once.
        for figure in figures { run.note("\(figure.name): \(plain(figure.value)) \(figure.unit)") }
        try await discovery()
    }

    /// Long lists of users that are already known. Then the same lists again, with a tenth changed.
    private mutating func storing() async throws {
        let graph = SocialGraph(users: run.users / 10, degree: Limits.longList)
        let lists = graph.names.count / 10
        run.note("raw SQLite: \(lists) lists of about \(graph.degree) users, twice")
        let raw = try RowPerRelation(file: "\(run.folder)/storing.db", graph: graph, users: graph.names.count)
        let rawEmpty = try raw.database.checkpoint()
        let first = try raw.store(lists: lists, bucketSize: Limits.listsPerBucket)
        let second = try raw.store(lists: lists, round: 1, bucketSize: Limits.listsPerBucket)
        let (relations, withHistory) = (Double(first.opened), Double(first.opened + second.opened))
        let rawBytes = Double(try raw.database.checkpoint() - rawEmpty)

        try await NodeUnderLoad.with(run, service: "followings", settings: #"{"maxDepth":0}"#) { node in
            try await node.add(graph.names, markedFor: nil)
            try await node.add(graph.names[..<lists], markedFor: "followings")
            let empty = try await sizes(of: node).shards
            run.note("the node: the same lists")
            let sample = graph.followers(of: 0..<Limits.sampledUsers, amongFirst: lists)
            let before = node.process.figures()
            // The clock stops when everything is readable, even if volunteers are still asking for leases.
            let began = ContinuousClock.now + Duration(Limits.handshakes)
            async let reports = node.work(graph.checker(round: 0), until: lists)
            try await wait(for: sample, lists: lists, node)
            let seconds = (ContinuousClock.now - began).seconds
            _ = try await reports
            let stored = try await sizes(of: node).shards
            let processor = node.process.figures().processorSeconds - before.processorSeconds
            run.note("the node: the changed lists")
            try await node.recheck(graph.names[..<lists])
            try await node.work(graph.checker(round: 1), until: lists)
            let (rechecked, log) = try await sizes(of: node)
            figures += [
                Figure("rawRelations", relations / first.seconds, "relations/s", "raw SQLite, a row for each relation"),
                Figure("relations", relations / seconds, "relations/s", "the node, until readable from both ends"),
                Figure(
                    "relationsShare", 100 * first.seconds / seconds, "%", goal: .atLeast(60),
                    "the same, as a share of raw SQLite"),
                Figure(
                    "processorPerRelation", 1e6 * processor / relations, "us", "processor time of the node for each"),
                Figure(
                    "bytesPerRelation", Double(stored - empty) / relations, "bytes", goal: .atMost(40),
                    "in the shards' files for each relation, both directions"),
                Figure(
                    "bytesWithHistory", Double(rechecked - empty) / withHistory, "bytes", goal: .atMost(40),
                    "the same after a recheck that changes a tenth"),
                Figure("rawBytesWithHistory", rawBytes / withHistory, "bytes", "the same in raw SQLite"),
                Figure(
                    "logDisk", Double(log) / 1e6, "MB", goal: .atMost(8), "the compacted log and its write-ahead file"),
            ]
        }
    }

    /// Bytes on disk at rest. The log's files are counted apart: they do not grow with the relations.
    private func sizes(of node: NodeUnderLoad) async throws -> (shards: Int, log: Int) {
        try await node.settle()
        let (shards, log) = node.process.diskBytes()
        return (shards, log)
    }

    /// Waits until all lists are reported and some users show exactly the expected followers.
    private func wait(for expected: [String: Set<String>], lists: Int, _ node: NodeUnderLoad) async throws {
        try await node.operating { connection in
            try await run.wait(seconds: Limits.storingSeconds, for: "\(lists) lists") {
                try await run.counts(connection, service: "followings").done == lists
            }
            for (name, followers) in expected {
                try await run.wait(seconds: Limits.settleSeconds, for: "all followers of \(name)") {
                    try await names(at: Self.followers(of: name), connection) == followers
                }
            }
        }
    }

    /// The whole graph from one seed. Memory is compared between the two halves, because caches fill in the first.
    private mutating func discovery() async throws {
        let graph = SocialGraph(users: run.users, degree: Limits.shortList)
        run.note("raw SQLite: discovering \(run.users) users")
        let raw = try RowPerRelation(file: "\(run.folder)/discovery.db", graph: graph, users: 1)
        let walk = try raw.store(lists: 1, bucketSize: Limits.discoveryBucket)
        let rawPages = try raw.firstPages(of: graph.names[0])

        let settings = #"{"maxDepth":100,"dailyBudget":\#(10 * run.users),"bucketSize":\#(Limits.discoveryBucket)}"#
        try await NodeUnderLoad.with(run, number: 2, service: "followings", settings: settings) { node in
            try await node.add(graph.names[..<1], markedFor: "followings")
            var seconds = 0.0
            var peaks: [Double] = []
            for quarter in 1...4 {
                seconds += try await node.work(graph.checker(round: 0), until: run.users * quarter / 4).seconds
                peaks.append(Double(node.process.figures().peakResidentBytes) / 1e6)
                run.note("the node: \(25 * quarter) % discovered, at most \(plain(peaks[quarter - 1])) MB of memory")
            }
            let bytes = try await node.settle()
            let sample = graph.followers(of: 0..<Limits.sampledUsers, amongFirst: run.users)
            try await wait(for: sample, lists: run.users, node)
            figures += [
                Figure("discovery", seconds, "s", "discovery of \(run.users) users and \(walk.opened) relations"),
                Figure("rawDiscovery", walk.seconds, "s", "the same in raw SQLite"),
                Figure("discoveryDisk", Double(bytes) / 1e6, "MB", "on disk, with users and tasks"),
                Figure("rawDiscoveryDisk", Double(try raw.database.checkpoint()) / 1e6, "MB", "the same in raw SQLite"),
                Figure("discoveryMemory", peaks[3], "MB", "peak memory of the node"),
                Figure(
                    "discoveryMemoryGrowth", 100 * (peaks[3] / peaks[1] - 1), "%", goal: .atMost(10),
                    "growth of that peak in the second half"),
                Figure(
                    "rawFirstPage", rawPages.milliseconds(at: 0.5), "ms", "first page of followers, idle raw SQLite"),
            ]
            try await reading(node, graph, usersPerSecond: Double(run.users) / seconds / 2)
        }
    }

    /// Reads the followers of user 0 while reports arrive at half of the full rate. They are known in two ways: from
    /// the followings of each follower, and from one long list of the service `followers`.
    private mutating func reading(_ node: NodeUnderLoad, _ graph: SocialGraph, usersPerSecond: Double) async throws {
        let name = graph.names[0]
        let followers = stride(from: 1, to: run.users, by: 10).map { graph.names[$0] }
        run.note("reading \(followers.count) followers while reports arrive")
        try await report(followers, of: name, to: node)
        let users = min(run.users, Int(usersPerSecond) * Limits.readingSeconds)
        let sources = [
            ("firstPage", "from their lists", Self.followers(of: name)),
            ("firstPageOfList", "from one list", "/v1/users/\(name)/relations?service=followers"),
        ]
        for (round, (figure, meaning, path)) in zip(1..., sources) {
            guard try await node.operating({ try await names(at: path, $0) }) == Set(followers) else {
                throw LocalFailure("\(path) does not list the followers that were reported")
            }
            try await node.recheck(graph.names.suffix(users))
            try await node.settle()
            async let reports = node.work(graph.checker(round: round), users: users, usersPerSecond: usersPerSecond)
            let times = try await firstPages(at: path, node, seconds: Double(users) / usersPerSecond)
            guard try await reports.users > 0 else {
                throw LocalFailure("no reports arrived during the reads")
            }
            figures += [
                Figure(
                    "\(figure)P50", times.milliseconds(at: 0.5), "ms", goal: .atMost(20),
                    "first page of \(followers.count) followers \(meaning), p50"),
                Figure("\(figure)P95", times.milliseconds(at: 0.95), "ms", goal: .atMost(20), "the same, p95"),
                Figure("\(figure)P99", times.milliseconds(at: 0.99), "ms", "the same, p99"),
            ]
        }
    }

    private func firstPages(at path: String, _ node: NodeUnderLoad, seconds: Double) async throws -> Latencies {
        try await node.operating { connection in
            try await run.pause(Limits.handshakes)
            let end = NIODeadline.now() + .milliseconds(Int64(1000 * seconds))
            var latencies = Latencies()
            while case let sent = NIODeadline.now(), sent < end {
                try await connection.call("GET", path)
                latencies.record((NIODeadline.now() - sent).nanoseconds)
                try await run.pause(.milliseconds(20))
            }
            return latencies
        }
    }

    /// Reports one long list in parts.
    private func report(_ followers: [String], of name: String, to node: NodeUnderLoad) async throws {
        struct Grant: Decodable {
            struct Lease: Decodable { let id: String }
            let leases: [Lease]
        }
        try await node.call("PUT", "/v1/services/followers", #"{"maxDepth":0,"maxConnections":\#(followers.count)}"#)
        try await node.add([name], markedFor: "followers")
        let client = try await OperatorConnection(run.endpoint(of: node.process), token: node.volunteers[0].token)
        defer { client.abandon() }
        let answer = try await client.call(
            "POST", "/v1/leases", body: Array(#"{"service":"followers","waitSeconds":10}"#.utf8))
        guard let lease = try run.decode(Grant.self, answer).leases.first else {
            throw LocalFailure("no lease for the followers of \(name)")
        }
        for (part, first) in stride(from: 0, to: followers.count, by: Limits.namesPerCall).enumerated() {
            let related = followers[first...].prefix(Limits.namesPerCall).map { #"{"screenName":"\#($0)"}"# }
            let body = """
                {"results":[{"screenName":"\(name)","part":\(part),"complete":\(first + related.count == followers.count),\
                "related":[\(related.joined(separator: ","))]}]}
                """
            try await client.call("POST", "/v1/leases/\(lease.id)/results", body: Array(body.utf8))
        }
        try await node.settle()
    }

    private static func followers(of name: String) -> String {
        "/v1/users/\(name)/relations?service=followings&direction=in"
    }

    /// The names on all pages of a listing of relations.
    private func names(at path: String, _ connection: OperatorConnection) async throws -> Set<String> {
        var names: Set<String> = []
        var cursor = ""
        while true {
            let page = try run.decode(Page.self, await connection.call("GET", "\(path)&limit=1000\(cursor)"))
            names.formUnion(page.items.map(\.screenName))
            guard let next = page.nextCursor else { return names }
            cursor = "&cursor=\(next)"
        }
    }
}
