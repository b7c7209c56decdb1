import ClusterSimulation
import Coding
import Coordinator
import HashRing
import ShardMessages

/// Counts the new entries of all logs that only a client's call can cause.
final class ClientEntries {
    private struct Place: Hashable {
        let shard: ShardID
        let index: UInt64
    }

    private var seen: Set<Place> = []
    private(set) var count = 0
    private(set) var bytes = 0

    init(in three: ThreeNodes) throws {
        try three.cluster.run(for: .seconds(3))
        let begin = try three.node("n1").now.wall
        try three.cluster.run(for: .seconds(1))
        three.cluster.onApply = { shard, _, entry, batch in
            // Every replica applies it, and a node that starts again applies older ones once more.
            guard let bytes = entry.command, let envelope = try? CommandEnvelope(encoded: bytes),
                envelope.stamp > begin,
                self.seen.insert(Place(shard: shard, index: batch.summary.applied)).inserted
            else { return }
            switch envelope.command {
            case .register, .reserve, .beginUnregister, .fault, .report, .renew, .giveBack:
                self.count += 1
                self.bytes += bytes.count
            default: break
            }
        }
    }
}
