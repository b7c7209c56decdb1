import Coding
import Consensus
import HashRing
import SeededRandom
import Wire

/// Times the steps of the cluster's protocols in memory: coding an append, sealing a datagram, and computing the ring.
struct ProtocolsRun {
    func measure() throws -> [Figure] {
        try appends() + sealing() + [ring(zones: 1), ring(zones: 3)]
    }

    /// An append is encoded and decoded once for each follower and proposal.
    private func appends() throws -> [Figure] {
        let entry = Entry(index: LogIndex(42), term: Term(3), payload: .command([UInt8](repeating: 7, count: 1024)))
        let append = Message.Append(
            previous: LogMark(index: LogIndex(41), term: Term(3)), entries: [entry], commit: LogIndex(40))
        let message = Message(from: ReplicaID(1), to: ReplicaID(2), term: Term(3), body: .append(append))
        let bytes = message.encoded()

        let encoding = microseconds(rounds: 20_000) { message.encoded() }
        let decoding = try microseconds(rounds: 20_000) { try Message(encoded: bytes) }
        return [
            Figure("appendEncoding", encoding, "µs", goal: .atMost(10), "encoding an append with an entry of 1 KiB"),
            Figure("appendDecoding", decoding, "µs", goal: .atMost(10), "decoding it"),
        ]
    }

    /// A member sends and receives about two datagrams a second. A forger sends as many as the network carries, and each
    /// of those costs a key derivation.
    private func sealing() throws -> [Figure] {
        let keyring = try Keyring([GossipKey(number: 1, secret: Array(0..<32))], primary: 1)
        func seal(of member: UInt128) -> DatagramSeal {
            DatagramSeal(cluster: 1, sender: member, boot: 1, keyring: keyring, salt: 0)
        }
        var (sender, receiver, forger) = (seal(of: 1), seal(of: 2), seal(of: 3))
        let plain = [UInt8](repeating: 0, count: 53)
        var forged = try forger.seal(plain)
        forged[DatagramSeal.headerByteCount] ^= 1

        let sealing = try microseconds(rounds: 2_000) { try sender.seal(plain) }
        let both = try microseconds(rounds: 2_000) { try receiver.open(sender.seal(plain)) }
        let refusing = microseconds(rounds: 2_000) { try? receiver.open(forged) }
        return [
            Figure("datagramSealing", sealing, "µs", goal: .atMost(100), "sealing a datagram of 53 bytes"),
            Figure("datagramRoundTrip", both, "µs", goal: .atMost(200), "sealing and opening it"),
            Figure("datagramRefusal", refusing, "µs", goal: .atMost(400), "refusing a forged one"),
        ]
    }

    private func ring(zones: Int) throws -> Figure {
        var source = SplitMix64(seed: 100)
        let members = (0..<100).map { index in
            let id = NodeID(rawValue: UInt128(source.next()) << 64 | UInt128(source.next()))
            return HashRing.Member(id: id, zone: "\(index % zones)")
        }

        let baseline = microseconds(rounds: 10) { rendezvous(members: members.count, shards: 1024, scores: &source) }
        let ring = try microseconds(rounds: 10) { try HashRing(members: members, shardCount: 1024) }
        return Figure(
            zones == 1 ? "ringToRendezvous" : "zonedRingToRendezvous", ring / baseline, "times", goal: .atMost(2.5),
            "a ring of 100 nodes \(zones == 1 ? "without" : "with") zones and 1024 shards, against rendezvous hashing")
    }

    /// For each shard, the three highest scores of the members.
    private func rendezvous(members: Int, shards: Int, scores: inout SplitMix64) -> [(UInt64, UInt64, UInt64)] {
        (0..<shards).map { _ in
            var best: (UInt64, UInt64, UInt64) = (0, 0, 0)
            for _ in 0..<members {
                let score = scores.next()
                if score > best.0 {
                    best = (score, best.0, best.1)
                } else if score > best.1 {
                    best = (best.0, score, best.1)
                } else if score > best.2 {
                    best.2 = score
                }
            }
            return best
        }
    }

    /// The time of one round. It takes the fastest of ten runs, because other load only adds time.
    private func microseconds<Value>(rounds: Int, _ work: () throws -> Value) rethrows -> Double {
        var least = Double.infinity
        for _ in 0..<10 {
            let time = try ContinuousClock().measure { for _ in 0..<rounds { keep(try work()) } }
            least = min(least, time / .microseconds(rounds))
        }
        return least
    }

    /// Keeps the optimiser from removing the work that gives a value.
    @inline(never) @_optimize(none)
    private func keep(_: some Any) {}
}
