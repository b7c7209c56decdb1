import Foundation
import LocalCluster
import NIOHTTP1
import TestSupport
import Testing

extension RealNodes {
    @Suite("The commands explain what they see")
    struct ExplanationTests {
        @discardableResult
        private func run(_ command: String, on cluster: TestCluster) async throws -> CommandRun {
            let run = try await CommandRun.of(
                command.components(separatedBy: " ") + ["--data", try cluster.process("n1").data],
                scratch: cluster.folder)
            try #require(run.status == 0, "\(run.errorOutput)")
            return run
        }

        private func startVolunteer(_ options: String, on cluster: TestCluster) throws -> CommandRun.Started {
            let place = ["--data", try cluster.process("n1").data, "--profile", "\(cluster.folder)/ann.json"]
            return try CommandRun.Started(
                "work --checker builtin:demo \(options)".components(separatedBy: " ") + place, scratch: cluster.folder)
        }

        private func addUsers(_ count: Int, to cluster: TestCluster) async throws {
            let users: JSON = .array(names(count).map { ["screenName": .string($0)] })
            _ = try await cluster.api("n1").operate(
                .POST, "/v1/users", ["users": users, "mark": ["service": "dmcheck"]])
        }

        @Test("while users wait, work never says that it has nothing to do")
        func ownLimit() async throws {
            try await TestCluster.run(nodes: 1, shards: 16) { cluster in
                try await addUsers(2000, to: cluster)
                let volunteer = await (try startVolunteer("--speed 1000 --limit 900", on: cluster)).ended()
                #expect(volunteer.errorOutput.contains("900 users checked"))
                #expect(!volunteer.errorOutput.contains("nothing to do"), "\(volunteer.errorOutput)")
            }
        }

        @Test("the first stats has rates and the load of every node, also if the work has just stopped")
        func firstStatistics() async throws {
            try await TestCluster.run(nodes: 3, shards: 2) { cluster in
                try await addUsers(15_000, to: cluster)
                let volunteer = try startVolunteer("--speed 1000", on: cluster)
                do {
                    defer { volunteer.signal(SIGTERM) }
                    try await eventually("there are results, and every node has measured its load") {
                        let members = try await cluster.api("n1").operate(.GET, "/v1/cluster").json["members"].array
                        let done = try await cluster.api("n1").operate(.GET, "/v1/counts").json["done"].int ?? 0
                        return done > 0 && members.count { $0["load"]["rowsPerSecond"].number ?? 0 > 0 } == 3
                    }
                }
                #expect(await volunteer.ended().status == 0)

                let text = try await run("stats", on: cluster).output
                let rates = text.matches(of: /([\d.]+) a second/).compactMap { Double($0.1) }
                #expect(rates.count { $0 > 0 } == 2, "\(text)")
                #expect(text.matches(of: /\n(n\d) +\d/).map(\.1) == ["n1", "n2", "n3"], "\(text)")
                #expect(text.contains("the averages of n1 since it started"))
            }
        }

        @Test("client list begins with the quarantined, also after they unregister, and --json keeps the API's order")
        func clientList() async throws {
            try await TestCluster.run(nodes: 1, shards: 2) { cluster in
                let api = try cluster.api("n1")
                let all = (0..<6).map { Volunteer(api, $0) }
                for volunteer in all { _ = try await volunteer.register() }
                try await run("client quarantine \(all[4].id) --reason odd", on: cluster)
                for number in [4, 0] { _ = try await all[number].unregister() }
                func rows(_ options: String) async throws -> [String] {
                    try await run("client list\(options)", on: cluster).output.matches(of: /\n(\d{7})\s/).map {
                        String($0.1)
                    }
                }
                #expect(try await rows("") == [4, 1, 2, 3, 5, 0].map { all[$0].id })
                #expect(try await rows(" --state quarantined,throttled") == [all[4].id])
                let text = try await run("client list", on: cluster).output
                #expect(text.contains("6 clients: 1 quarantined, 0 throttled, 4 active, 2 unregistered"))
                for (options, query) in ["": "", " --state unregistered": "?state=unregistered"] {
                    let printed = try JSON(text: await run("client list --json\(options)", on: cluster).output)
                    #expect(try await api.operate(.GET, "/v1/clients\(query)").json["items"] == printed["items"])
                }
            }
        }
    }
}
