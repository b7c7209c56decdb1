import Foundation
import LocalCluster
import TestSupport
import Testing

extension RealNodes {
    @Suite("Three nodes with one configuration")
    struct FoundingTogetherTests {
        private let folder = FileManager.default.temporaryDirectory.path + "/dmcheck-\(UUID().uuidString)"

        private func run(_ line: String, at nodes: [NodeProcess] = []) async throws -> CommandRun {
            let access = [
                "DMCHECK_URL": nodes.map(\.base).joined(separator: ","), "DMCHECK_CA": "\(folder)/ca.pem",
                "DMCHECK_TOKEN_FILE": "\(folder)/token",
            ]
            return try await CommandRun.of(line.components(separatedBy: " "), scratch: folder, environment: access)
        }

        private func log(of node: NodeProcess, has words: String) async throws {
            try await eventually("\(node.name) says: \(words)") {
                Files.lines(node.log).contains { $0.contains(words) }
            }
        }

        /// The ids of the members by their names, once the cluster is balanced.
        private func members(_ nodes: [NodeProcess]) async throws -> [String: String] {
            var found: [String: String] = [:]
            try await eventually(within: .seconds(120), "the cluster is balanced") {
                guard let view = try? await JSON(text: run("node list --json", at: nodes).output) else { return false }
                found = view["members"].array.reduce(into: [:]) { $0[$1["name"].string ?? ""] = $1["id"].string }
                return view["balanced"] == true && view["underReplicated"] == 0 && found.count == nodes.count
            }
            return found
        }

        @Test("they found one cluster, a wiped node returns, and a removed one ends and returns only with a token")
        func life() async throws {
            try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
            let base = try Ports.freeBase(for: 3)
            let nodes = (1...3).map { NodeProcess($0, in: folder, basePort: base) }
            defer {
                NodeProcess.stop(nodes, with: SIGKILL)
                try? FileManager.default.removeItem(atPath: folder)
            }
            let join = "--join \(nodes.map(\.peer).joined(separator: ",")) --cluster-secret-file \(folder)/"
            func launch(_ node: NodeProcess, secret: String = "secret") throws {
                let options = "--shards 2 --expect 3 --operator-token-file \(folder)/token \(join)\(secret)"
                try node.launch(options.components(separatedBy: " ") + ["--join-token-file", "\(folder)/join"])
            }
            let create = "cluster-secret create --out \(folder)/"
            #expect(try await run("\(create)secret --operator-token-out \(folder)/token").status == 0)
            #expect(try await run("\(create)secret").errorOutput.contains("exists"))
            #expect(try await run("\(create)wrong").status == 0)

            let alone = try await run("start --data \(folder)/alone --cluster-secret-file \(folder)/secret")
            #expect(alone.status == 2 && alone.errorOutput.contains("second cluster"))

            try launch(nodes[2], secret: "wrong")
            for node in nodes.prefix(2) { try launch(node) }
            try await log(of: nodes[0], has: "\(nodes[2].peer) does not have this cluster secret")
            #expect(!nodes.contains { Files.exists($0.authority) })
            #expect(await nodes[2].terminate() == 0)
            try launch(nodes[2])
            try await eventually("a member gives its authority") {
                try await run("cluster-secret authority --out \(folder)/ca.pem \(join)secret").status == 0
            }
            #expect(try await run("cluster-secret authority \(join)wrong").output.isEmpty)
            let before = try await members(nodes)
            #expect(try await run("users add --user ann --mark", at: nodes).status == 0)
            let link = try await run("invite create", at: nodes).output.trimmingCharacters(in: .newlines)

            // The first node is the one that founds. A join token cannot admit it, because its name is taken.
            #expect(try await run("join-token create --out \(folder)/join", at: nodes).status == 0)
            nodes[0].kill()
            try nodes[0].wipe()
            try launch(nodes[0])
            try await eventually(within: .seconds(60), "it has joined") { Files.exists(nodes[0].authority) }
            let after = try await members(nodes)
            #expect(after["n1"] != before["n1"] && after["n2"] == before["n2"] && after["n3"] == before["n3"])
            try await log(of: nodes[1], has: "older copies of ca.pem stop working at")
            let status = try await run("node list", at: [nodes[1]]).output
            #expect(status.contains("older copies of ca.pem stop working at"))

            let removal = try await run("node remove n3 --wait --timeout 2m", at: [nodes[2]])
            #expect(removal.status == 0, "\(removal.errorOutput)")
            #expect(await nodes[2].child?.ended(within: 30) == 0)
            #expect(nodes[2].logTail.contains("this node was removed"))
            try nodes[2].wipe()
            try launch(nodes[2])
            #expect(await nodes[2].child?.ended(within: 30) == 1)
            #expect(nodes[2].logTail.contains("returns only with a join token"))
            try FileManager.default.removeItem(atPath: "\(folder)/join")
            #expect(try await run("join-token create --out \(folder)/join", at: nodes).status == 0)
            try launch(nodes[2])
            #expect(try await members(nodes)["n3"] != before["n3"])

            let volunteer = try CommandRun.Started(
                ["work", link, "--checker", "builtin:demo"], scratch: folder,
                environment: ["XDG_STATE_HOME": folder, "no_proxy": "*"])
            defer { volunteer.signal(SIGKILL) }
            try await eventually(within: .seconds(60), "a link from before both removals works") {
                try await run("users list --state done", at: nodes).output.contains("ann")
            }

            for _ in 0..<3 { #expect(try await run("backup --out \(folder)/backups --keep 2", at: nodes).status == 0) }
            #expect(try FileManager.default.contentsOfDirectory(atPath: "\(folder)/backups").count == 2)
            let metrics = try await CommandRun.script(
                "curl -s --noproxy '*' --cacert \(folder)/ca.pem \(nodes[0].base)/metrics", scratch: folder)
            let time = metrics.output.firstMatch(of: /\ndmcheck_last_backup_timestamp_seconds (\S+)/)
                .flatMap { Double($0.1) }
            #expect(abs(try #require(time) - Date().timeIntervalSince1970) < 600)
            let end = metrics.output.firstMatch(of: /\ndmcheck_former_authority_expiry_timestamp_seconds (\S+)/)
                .flatMap { Double($0.1) }
            #expect(abs(try #require(end) - 86_400 - Date().timeIntervalSince1970) < 600)
        }
    }
}
