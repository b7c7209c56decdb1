import ClusterSimulation
import Coding
import Coordinator
import ShardMessages
import Testing
import Values

@Suite("The leader decides the share of spot checks")
struct SpotCheckShareTests {
    @Test("its entries carry the shares of the shard's last summary")
    func N14_sharesInEntries() throws {
        let test = try TestNode()
        let shard = Array(test.shards.prefix(1))
        for shares in [[SpotCheckShare(service: .dmcheck, share: 10_000)], []] {
            test.script.spotCheckShares = shares
            test.node.cluster.onApply = { _, _, _, _ in }
            try test.announce(shard)

            var carried: [[SpotCheckShare]] = []
            test.node.cluster.onApply = { _, _, entry, _ in
                guard let envelope = entry.command.flatMap({ try? CommandEnvelope(encoded: $0) }),
                    case .deleteUser = envelope.command
                else { return }
                carried.append(envelope.spotCheckShares)
            }
            try test.announce(shard)
            #expect(carried == [shares])
        }
    }
}
