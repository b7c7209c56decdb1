import NIOHTTP1
import TestSupport
import Testing

/// A crawl that goes on while the nodes are replaced. It must read each list of a tree exactly once.
final class MixedCrawl {
    private static let accounts = 800
    private static let client = 3

    private let cluster: MixedCluster
    /// The owners of the lists that are reported.
    private var read: [String] = []

    init(in cluster: MixedCluster) async throws {
        self.cluster = cluster
        let node = cluster.node(1)
        let service: JSON = ["schema": "users", "maxDepth": 10, "bucketSize": 10]
        try await node.call(.PUT, "/v1/services/walk", service, status: [201])
        try await node.register(Self.client, capability: ["usersPerWindow": 100_000])
        try await node.call(.POST, "/v1/users", ["users": [["screenName": "walker0"]], "mark": ["service": "walk"]])
    }

    /// Reads some lists. It does not wait until the accounts in them have reached their shards.
    func advance(at node: Int) async throws { try await readLists(until: read.count + 50, at: cluster.node(node)) }

    func finish(at number: Int) async throws {
        let node = cluster.node(number)
        try await readLists(until: Self.accounts, at: node)
        try #require(read.sorted() == (0..<Self.accounts).map { "walker\($0)" }.sorted())

        let counts = try await node.eventually("/v1/counts?service=walk") { $0["discovery"]["underWay"] == 0 }
        try #require(counts["done"].int == Self.accounts && counts["discovery"]["discovered"].int == Self.accounts - 1)
        // Every list names the root, so its shard has an event from each of them.
        try await node.eventually("/v1/users/walker0/relations?service=walk&direction=in&limit=1000") { page in
            page["items"].array.compactMap { $0["screenName"].string }.sorted() == read.dropFirst().sorted()
        }
    }

    private func readLists(until count: Int, at node: MixedCluster.Member) async throws {
        while read.count < count {
            let answer = try await node.call(
                .POST, "/v1/leases", ["service": "walk", "waitSeconds": 20], as: Self.client
            ) {
                !$0["leases"].array.isEmpty
            }
            for lease in answer.json["leases"].array {
                let results: [JSON] = try lease.names.map { ["screenName": .string($0), "related": try list(of: $0)] }
                try await node.call(
                    .POST, "/v1/leases/\(lease.id)/results", ["results": .array(results)], as: Self.client
                ) {
                    $0["state"] == "done"
                }
                read += lease.names
            }
        }
    }

    /// Up to eight children, and the root.
    private func list(of owner: String) throws -> JSON {
        let number = try #require(Int(owner.trimmingPrefix("walker")))
        let named = [0] + (8 * number + 1...8 * number + 8)
        return .array(
            named.filter { $0 != number && $0 < Self.accounts }.map { ["screenName": .string("walker\($0)")] })
    }
}
