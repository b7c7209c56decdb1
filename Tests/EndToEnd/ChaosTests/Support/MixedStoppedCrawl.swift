import NIOHTTP1
import TestSupport
import Testing

/// A crawl that the old nodes have stopped, and that `service discover` continues after the upgrade.
///
/// One lease is held from before the stop until after the upgrade. A later seed's crawl runs while the nodes are replaced.
final class MixedStoppedCrawl {
    private static let service = "halted"
    private static let client = 30
    private static let deepest = 3
    /// The later seed's list names accounts that the first one leads to.
    private static let (firstSeed, laterSeed) = ("halted0", "halted43")

    private let cluster: MixedCluster
    /// The owners of the lists that are reported.
    private var read: [String] = []
    private var held: [JSON] = []

    init(in cluster: MixedCluster) async throws {
        self.cluster = cluster
        let node = cluster.node(1)
        let settings: JSON = [
            "schema": "users", "direction": "followings", "maxDepth": .number(Double(Self.deepest)), "bucketSize": 2,
            "leaseSeconds": 7200,
        ]
        try await node.call(.PUT, "/v1/services/\(Self.service)", settings, status: [201])
        try await node.register(Self.client, capability: ["usersPerWindow": 100_000])
        try await add(Self.firstSeed, at: node)
        while read.count < 10 { try await report(awaitedLeases(at: node), at: node) }
        held = try await awaitedLeases(at: node)

        try await node.call(.POST, "/v1/services/\(Self.service)/stop")
        try await node.eventually(Self.counts) {
            $0["discovery"]["underWay"] == 0 && $0["discovery"]["stopped"].int ?? 0 > 0
        }
        try await add(Self.laterSeed, at: node)
    }

    /// Reads a few lists. The stop must hold, so the later seed leads to each of them.
    func advance(at number: Int) async throws {
        let (node, before) = (cluster.node(number), read.count)
        for _ in 0..<2 { try await report(awaitedLeases(at: node), at: node) }
        try #require(Set(read.dropFirst(before)).subtracting(Self.depths(from: [Self.laterSeed]).keys) == [])
    }

    func finish(at number: Int) async throws {
        let node = cluster.node(number)
        try await advance(at: number)
        try await report(held, at: node)
        try await node.call(.POST, "/v1/services/\(Self.service)/discover", status: [204])
        let deadline = ContinuousClock.now + .seconds(120)
        while try await node.call(.GET, Self.counts).json["discovery"]["running"] == true {
            try #require(.now < deadline, "the crawl does not end")
            try await report(leases(at: node), at: node)
        }

        let seeds = [Self.firstSeed, Self.laterSeed]
        let owners = Self.depths(from: seeds).keys
        try #require(read.sorted() == owners.sorted())
        try await node.call(.GET, Self.counts) { $0["done"].int == owners.count && $0["discovery"]["stopped"] == 0 }
        let edges = owners.flatMap { owner in Self.follows(of: owner).map { "\(owner),\($0)" } }
        try #require(try await export("follows", at: node) == edges.sorted())
        let accounts = Self.depths(from: seeds, upTo: Self.deepest + 1).map { name, depth in
            "\(name),,\(depth),\(owners.contains(name) ? "read" : "notRead")"
        }
        try #require(try await export("accounts", at: node) == accounts.sorted())
    }

    private static var counts: String { "/v1/counts?service=\(service)" }

    private static func follows(of owner: String) -> [String] {
        let number = Int(owner.trimmingPrefix("halted")) ?? 0
        return (1...4).map { "halted\((7 * number + $0 * $0) % 293)" }.filter { $0 != owner }
    }

    private static func depths(from seeds: [String], upTo last: Int = deepest) -> [String: Int] {
        var depths = Dictionary(uniqueKeysWithValues: seeds.map { ($0, 0) })
        for depth in 1...last { depths.merge(depths.keys.flatMap(follows).map { ($0, depth) }, uniquingKeysWith: min) }
        return depths
    }

    private func add(_ seed: String, at node: MixedCluster.Member) async throws {
        let body: JSON = ["users": [["screenName": .string(seed)]], "mark": ["service": .string(Self.service)]]
        try await node.call(.POST, "/v1/users", body)
    }

    private func leases(at node: MixedCluster.Member, waitSeconds: JSON = 2) async throws -> [JSON] {
        let request: JSON = ["service": .string(Self.service), "waitSeconds": waitSeconds]
        return try await node.call(.POST, "/v1/leases", request, as: Self.client).json["leases"].array
    }

    private func awaitedLeases(at node: MixedCluster.Member) async throws -> [JSON] {
        let granted = try await leases(at: node, waitSeconds: 20)
        try #require(!granted.isEmpty)
        return granted
    }

    private func report(_ leases: [JSON], at node: MixedCluster.Member) async throws {
        for lease in leases {
            let results: [JSON] = lease.names.map { owner in
                let related: [JSON] = Self.follows(of: owner).map { ["screenName": .string($0)] }
                return ["screenName": .string(owner), "related": .array(related)]
            }
            try await node.call(.POST, "/v1/leases/\(lease.id)/results", ["results": .array(results)], as: Self.client)
            {
                $0["state"] == "done"
            }
            read += lease.names
        }
    }

    /// The sorted rows of a table, without its head.
    private func export(_ subject: String, at node: MixedCluster.Member) async throws -> [String] {
        let table = try await node.call(.GET, "/v1/export?service=\(Self.service)&what=\(subject)&format=csv").text
        return table.split(whereSeparator: \.isNewline).dropFirst().map(String.init).sorted()
    }
}
