import API
import HTTPServer
import Pages
import Testing
import Values

/// A node that knows nothing but a report about its cluster.
struct MadeUpNode: PageSource {
    let cluster: Cluster
    let isOperator: Bool = true
    let isSignedIn: Bool = false
    let operatorName: String? = nil
    let isPlayground: Bool = false
    var nodeCount: Int { cluster.members.count }

    func clusterPage() async throws -> String {
        let setup = ConsoleSetup(bluesky: .bluesky, shortLinks: .blueskyLinks, hasOwnVolunteer: false)
        let page: WebPage = try #require(Dashboard.pages(setup).first { $0.path.text == "/dashboard/cluster" })
        let visit = Visit(
            parameters: [], query: try QueryValues([], for: []), now: Timestamp(milliseconds: 0), source: self)
        return String(decoding: try await page.render(visit).bytes, as: UTF8.self)
    }

    func get(_ target: String) async throws -> [UInt8] {
        guard target.hasPrefix("/v1/cluster") else { throw Self.unknown }
        return try JSONCoding.encode(cluster)
    }

    func totals(oldestLeases: Int) async throws -> WorkTotals {
        #expect(cluster.shards.allSatisfy { $0.leader != nil }, "a real node would wait for the missing leader")
        throw Self.unknown
    }

    func clients(pages: Int) async throws -> Page<Client> { throw Self.unknown }

    func observations(of user: String, in service: String) async throws -> [Detailed<ClientObservation>] { [] }

    private static var unknown: HTTPProblem { HTTPProblem(slug: .conflict, detail: "the node is made up") }
}

extension Cluster {
    /// A healthy cluster. Shard 1 is on n1, n2 and n3, shard 2 on n2, n3 and n4, and so on. The first of them leads.
    static func madeUp(nodes: Int, shards: Int) -> Cluster {
        var cluster: Cluster = Cluster()
        (cluster.healthy, cluster.balanced) = (true, true)
        cluster.members = (1...nodes).map { number in
            .with { ($0.name, $0.state, $0.health) = ("n\(number)", "active", "alive") }
        }
        cluster.shards = (0..<shards).map { index in
            var shard: Shard = Shard()
            shard.id = String(index + 1)
            shard.target = (0..<min(3, nodes)).map { (rank: Int) in "n\((index + rank) % nodes + 1)" }
            shard.leader = shard.target.first
            shard.replicas = shard.target.map { node in .with { ($0.node, $0.role) = (node, "voter") } }
            return shard
        }
        return cluster
    }
}
