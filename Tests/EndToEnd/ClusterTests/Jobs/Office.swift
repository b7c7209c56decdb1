import Coordinator
import Foundation
import NIOCore
import NIOHTTP1
import Node
import TestSupport
import Testing
import Values

/// An organiser and one volunteer at a node, with all settings at their defaults.
struct Office {
    static let services = [
        "dm": "dmcheck-bluesky", "followings": "followings-bluesky", "followers": "followers-bluesky",
    ]

    let node: TestNode
    let volunteer: Volunteer

    init(_ node: TestNode) async throws {
        self.node = node
        volunteer = node.volunteer(1)
        #expect([200, 201].contains(try await volunteer.register(["usersPerWindow": 100_000, "byID": true]).status))
    }

    var now: String { node.clock.now().wall.text }

    func pass(days: Int = 0, seconds: Int = 0) { node.clock.advance(by: .seconds(days * 86_400 + seconds)) }

    @discardableResult
    func call(_ method: HTTPMethod, _ path: String, _ body: JSON? = nil) async throws -> Answer {
        let answer = try await node.api.operate(method, "/v1/" + path, body)
        try #require((200..<300).contains(answer.status), "\(path): \(answer.text)")
        return answer
    }

    /// - Parameter target: the dataset's name, and the query.
    @discardableResult
    func add(_ target: String, _ lines: [String], header: String = "handle") async throws -> JSON {
        pass(seconds: 1)
        let file = ByteBuffer(string: ([header] + lines).joined(separator: "\n"))
        let answer = try await node.api.raw(.PUT, "/v1/datasets/\(target)", token: node.api.operatorToken, body: file)
        try #require([200, 201].contains(answer.status), "\(answer.text)")
        return answer.json
    }

    func show(_ name: String) async throws -> JSON { try await call(.GET, "datasets/\(name)").json }

    func lines(_ path: String) async throws -> [JSON] {
        try await call(.GET, path).text.split(separator: "\n").map { try JSON(text: String($0)) }
    }

    func table(_ name: String) async throws -> [JSON] { try await lines("datasets/\(name)/export?format=ndjson") }

    /// The edges by the ids of their ends, and the id of each node.
    func graph(_ name: String, _ query: String = "") async throws -> (edges: Set<[String]>, ids: [String: String]) {
        let text = try await call(.GET, "datasets/\(name)/graph\(query)").text
        let nodes = text.matches(of: /<node id="([^"]*)"><data key="a0">([^<]*)</).map { (String($0.1), String($0.2)) }
        let ids = Dictionary(nodes) { first, _ in first }
        let edges = text.matches(of: /<edge source="([^"]*)" target="([^"]*)"/).map {
            [$0.1, $0.2].map { ids[String($0)] ?? String($0) }
        }
        return (Set(edges), ids)
    }

    /// The tasks of a question that are not finished.
    func unfinished(_ question: String) async throws -> Int {
        let counts = try await node.counts(service: Self.services[question] ?? "")
        return ["pending", "bucketed", "leased"].reduce(0) { $0 + (counts[$1].int ?? 0) }
    }

    /// Reports until the cluster has had no work and has written nothing for some seconds, or for so many leases. Returns
    /// the number of look-ups.
    @discardableResult
    func work(in sky: inout Sky, leases limit: Int = .max) async throws -> Int {
        var (lookUps, leases, idleRounds) = (0, 0, 0)
        while idleRounds < 3 {
            let before = try await node.running.rest()
            pass(seconds: 2)
            idleRounds = try await node.running.rest() == before ? idleRounds + 1 : 0
            for (question, service) in Self.services.sorted(by: <) {
                // What the last reports have caused must not race with this request.
                _ = try await node.running.rest()
                var answer = try await volunteer.lease(count: 10, service: service)
                // A volunteer that has let many leases die is throttled.
                if let seconds = answer.json["retryAfterSeconds"].int, answer.status == 429 {
                    pass(seconds: seconds + 1)
                    answer = try await volunteer.lease(count: 10, service: service)
                }
                // The shards grant in parallel, so the order in the answer depends on their threads.
                for lease in answer.json["leases"].array.sorted(by: { ($0.names.min() ?? "") < ($1.names.min() ?? "") })
                {
                    guard leases < limit else { return lookUps }
                    node.clock.advance(by: .milliseconds(20))
                    sky.time = node.clock.now().wall.milliseconds
                    let rows = lease["users"].array.map {
                        sky.result(for: $0, question: question, limit: lease["maxConnections"].int)
                    }
                    let receipt = try await volunteer.report(lease.id, rows)
                    #expect(receipt.json["rejected"] == [], "\(receipt.text)")
                    (lookUps, leases, idleRounds) = (lookUps + rows.count, leases + 1, 0)
                }
            }
        }
        return lookUps
    }
}
