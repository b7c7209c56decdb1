import HTTPServer
import NIOHTTP1
import Routes
import TestConditions
import Testing

/// Invariant I11 over HTTP, against a whole node.
@Suite("Nothing that is answered 401 is written to the log", .needsRealNodes, .timeLimit(.minutes(2)))
struct UnknownCallerTests {
    /// Entries that the node writes by itself meanwhile: last accesses and events about ended leases.
    private static let ownEntries = 20

    private static func entries(_ node: FolderNode) async throws -> Int {
        let lines = try await node.call("GET", "/metrics").text.split(separator: "\n")
        let line = try #require(lines.first { $0.hasPrefix("dmcheck_log_entries_total") })
        return try #require(line.split(separator: " ").last.flatMap { Double($0) }.map { Int($0) })
    }

    @Test("every call of the interface, by a client that is unknown, one with a wrong secret, and a made-up operator")
    func everyRoute() async throws {
        let routes = try await TestServer.run { $0.routes }
        try await withScratchFolder { folder in
            try await FolderNode.run(in: folder) { node in
                let volunteer = FolderVolunteer(id: "7")
                try await volunteer.register(at: node)
                try await node.add(30, prefix: "user")
                let lease = try #require(try await volunteer.lease(1, at: node).first)
                let secret = String(repeating: "x", count: 43)
                let rows = (0..<1000).map { #"{"screenName":"n\#($0)","verdict":"dm"}"# }.joined(separator: ",")

                let before = try await Self.entries(node)
                var calls = 0
                for route in routes {
                    guard route.access.role != nil else { continue }
                    let target = route.path.text.split(separator: "/").map { part in
                        part == "{lease}" ? lease.id : part.hasPrefix("{") ? "7" : String(part)
                    }.joined(separator: "/")
                    let body = route.method == .GET || route.method == .DELETE ? nil : #"{"results":[\#(rows)]}"#
                    for token in ["8.\(secret)", "7.\(secret)", "op-root.\(secret)"] {
                        let answer = try await node.call(route.method.rawValue, "/" + target, token: token, body)
                        #expect(answer.status == 401, "\(route.method) \(target) \(token)")
                        calls += 1
                    }
                }
                for _ in 0..<100 {
                    let taken = try await node.call(
                        "PUT", "/v1/clients/7", #"{"screenName":"volunteer7","secret":"\#(secret)"}"#)
                    #expect(taken.status == 403)
                    calls += 1
                }
                let written = try await Self.entries(node) - before
                #expect(calls > 10 * Self.ownEntries && written < Self.ownEntries, "\(written) entries, \(calls) calls")
                try await volunteer.report(lease, at: node)
            }
        }
    }
}
