import Foundation
import LocalCluster
import NIOCore
import NIOHTTP1
import TestSupport
import Testing

extension RealNodes {
    /// `DMCHECK_MANY_SHARDS=full` adds a cluster with the most shards that there can be. It needs the optimised program.
    @Suite("Real nodes with many shards")
    struct ShardLimitTests {
        private static let isFull = ProcessInfo.processInfo.environment["DMCHECK_MANY_SHARDS"] == "full"
        /// It only ends what hangs. `Scripts/bench --scale` has the goal for the time.
        private static let limit = Duration.seconds(900)

        @Test("a node warns if its replicas alone exceed --memory", arguments: [(16, 0), (480, 1)])
        func memoryWarning(shards: Int, warnings: Int) async throws {
            try await TestCluster.run(nodes: 1, shards: shards, startLimit: Self.limit) { cluster in
                #expect(lines(with: "replicas alone need more than --memory", in: cluster).count == warnings)
            }
        }

        @Test(
            "1,024 shards form without a broken link, and outlast a kill, a fourth node and a restore",
            .enabled(if: isFull))
        func mostShards() async throws {
            try await TestCluster.run(nodes: 1, spare: 3, shards: 1024, startLimit: Self.limit) { cluster in
                try await grow(cluster, by: 2)
                #expect(lines(with: "link up", in: cluster).count == 6)
                #expect(lines(with: "link down", in: cluster) == [])

                try cluster.process("n3").kill()
                let api = try cluster.api("n2", patience: .seconds(120))
                let file = ["screenName,own"] + (0..<10_000).map { "user\($0),cell \($0)" }
                try await api.addDataset("people", file)
                let table = try await api.operate(.GET, "/v1/datasets/people/export").text
                let rows = table.split(whereSeparator: \.isNewline).dropFirst()
                #expect(rows.elementsEqual(file.dropFirst()) { $0.hasPrefix($1 + ",") })
                try await cluster.start("n3", within: Self.limit)

                try await grow(cluster, by: 1)
                try await cluster.checkReplicas(within: Self.limit)

                let backup = "\(cluster.folder)/backup"
                try await command(["backup", "--out", backup], in: cluster)
                NodeProcess.stop(cluster.processes)
                try await withRestoredBackup(backup, within: Self.limit) { restored in
                    let restoredTable = try await restored.operate(.GET, "/v1/datasets/people/export").text
                    #expect(restoredTable == table)
                }
            }
        }

        /// Adds nodes and waits until they have their shares. The founder must answer `node list` all the while.
        private func grow(_ cluster: TestCluster, by count: Int) async throws {
            let began = ContinuousClock.now
            let asking = Task {
                var slowest = Duration.zero
                repeat {
                    let time = try await ContinuousClock().measure { try await command(["node", "list"], in: cluster) }
                    slowest = max(slowest, time)
                    // The pause leaves the processors to the nodes.
                    try? await Task.sleep(for: .seconds(3))
                } while !Task.isCancelled
                return slowest
            }
            defer { asking.cancel() }

            try await cluster.add(count)
            try await cluster.waitUntilSettled(within: Self.limit)
            let time = ContinuousClock.now - began
            asking.cancel()
            print("\(cluster.names.count) nodes settled after \(time); node list took up to \(try await asking.value)")
        }

        private func command(_ words: [String], in cluster: TestCluster) async throws {
            let run = try await CommandRun.of(words + ["--data", cluster.process("n1").data], scratch: cluster.folder)
            try #require(run.status == 0, "\(words): \(run.errorOutput)")
        }

        private func lines(with text: String, in cluster: TestCluster) -> [String] {
            cluster.processes.flatMap { Files.lines($0.log) }.filter { $0.contains(text) }
        }
    }
}
