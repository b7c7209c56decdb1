import Foundation
import LocalCluster
import SeededRandom

/// Answers a dataset of 1,000 accounts with two million followers, with default settings, and compares its graph with the lists.
struct GraphRun {
    private struct Granted: Decodable {
        struct Lease: Decodable {
            struct User: Decodable { let screenName: String }

            let id: String
            let users: [User]
        }

        let leases: [Lease]
    }

    private struct Shown: Decodable {
        let waiting: Int
        let coverage: [String: Int]
    }

    private static let service = "followers-bluesky"
    private static let (accounts, follows, people, partSize) = (1000, 2_000_000, 1_000_000, 2000)

    let run: Run

    /// Log-normal, as recorded: two thirds have over 1,000 followers, and some have tens of thousands.
    private let sizes: [Int] = {
        var random = SplitMix64(seed: 1)
        let weights = (0..<accounts).map { _ in
            exp((0..<12).reduce(-6) { sum, _ in sum + Double.random(in: 0..<1, using: &random) })
        }
        return weights.map { min(50_000, Int($0 * Double(follows) / weights.reduce(0, +))) }
    }()

    init(run: Run) { self.run = run }

    /// The step has no divisor in common with the number of people, so nobody comes twice.
    private func followers(of owner: Int) -> [Int] {
        (0..<sizes[owner]).map { (owner * 7919 + $0 * 104_729) % Self.people }
    }

    func measure() async throws -> [Figure] {
        try await NodeUnderLoad.with(run, service: Self.service, settings: "{}") { node in
            let file = "handle\n" + (0..<Self.accounts).map { "owner-\($0).bsky.social\n" }.joined()
            _ = try await node.operating {
                try await $0.call(
                    "PUT", "/v1/datasets/people?ask=followers", type: "text/csv", body: Array(file.utf8),
                    expecting: [201])
            }
            run.note("reporting \(sizes.reduce(0, +)) follows")
            try await report(to: node)
            let access = [
                "--url", node.process.base, "--ca", node.process.authority, "--token-file",
                "\(node.process.data)/operator.token",
            ]
            let show = try await FinishedCommand(["dataset", "show", "people", "--json"] + access, in: run)
            let shown = try JSONDecoder().decode(Shown.self, from: show.output)
            guard shown.waiting == 0, shown.coverage["read"] == sizes.reduce(0, +), shown.coverage["skippedLists"] == 0
            else {
                throw LocalFailure("the dataset shows \(shown)")
            }
            let stored = Double(node.process.figures().peakResidentBytes) / 1_048_576
            run.note("the graph")
            let edges = "\(run.folder)/edges.csv"
            let graph = try await FinishedCommand(["dataset", "graph", "people", "-o", edges] + access, in: run)
            let peak = Double(node.process.figures().peakResidentBytes) / 1_048_576
            return [
                Figure("graphEdges", Double(try compare(edges)), "follows", "in the graph, and equal to the lists"),
                Figure("graphTime", graph.seconds, "s", "dataset graph"),
                Figure("storingMemory", stored, "MiB", goal: .atMost(256), "peak memory of the node while storing"),
                Figure("graphMemory", peak, "MiB", goal: .atMost(256), "the same with the graph"),
                Figure("showTime", show.seconds, "s", goal: .atMost(1), "dataset show"),
            ]
        }
    }

    private func report(to node: NodeUnderLoad) async throws {
        let volunteer = try await OperatorConnection(run.endpoint(of: node.process), token: node.volunteers[0].token)
        defer { volunteer.abandon() }
        let request = Array(#"{"service":"\#(Self.service)","waitSeconds":2}"#.utf8)
        while let lease = try run.decode(Granted.self, await volunteer.call("POST", "/v1/leases", body: request)).leases
            .first
        {
            for name in lease.users.map(\.screenName) {
                let list = followers(of: Int(name.dropFirst(6).prefix { $0 != "." }) ?? 0)
                for start in stride(from: 0, to: max(1, list.count), by: Self.partSize) {
                    let related = list[start...].prefix(Self.partSize).map {
                        #"{"screenName":"fan-\#($0).bsky.social","accountID":"did:plc:abcdefghijklmnopq\#(1_000_000 + $0)"}"#
                    }
                    let body = """
                        {"results":[{"screenName":"\(name)","part":\(start / Self.partSize),\
                        "complete":\(start + Self.partSize >= list.count),"related":[\(related.joined(separator: ","))]}]}
                        """
                    _ = try await volunteer.call("POST", "/v1/leases/\(lease.id)/results", body: Array(body.utf8))
                }
            }
        }
    }

    /// Returns the number of edges.
    private func compare(_ path: String) throws -> Int {
        let found: [Int] = try Data(contentsOf: URL(filePath: path)).split(separator: UInt8(ascii: "\n")).dropFirst()
            .map { line in
                let numbers = line.split { !(0x30...0x39).contains($0) }.map {
                    $0.reduce(0) { 10 * $0 + Int($1 - 0x30) }
                }
                return numbers.count == 2 ? numbers[1] * Self.people + numbers[0] : -1
            }
        let wanted = (0..<Self.accounts).flatMap { owner in followers(of: owner).map { owner * Self.people + $0 } }
        guard found.sorted() == wanted.sorted() else {
            throw LocalFailure("the graph has \(found.count) edges, and not the \(wanted.count) of the lists")
        }
        return found.count
    }
}
