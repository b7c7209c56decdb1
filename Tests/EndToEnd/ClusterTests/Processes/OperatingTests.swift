import Foundation
import LocalCluster
import NIOHTTP1
import TestSupport
import Testing

extension RealNodes {
    @Suite("What an operator sees of real nodes")
    struct OperatingTests {
        private func run(_ command: String, on cluster: TestCluster) async throws -> CommandRun {
            let run = try await CommandRun.of(
                command.components(separatedBy: " ") + ["--data", try cluster.process("n1").data],
                scratch: cluster.folder)
            try #require(run.status == 0, "\(run.errorOutput)")
            return run
        }

        @Test("a drain warns, the status says what it costs, and undrain takes it back")
        func drain() async throws {
            try await TestCluster.run(nodes: 3, shards: 2) { cluster in
                #expect(try await run("node list", on: cluster).output.contains("survives the failure of 1 node"))
                let view = try await cluster.api("n1").operate(.GET, "/v1/cluster").json
                #expect(view["status"].string == "healthy")
                for member in view["members"].array { #expect((member["bytesOnDisk"].int ?? 0) > 0) }
                let unknown = try await cluster.api("n1").operate(.POST, "/v1/nodes/n9/drain").json
                #expect(unknown["detail"].string == "no node n9; the members are n1, n2 and n3")
                let drain = try await run("node drain n2 --wait", on: cluster)
                #expect(drain.errorOutput.contains("warning: without n2 the cluster survives no failure"))
                try await eventually("the drain is complete") { try await cluster.view().isSettled }
                #expect(try await run("node list", on: cluster).output.contains("or run dmcheck node undrain n2"))
                _ = try await run("node undrain n2 --wait", on: cluster)
                try await eventually("it survives a failure again") {
                    try await cluster.api("n1").call(.GET, "/metrics").text.contains("dmcheck_failures_survived 1")
                }
            }
        }

        @Test("the replicas of a large shard agree on a digest that they compute beside their work")
        func digest() async throws {
            try await TestCluster.run(nodes: 2, shards: 1) { cluster in
                let api = try cluster.api("n1")
                for part in 0..<4 {
                    let users = (0..<15_000).map { JSON.object(["screenName": .string("user\(part)_\($0)")]) }
                    #expect(
                        try await api.operate(.POST, "/v1/users", ["users": .array(users), "mark": [:]]).status == 200)
                }
                var seen: Set<String> = []
                for round in 1...2 {
                    let shards = try JSON(text: await run("shard list --digest --json", on: cluster).output)["shards"]
                    let digests = shards[0]["replicas"].array.compactMap { $0["digest"].string }
                    #expect(digests.count == 2 && Set(digests).count == 1 && digests[0].count == 64)
                    seen.formUnion(digests)
                    #expect(try await api.operate(.DELETE, "/v1/users/user0_\(round)").status == 204)
                }
                #expect(seen.count == 2)
            }
        }

        @Test("a job that is asked for twice under one id runs once, and keeps its total")
        func job() async throws {
            try await TestCluster.run(nodes: 1, shards: 2) { cluster in
                let api = try cluster.api("n1")
                var marked: [Int?] = []
                for (round, id) in ["0abc", "abc", "def"].enumerated() {
                    let users = (0..<30).map { JSON.object(["screenName": .string("user\(round)_\($0)")]) }
                    _ = try await api.operate(.POST, "/v1/users", ["users": .array(users)])
                    marked.append(
                        try await api.operate(.POST, "/v1/marks?job=\(id)", ["users": "unmarked"]).json["marked"].int)
                }
                #expect(marked == [30, 30, 60])
                let job = try await api.operate(.GET, "/v1/jobs/abc").json
                #expect(job["state"].string == "done" && job["percent"].int == 100 && job["queued"].int == 30)
                #expect(try await api.operate(.GET, "/v1/jobs/123").status == 404)
                #expect(try await api.operate(.POST, "/v1/marks?job=xyz", ["users": "unmarked"]).status == 422)
            }
        }

        @Test("a user is shown while another shard is down, with what is missing")
        func partial() async throws {
            try await TestCluster.run(nodes: 5, shards: 16) { cluster in
                let api = try cluster.api("n1")
                let names = (0..<40).map { "user\($0)" }
                let users = names.map { JSON.object(["screenName": .string($0)]) }
                _ = try await api.operate(
                    .POST, "/v1/users", ["users": .array(users), "mark": ["service": "followings"]])
                let shards = try await api.operate(.GET, "/v1/cluster").json["shards"].array
                let victims = try #require(shards.first)["replicas"].array.compactMap { $0["node"].string }
                    .filter { $0 != "n1" }.prefix(2)
                try await eventually("a rollout could go on") {
                    try await api.call(.GET, "/startupz?ready=true").status == 200
                }
                for name in victims { try cluster.process(name).kill() }
                var shown: (name: String, missing: [JSON])?
                try await eventually("a user of a living shard is shown") {
                    for name in names where shown == nil {
                        let answer = try await api.withoutRetries.operate(.GET, "/v1/users/\(name)?partial=true")
                        if answer.status == 200 { shown = (name, answer.json["missingShards"].array) }
                    }
                    return shown != nil
                }
                let user = try #require(shown)
                #expect(user.missing.contains("1"))
                let refusal = try await api.withoutRetries.operate(.GET, "/v1/users/\(user.name)")
                #expect(refusal.status == 503)
                #expect(refusal.text.contains(/(Shard \d+|The registry) has no leader/), "\(refusal.text)")
                // The placement is random, so the two nodes may take half of the shards with them.
                let lost = shards.count { Set(victims).isSubset(of: $0["target"].array.compactMap(\.string)) }
                let probes = [
                    "/readyz": 503, "/startupz?ready=true": 503, "/readyz?partial=true": lost < 8 ? 200 : 503,
                ]
                for (path, status) in probes {
                    try await eventually("\(path) answers \(status)") {
                        try await api.call(.GET, path).status == status
                    }
                }
                let command = try await run("users show \(user.name)", on: cluster)
                #expect(command.output.contains("followings") && command.errorOutput.contains("no answer from shard"))
                let record = try await api.operate(.GET, "/v1/users/\(user.name)?partial=true").json
                #expect(!user.missing.contains(record["shard"]), "the user's own shard has answered")
                let shard: String = try #require(record["shard"].string)
                #expect(command.output.contains("  \(shard), on n"))
                #expect(try await api.call(.GET, "/dashboard/users/\(user.name)").text.contains("#shard-\(shard)"))
            }
        }
    }
}
