import Foundation
import LocalCluster
import NIOHTTP1
import TestSupport
import Testing

extension RealNodes {
    @Suite("Failures of three real nodes under load")
    struct LossTests {
        @Test("kill -9 of the leader of most shards: nothing acknowledged is lost, and clients only retry")
        func leaderKilled() async throws {
            try await TestCluster.run { cluster in
                try await ClusterLoad.run(on: cluster) { load in
                    let victim = try await cluster.view().busiest
                    try cluster.process(victim).kill()
                    try await load.goOn(20)
                    // `Scripts/bench --cluster` checks this pause against its goal on an idle machine.
                    print("leader killed: \(load.summary)")
                    try await cluster.start(victim)
                }
                try await cluster.checkReplicas()
            }
        }

        @Test(
            "while a leader is paused other nodes answer, and its return disturbs nothing"
        )
        func leaderPaused() async throws {
            try await TestCluster.run { cluster in
                try await ClusterLoad.run(on: cluster) { load in
                    let victim = try cluster.process(try await cluster.view().busiest)
                    victim.pause()
                    try await load.goOn(20)
                    print("leader paused: \(load.summary)")
                    load.writer.forgetGaps()
                    victim.resume()
                    try await load.goOn(20)
                    print("leader resumed: \(load.summary)")
                }
                try await cluster.checkReplicas()
            }
        }

        @Test("all nodes killed at once and restarted: no acknowledged write is lost")
        func allKilled() async throws {
            try await TestCluster.run { cluster in
                try await ClusterLoad.run(on: cluster) { load in
                    for process in cluster.processes { process.signal(SIGKILL) }
                    for process in cluster.processes {
                        await process.ended()
                        try process.launch()
                    }
                    try await load.goOn()
                    print("all killed: \(load.summary)")
                }
                try await cluster.checkReplicas()
            }
        }

        @Test("two of three killed: the remaining node answers stale reads with a bound on their age")
        func staleReads() async throws {
            try await TestCluster.run { cluster in
                let api = try cluster.api("n1")
                let users: [JSON] = (0..<40).map { ["screenName": .string("user\($0)")] }
                _ = try await api.operate(.POST, "/v1/users", ["users": .array(users)])
                // Wait until the node has caught up on all shards.
                try await eventually("n1 has the added users") {
                    try await api.operate(.GET, "/v1/counts?consistency=stale").json["unmarked"].int == users.count
                }
                let well = try await api.operate(.GET, "/v1/counts?consistency=stale")
                #expect(try bound(of: well) <= 5)
                for name in ["n2", "n3"] { try cluster.process(name).kill() }
                let killed = ContinuousClock.now
                try await eventually(within: .seconds(10), "n1 knows that it is alone") {
                    try await api.withoutRetries.operate(.GET, "/v1/counts").status == 503
                }
                for path in ["/v1/counts", "/v1/users", "/v1/users/user7", "/v1/clients", "/v1/services", "/v1/stats"] {
                    let alone = ContinuousClock.now - killed
                    let stale = try await api.withoutRetries.operate(.GET, "\(path)?consistency=stale")
                    #expect(stale.status == 200, "\(path): \(stale.text)")
                    #expect(try .seconds(bound(of: stale)) >= alone, "\(path)")
                    let exact = try await api.withoutRetries.operate(.GET, path)
                    #expect(exact.status == 503, "\(path): \(exact.text)")
                    #expect(exact.headers.first(name: Self.boundHeader) == nil)
                }
                let counts = try await api.operate(.GET, "/v1/counts?consistency=stale")
                #expect(counts.json["unmarked"].int == users.count)
                print(
                    "alone for \((ContinuousClock.now - killed).seconds) s: staleness \(try bound(of: counts)) s"
                )
            }
        }

        private static let boundHeader = "X-Dmcheck-Staleness-Seconds"

        private func bound(of answer: Answer) throws -> Int {
            try #require(answer.headers.first(name: Self.boundHeader).flatMap { Int($0) })
        }

        @Test("two of three paused: the remaining node grants nothing and refuses within a second")
        func minority() async throws {
            try await TestCluster.run { cluster in
                let api = try cluster.api("n1")
                let users: [JSON] = (0..<400).map { ["screenName": .string("user\($0)")] }
                _ = try await api.operate(.POST, "/v1/users", ["users": .array(users), "mark": ["service": "dmcheck"]])
                try await Volunteer(api, 1).register()
                let volunteer = Volunteer(api.withoutRetries, 1)
                for name in ["n2", "n3"] { try cluster.process(name).pause() }
                let stopped = ContinuousClock.now
                // Calls may wait until the node detects the loss. After that it refuses them at once.
                try await eventually(within: .seconds(10), "n1 knows that it is alone") {
                    try await volunteer.lease().status == 503
                }
                print("alone: known after \((ContinuousClock.now - stopped).seconds) s")
                var took: [Duration] = []
                for _ in 0..<5 {
                    let began = ContinuousClock.now
                    let answer = try await volunteer.lease(count: 3)
                    took.append(ContinuousClock.now - began)
                    #expect(answer.status == 503, "\(answer.text)")
                    #expect(answer.json["leases"].array.isEmpty)
                }
                // Use the median, because other load on the machine may delay single calls.
                print("alone: refused after \(took.map(\.seconds)) s")
                #expect(took.sorted()[2] < .seconds(1))
                for name in ["n2", "n3"] { try cluster.process(name).resume() }
                let back = ContinuousClock.now
                try await eventually("leases are granted again") {
                    try await volunteer.lease().json["granted"].int == 1
                }
                print("together again: granted after \((ContinuousClock.now - back).seconds) s")
                try await cluster.checkReplicas()
            }
        }
    }
}
