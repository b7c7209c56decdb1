import Coding
import Consensus
import Coordinator
import HashRing
import SeededRandom

/// Hashes of what the nodes did in a run, and when.
///
/// Only virtual times, numbers and encoded bytes go into them, never the names of Swift types or fields. A change of the
/// code that keeps its behaviour therefore keeps the fingerprint of every seed.
package final class Fingerprint: CustomStringConvertible {
    /// When which node sent a frame or a datagram, wrote to its log, or answered a request.
    private var times = Hash()
    /// The bytes of the frames between nodes.
    private var frames = Hash()
    /// The log entries and registry images that were written.
    private var logs = Hash()
    /// The digests of all replicas at the end.
    private var digests = Hash()

    package init() {}

    package var description: String { "times \(times) frames \(frames) logs \(logs) digests \(digests)" }

    func follow(_ cluster: SimulatedCluster) {
        let others = cluster.onEffect
        cluster.onEffect = { [self] effect, node in
            others(effect, node)
            add(effect, of: node)
        }
    }

    func add(digest: [UInt8]) { digests.add(digest) }

    private func add(_ effect: Effect, of node: SimulatedNode) {
        switch effect {
        case .send(let peer, let messages):
            frames.add(peer.encoded())
            for message in messages { frames.add(message.encoded()) }
        case .persist(_, let write):
            logs.add(write.registry?.bytes ?? [])
            for entry in write.entries {
                logs.add(entry.index.rawValue)
                logs.add(entry.term.rawValue)
                if case .command(let bytes) = entry.payload { logs.add(bytes) }
            }
        case .datagram, .reply: break
        default: return
        }
        times.add(UInt64(node.number))
        times.add(UInt64(node.cluster.time.attoseconds / 1_000_000_000))
    }

    private struct Hash: CustomStringConvertible {
        private var value: UInt64 = 0

        var description: String { String(value, radix: 16) }

        mutating func add(_ bytes: [UInt8]) { add(fnv(bytes)) }

        mutating func add(_ number: UInt64) {
            var mixer = SplitMix64(seed: value ^ number)
            value = mixer.next()
        }
    }
}
