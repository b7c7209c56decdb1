import AsyncHTTPClient
import Foundation
import LocalCluster
import NIOCore
import NIOHTTP1
import TestSupport
import Testing

extension RealNodes {
    @Suite("Backups of real nodes")
    struct BackupTests {
        private static let release = URL(filePath: #filePath).deletingLastPathComponent()
            .appending(path: "../../PreviousRelease").standardized

        @Test("a backup of three nodes restores datasets with their rows, cells, answers and counts")
        func datasets() async throws {
            try await TestCluster.run(nodes: 3, shards: 4) { cluster in
                let api = try cluster.api("n2")
                let rows = (0..<600).map { "\"Person, no. \($0)\",\($0 % 50 == 7 ? "no name" : "user\($0 % 400)")" }
                try await api.addDataset("people", ["Person,screenName", "Replaced,user1"])
                try await api.addDataset("people", ["Person,screenName"] + rows)
                try await api.addDataset("gone", ["screenName", "user2"])
                #expect(try await api.operate(.DELETE, "/v1/datasets/gone").status == 204)
                #expect(try await api.operate(.DELETE, "/v1/users/user3").status == 204)
                let volunteer = Volunteer(api, 1)
                try await volunteer.register()
                let lease = try await volunteer.take()
                #expect(try await volunteer.report(lease.id, of: lease.names, verdict: "dm").status == 200)

                let shown = try await api.operate(.GET, "/v1/datasets/people").json.without("waitingFor")
                #expect(["rows", "invalid", "done"].map { shown[$0].int } == [598, 12, lease.names.count])
                let table = try await api.operate(.GET, "/v1/datasets/people/export").text
                let own = rows.filter { !$0.hasSuffix(",user3") }
                let lines = table.split(whereSeparator: \.isNewline).dropFirst()
                #expect(lines.elementsEqual(own) { $0.hasPrefix($1 + ",") } && table.contains(",dm,"))
                let backup = "\(cluster.folder)/backup"
                let run = try await CommandRun.of(
                    ["backup", "--out", backup, "--data", try cluster.process("n1").data], scratch: cluster.folder)
                try #require(run.status == 0, "\(run.errorOutput)")

                try await restore(backup) { restored in
                    let listed = try await restored.operate(.GET, "/v1/datasets").json["items"].array
                    #expect(listed.map { $0.without("waitingFor") } == [shown])
                    #expect(try await restored.operate(.GET, "/v1/datasets/people/export").text == table)
                    // The restored counts follow new results.
                    let volunteer = Volunteer(restored, 1)
                    let next = try await volunteer.take()
                    #expect(try await volunteer.report(next.id, of: next.names).status == 200)
                    let counts = try await restored.operate(.GET, "/v1/datasets/people").json["byVerdict"]
                    #expect([counts["dm"].int, counts["non_dm"].int] == [lease.names.count, next.names.count])
                }
            }
        }

        @Test("a backup of the previous release opens whole, and a dataset shows the answers in it")
        func previousRelease() async throws {
            let answers = Files.lines(Self.release.appending(path: "answers.tsv").path).map {
                $0.split(separator: "\t")
            }
            try #require(!answers.isEmpty)
            try await restore(Self.release.appending(path: "backup").path) { api in
                try await eventually("the state version has risen") {
                    try await api.operate(.GET, "/v1/datasets").status == 200
                }
                for answer in answers {
                    let found = try await api.operate(.GET, String(answer[0])).json
                    #expect(try found.extends(JSON(text: String(answer[1]))), "\(answer[0]) gives \(found)")
                }
                try await api.addDataset("people", ["screenName", "ada", "blocked", "bob", "cy.example.org", "dee"])
                let rows = try await api.operate(.GET, "/v1/datasets/people/rows").json["items"].array
                let cells = rows.map { row in
                    ["screenName", "accountID", "verdict", "previousVerdict", "flags"].map { row[$0].string ?? "" }
                }
                // The release did not keep the id that a result brought.
                #expect(
                    cells == [
                        ["ada", "", "dm", "non_dm", ""], ["bob", "", "protected", "", ""],
                        ["cy.example.org", "", "dm", "", ""],
                        ["dee", "", "", "", "notChecked"],
                    ])
            }
        }

        /// Runs `body` against a new node that has the contents of the backup.
        private func restore(_ backup: String, _ body: (API) async throws -> Void) async throws {
            let folder = URL.temporaryDirectory.appending(path: "dmcheck-\(UUID())").path
            let node = NodeProcess(1, in: folder, basePort: try Ports.freeBase(for: 1))
            try FileManager.default.createDirectory(atPath: node.folder, withIntermediateDirectories: true)
            defer { try? FileManager.default.removeItem(atPath: folder) }
            let run = try await CommandRun.of(["restore", backup, "--data", node.data], scratch: folder)
            try #require(run.status == 0, "\(run.errorOutput)")
            try node.launch()
            defer { node.kill() }
            try await node.waitUntilFounded(within: .seconds(30))
            let http = HTTPClient(configuration: try HTTPClient.Configuration(authority: node.authority))
            defer { http.shutdown { _ in } }
            let api = API(http: http, base: node.base, operatorToken: try node.token())
            try await node.wait(until: "ready", within: .seconds(30)) {
                (try? await api.call(.GET, "/readyz"))?.status == 200
            }
            try await body(api)
        }
    }
}

extension API {
    /// Adds or replaces a dataset.
    fileprivate func addDataset(_ name: String, _ lines: [String]) async throws {
        let answer = try await raw(
            .PUT, "/v1/datasets/\(name)?replace=true", token: operatorToken,
            body: ByteBuffer(string: lines.joined(separator: "\n")), headers: [("content-type", "text/csv")])
        try #require([200, 201].contains(answer.status), "\(answer.text)")
    }
}

extension JSON {
    /// Whether it equals an older answer, apart from added fields.
    fileprivate func extends(_ old: JSON) -> Bool {
        switch (self, old) {
        case (.object(let fields), .object(let old)): old.allSatisfy { fields[$0.key]?.extends($0.value) == true }
        case (.array(let items), .array(let old)): items.elementsEqual(old) { $0.extends($1) }
        default: self == old
        }
    }
}
