import Foundation
import LocalCluster
import TestSupport
import Testing

extension RealNodes {
    @Suite("A cluster that shrinks by many nodes in one day")
    struct ManyRemovalsTests {
        @Test("the first ca.pem outlasts 16 removals, and the next one warns")
        func firstAuthority() async throws {
            try await TestCluster.run(nodes: 1, spare: 17, shards: 1) { cluster in
                let founder = try cluster.process("n1")
                let first = cluster.folder + "/first.pem"
                try FileManager.default.copyItem(atPath: founder.authority, toPath: first)
                let access = ["--url", founder.base, "--ca", first, "--token-file", founder.data + "/operator.token"]
                for count in [4, 4, 4, 5] { try await cluster.add(count) }

                for number in (2...18).reversed() {
                    let authority = Files.lines(founder.authority)
                    let run = try await CommandRun.of(
                        ["node", "remove", "n\(number)"] + access, scratch: cluster.folder)
                    try #require(run.status == 0, "n\(number): \(run.errorOutput)")
                    #expect(run.errorOutput.contains("before the last 16 removals") == (number == 2))
                    try await eventually(within: .seconds(90), "the authority is replaced") {
                        Files.lines(founder.authority) != authority
                    }
                }
            }
        }
    }
}
