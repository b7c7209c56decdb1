import Foundation
import LocalCluster
import NIOHTTP1
import TestSupport
import Testing

extension RealNodes {
    @Suite("What a newcomer types first")
    struct FirstMinutesTests {
        @Test("versions, a misspelt service, and a volunteer without an address")
        func firstCommands() async throws {
            try await TestCluster.run(nodes: 2, shards: 1) { cluster in
                let (data, api) = (try cluster.process("n1").data, try cluster.api("n1"))
                let environment = [
                    "DMCHECK_DATA": data, "XDG_STATE_HOME": cluster.folder, "DMCHECK_BLUESKY_URL": "http://127.0.0.1:9",
                ]
                func output(_ words: String...) async throws -> String {
                    let run = try await CommandRun.of(words, scratch: cluster.folder, environment: environment)
                    #expect(run.status == 0, "\(run.errorOutput)")
                    return run.output.trimmingCharacters(in: .newlines)
                }
                let version = try await output("--version")
                #expect(version.prefixMatch(of: /\d+\.\d+\.\d+/) != nil)
                try await eventually("both nodes report their version") {
                    try await output("node", "list").split(separator: "\n").count { $0.hasSuffix(version) } == 2
                }
                #expect(try await api.operate(.GET, "/metrics").text.contains("build_info{version=\"\(version)\"} 1"))

                #expect(try await output("service", "set", "dmchek").hasPrefix("created the new service dmchek"))
                #expect(try await output("service", "set", "dmchek", "maxDepth=1").hasPrefix("name"))

                _ = try await output("users", "add", "--user", "ann", "--mark")
                let refused = try await CommandRun.of(
                    ["work", "--service", "dmcheck"], scratch: cluster.folder, environment: environment)
                #expect(refused.status == 1 && refused.errorOutput.contains("--checker bluesky cannot serve dmcheck"))
                let demo = try CommandRun.Started(
                    ["work", "--checker", "builtin:demo"], scratch: cluster.folder, environment: environment)
                do {
                    defer { demo.signal(SIGTERM) }
                    try await eventually(within: .seconds(60), "ann is checked") {
                        try await api.operate(.GET, "/v1/counts").json["done"] == 1
                    }
                }
                #expect(await demo.ended().status == 0)
                #expect(try await output("users", "show", " https://x.com/Ann ").contains("(demo)"))
                let clients = try await api.operate(.GET, "/v1/clients").json["items"].array
                try #require(!clients.isEmpty)
                for client in clients {
                    let shown: String = try await output("client", "show", client["id"].string ?? "")
                    #expect(!shown.contains("100 %"), "a client that was never compared has no agreement")
                }
                #expect(try await output("users", "recheck", "@Ann").contains("1 check for direct messages"))
            }
        }
    }
}
