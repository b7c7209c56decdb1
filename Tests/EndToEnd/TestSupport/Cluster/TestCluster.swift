import AsyncHTTPClient
import Foundation
import LocalCluster
import NIOCore
import NIOHTTP1
import Synchronization
import Testing

/// A cluster of real processes on loopback: n1 has founded it, the others have joined it with a token that it made.
package final class TestCluster: Sendable {
    package let folder: String
    let http: HTTPClient
    let operatorToken: String
    let basePort: Int
    /// How long a new node may take to serve.
    private let startLimit: Duration
    /// Every node that has been started here, member or not, by its number.
    let nodes: Mutex<[NodeProcess]>

    private init(
        folder: String, http: HTTPClient, operatorToken: String, basePort: Int, startLimit: Duration,
        founder: NodeProcess
    ) {
        self.folder = folder
        self.http = http
        self.operatorToken = operatorToken
        self.basePort = basePort
        self.startLimit = startLimit
        nodes = Mutex([founder])
    }

    /// Runs `body` with a settled cluster, and then cleans up.
    ///
    /// - Parameters:
    ///   - spare: how many nodes may be added to it later.
    ///   - startLimit: how long a new node may take to serve.
    package static func run(
        nodes: Int = 3, spare: Int = 0, shards: Int = 16, startLimit: Duration = .seconds(30),
        _ body: (TestCluster) async throws -> Void
    ) async throws {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("dmcheck-\(UUID().uuidString)").path
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let cluster = try await found(
            in: folder, basePort: try Ports.freeBase(for: nodes + spare), shards: shards, startLimit: startLimit)
        let outcome: Result<Void, any Error>
        do {
            try await cluster.add(nodes - 1)
            try await cluster.waitUntilSettled()
            try await body(cluster)
            outcome = .success(())
        } catch {
            print(cluster.processes.map { "\($0.name): \($0.logTail)" }.joined(separator: "\n"))
            outcome = .failure(error)
        }
        for process in cluster.processes { process.kill() }
        try await cluster.http.shutdown()
        try outcome.get()
    }

    private static func found(in folder: String, basePort: Int, shards: Int, startLimit: Duration) async throws
        -> TestCluster
    {
        let founder = NodeProcess(1, in: folder, basePort: basePort)
        try founder.launch(["--shards", String(shards)])
        do {
            try await founder.waitUntilFounded(within: startLimit)
            let settings = try HTTPClient.Configuration(authority: founder.authority)
            let cluster = TestCluster(
                folder: folder, http: HTTPClient(eventLoopGroupProvider: .singleton, configuration: settings),
                operatorToken: try founder.token(), basePort: basePort, startLimit: startLimit, founder: founder)
            try await cluster.waitUntilReady("n1", within: startLimit)
            return cluster
        } catch {
            founder.kill()
            throw error
        }
    }

    package var processes: [NodeProcess] { nodes.withLock { $0 } }
    package var names: [String] { processes.map(\.name) }

    package func process(_ name: String) throws -> NodeProcess {
        try #require(processes.first { $0.name == name }, "no node \(name)")
    }

    /// A client that calls only this node.
    package func api(_ name: String, patience: TimeAmount = .seconds(30)) throws -> API {
        API(http: http, base: try process(name).base, operatorToken: operatorToken, patience: patience)
    }

    /// Starts new nodes together and waits until they are ready. Shards may still be moving to them.
    @discardableResult
    package func add(_ count: Int = 1) async throws -> [String] {
        guard count > 0 else { return [] }
        let inviting = try await serving()
        let answer = try await api(inviting).operate(
            .POST, "/v1/join-tokens", ["uses": .number(Double(count)), "expiresInSeconds": 600])
        let token = try #require(answer.json["token"].string, "\(answer.text)")
        let options = try NodeProcess.joinOptions(
            peers: [process(inviting).peer], token: token, file: "\(folder)/join.token")
        let added = try nodes.withLock { nodes in
            // A removed node's name is not used again, because its identity stays refused.
            let last = nodes.compactMap { Int($0.name.dropFirst()) }.max() ?? 0
            let added = (last + 1...last + count).map { NodeProcess($0, in: folder, basePort: basePort) }
            nodes += added
            for node in added { try node.launch(options) }
            return added.map(\.name)
        }
        for name in added { try await waitUntilReady(name, within: startLimit) }
        return added
    }

    /// Removes a member, dead or alive, and returns when it has left.
    package func remove(_ name: String, within limit: Duration = .seconds(60)) async throws {
        let asked = try await serving(except: name)
        let answer = try await api(asked).operate(.DELETE, "/v1/nodes/\(name)")
        #expect(answer.status == 202, "\(answer.text)")
        try await eventually(within: limit, "\(name) has left") {
            try await answeredView(from: asked)?.names.contains(name) == false
        }
        try process(name).kill()
        nodes.withLock { $0.removeAll { $0.name == name } }
    }

    /// Starts a node that has been a member, and returns when it is ready.
    package func start(_ name: String, within limit: Duration = .seconds(30)) async throws {
        try process(name).launch()
        try await waitUntilReady(name, within: limit)
    }

    /// Waits for a node that serves. None does at the moment when a shard changes its leader.
    package func serving(except name: String? = nil) async throws -> String {
        var found: String?
        try await eventually("a node serves") {
            for candidate in names where candidate != name && found == nil {
                if try await isReady(candidate) { found = candidate }
            }
            return found != nil
        }
        return try #require(found)
    }

    /// The view of one node, by default of any that serves.
    ///
    /// - Parameter digest: whether to include the digest of every replica.
    package func view(from name: String? = nil, digest: Bool = false) async throws -> ClusterView {
        try #require(try await answeredView(from: name, digest: digest), "the request for /v1/cluster was refused")
    }

    /// `nil` if the node refuses the request.
    private func answeredView(from name: String? = nil, digest: Bool = false) async throws -> ClusterView? {
        let asked = if let name { name } else { try await serving() }
        let answer = try await api(asked).operate(.GET, "/v1/cluster\(digest ? "?digest=true" : "")")
        return answer.status == 200 ? try JSONDecoder().decode(ClusterView.self, from: Data(answer.text.utf8)) : nil
    }

    package func isReady(_ name: String) async throws -> Bool {
        // A node that hangs, or is down, is not ready.
        (try? await api(name, patience: .seconds(2)).call(.GET, "/readyz"))?.status == 200
    }

    package func waitUntilReady(_ name: String, within limit: Duration = .seconds(30)) async throws {
        try await process(name).wait(until: "ready", within: limit) { try await isReady(name) }
    }

    /// Waits until every node reports a settled cluster with all members alive.
    package func waitUntilSettled(within limit: Duration = .seconds(60)) async throws {
        for name in names {
            var last = "no answer"
            let isSettled = await poll(within: limit) {
                guard let view = try? await answeredView(from: name) else { return false }
                last = view.summary
                return view.isSettled(with: names) && view.isComplete
            }
            try #require(isSettled, "not settled within \(limit); \(name) says: \(last)")
        }
    }

    /// Checks that the replicas of every shard are identical (I8).
    package func checkReplicas(
        within limit: Duration = .seconds(30), sourceLocation: SourceLocation = #_sourceLocation
    ) async throws {
        try await waitUntilSettled(within: max(limit, .seconds(60)))
        // An entry that is applied during the request makes the indexes differ, and a change of leader leaves a shard
        // without digests. Then ask again.
        var shards: [ClusterView.Shard] = []
        try await eventually(within: limit, "the replicas of each shard show a digest at one index") {
            shards = try await answeredView(digest: true)?.shards ?? []
            let hasDigests = !shards.isEmpty && shards.flatMap(\.replicas).allSatisfy { $0.digest != nil }
            return hasDigests && shards.allSatisfy { Set($0.replicas.map(\.applied)).count == 1 }
        }
        for shard in shards {
            let digests = Set(shard.replicas.map(\.digest))
            #expect(digests.count == 1, "I8: \(shard)", sourceLocation: sourceLocation)
        }
    }
}
