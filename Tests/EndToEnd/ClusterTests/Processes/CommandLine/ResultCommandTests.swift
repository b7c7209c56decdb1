import Foundation
import LocalCluster
import TestSupport
import Testing

extension RealNodes {
    @Suite("Lists, reverts and trust from the command line, on three nodes")
    struct ResultCommandTests {
        /// The operator talks to the second node, and volunteers to the third.
        private struct Shell {
            let cluster: TestCluster

            /// Repeats an operator's command until it succeeds, and returns its output.
            @discardableResult
            func operate(_ line: String) async throws -> String {
                let place = try ["--data", cluster.process("n1").data, "--url", cluster.process("n2").base]
                var output = ""
                try await eventually(within: .seconds(120), "\(line) succeeds") {
                    let run = try await CommandRun.of(
                        line.components(separatedBy: " ") + place, scratch: cluster.folder)
                    try #require(run.status != 2, "\(run.errorOutput)")
                    output = run.output
                    return run.status == 0
                }
                return output
            }

            func json(_ line: String) async throws -> JSON { try JSON(text: await operate(line + " --json")) }

            func wait(for line: String, until holds: (JSON) -> Bool) async throws {
                try await eventually(within: .seconds(120), line) { holds(try await json(line)) }
            }

            func write(_ text: String, to name: String) throws -> String {
                try text.write(toFile: "\(cluster.folder)/\(name)", atomically: true, encoding: .utf8)
                return "\(cluster.folder)/\(name)"
            }

            /// Runs volunteers until `done` users of the service are done. Returns their ids.
            @discardableResult
            func work(_ names: String..., checker: String, service: String, done: Int) async throws -> [String] {
                let options = try [
                    "--url", cluster.process("n3").base, "--ca", cluster.process("n1").data + "/certs/ca.pem",
                    "--checker", checker, "--service", service, "--speed", "1000",
                ]
                let profiles = names.map { "\(cluster.folder)/\($0).json" }
                let volunteers = try profiles.map {
                    try CommandRun.Started(
                        ["work", "--profile", $0] + options, scratch: cluster.folder, environment: ["no_proxy": "*"])
                }
                do {
                    defer { for volunteer in volunteers { volunteer.signal(SIGTERM) } }
                    try await wait(for: "counts --service \(service)") { $0["done"].int == done }
                }
                for volunteer in volunteers { #expect(await volunteer.ended().status == 0) }
                return try profiles.compactMap {
                    try JSON(text: String(contentsOfFile: $0, encoding: .utf8))["id"].string
                }
            }
        }

        @Test("volunteers report, and the operator reads and corrects the results")
        func results() async throws {
            try await TestCluster.run(nodes: 3, shards: 3) { cluster in
                let shell = Shell(cluster: cluster)
                try await checkLists(shell)
                try await checkDiscovery(shell)
                try await checkTrust(shell)
            }
        }

        /// A long list from a command is stored, shown, exported, traced, reverted and restored.
        private func checkLists(_ shell: Shell) async throws {
            try await shell.operate("service set fans --schema users maxConnections=5000 maxDepth=0")
            try await shell.operate("users add --user star --service fans")
            let related = (0..<1200).map { #"{"screenName":"fan\#($0)","name":"longer than a verdict's line in all"}"# }
                .joined(separator: ",")
            _ = try shell.write(#"{"screenName":"star","related":[\#(related)]}"#, to: "fans-5000")
            let checker = "exec:cat \(shell.cluster.folder)/$DMCHECK_SERVICE-$DMCHECK_MAX_CONNECTIONS"
            let ann = try #require(await shell.work("ann", checker: checker, service: "fans", done: 1).first)
            func openRelations() async throws -> Int {
                try await shell.json("users relations star")["items"].array.count { $0["validTo"].isNull }
            }
            #expect(try await openRelations() == 1200)
            #expect(try await shell.operate("users show star").contains("dmcheck users relations star"))
            #expect(try await shell.operate("users relations fan7 --direction in").contains("listed by  star"))
            try await shell.wait(for: "counts --service fans") { $0["discovery"]["leftOut"]["maxDepth"] == 1200 }
            #expect(try await shell.operate("counts --service fans").contains("maxDepth 1200"))

            try await shell.operate("users delete fan7 --block")
            try await eventually(within: .seconds(120), "fan7 is gone") { try await openRelations() == 1199 }
            let graph = try await shell.operate("export --service fans --what relations --format graphml")
            #expect(graph.components(separatedBy: "<edge ").count == 1 + 1199)
            #expect(try await shell.operate("users add --user fan7 --user fan8").contains("blocked"))

            #expect(try await shell.operate("users origin star --service fans").contains("client \(ann)"))
            #expect(try await shell.json("client revert \(ann) --from 1d --dry-run")["users"] == 1)
            #expect(try await shell.json("client revert \(ann)")["state"] == "done")
            #expect(try await shell.operate("client observations \(ann)").contains("reverted"))
            #expect(try await openRelations() == 0)
            try await shell.operate("client unrevert \(ann)")
            #expect(try await shell.operate("client reverts \(ann)").contains("undone"))
            #expect(try await openRelations() == 1199)
        }

        /// The demo checker follows its graph as far as maxDepth allows.
        private func checkDiscovery(_ shell: Shell) async throws {
            try await shell.operate("service set walk --schema users maxDepth=1 discoverFor=walk,dmcheck")
            try await shell.operate("users add --user demo_0 --service walk")
            let followings = 14
            try await shell.work("dan", checker: "builtin:demo", service: "walk", done: 1 + followings)
            #expect(
                try await shell.json("users relations demo_0 --direction out")["items"].array.count == followings)
            let shown = try await shell.operate("users show demo_1")
            #expect(shown.contains("at depth 1") && shown.contains("dmcheck, "))
        }

        /// Known answers are imported, and a client's reliability is shown with its evidence.
        private func checkTrust(_ shell: Shell) async throws {
            let service = try await shell.json(
                "service set open trust=sampled distinctNetworks=false spotCheckShare=0.5")
            #expect(service["spotCheckShare"].number == 0.5)
            let known = try shell.write("Name;Verdict\r\n@sure;DM\r\nno name;dm\r\nodd;maybe\r\n", to: "known.csv")
            let outcome = try await shell.json("users add \(known) --known verdict --service open")
            #expect(outcome["invalid"].array.map { $0["line"] } == [3, 4])
            try await shell.operate("users add --user one --user two --service open")
            let checker = #"exec:sed 's/}$/,"verdict":"dm"}/'"#
            let ids = try await shell.work("bob", "cat", checker: checker, service: "open", done: 2)
            try await shell.wait(for: "client show \(ids[0])") { $0["reliability"]["partners"][0]["agreed"] == 2 }
            #expect(try await shell.operate("client show \(ids[0])").contains("with \(ids[1])"))
            #expect(try await shell.operate("client list").contains("agreed)"))
            #expect(try await shell.json("client groups")["items"] == [])
        }
    }
}
