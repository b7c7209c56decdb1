import HashRing
import SeededRandom

/// A seeded series of joins and leaves around a given cluster size.
struct RingScenario: Sendable, CustomStringConvertible {
    let shardCount: Int
    let nodes: Int
    /// The number of zones to choose from.
    let zones: Int
    /// The weights to choose from.
    let weights: [Int]
    let seed: UInt64

    init(shardCount: Int, nodes: Int, zones: Int = 1, weights: [Int] = [100], seed: UInt64 = 1) {
        self.shardCount = shardCount
        self.nodes = nodes
        self.zones = zones
        self.weights = weights
        self.seed = seed
    }

    var description: String {
        "\(shardCount) shards, \(nodes) nodes, \(zones) zones, weights \(weights), seed \(seed)"
    }

    /// The measurements of a run.
    struct Outcome: Sendable {
        var joins = Movement()
        var leaves = Movement()
        /// The largest ratios of load to fair share.
        var holdingRatio = 0.0
        var leadingRatio = 0.0
        /// Sums over all rings.
        var excesses = 0
        var zoneViolations = 0

        fileprivate mutating func note(_ load: RingLoad) {
            holdingRatio = max(holdingRatio, load.holdingRatio)
            leadingRatio = max(leadingRatio, load.leadingRatio)
            excesses += load.excesses
            zoneViolations += load.zoneViolations
        }
    }

    /// Runs `steps` joins and leaves. The size moves between an eighth above and an eighth below `nodes`.
    func run(steps: Int) throws(HashRingError) -> Outcome {
        var source = SplitMix64(seed: seed)
        var members = (0..<nodes).map { _ in newMember(&source) }
        var ring = try HashRing(members: members, shardCount: shardCount)
        var outcome = Outcome()
        outcome.note(RingLoad(of: ring))
        let spread = max(1, nodes / 8)
        var growing = true
        for _ in 0..<steps {
            let old = ring
            if growing {
                let newcomer = newMember(&source)
                members.append(newcomer)
                ring = try HashRing(members: members, shardCount: shardCount)
                outcome.joins.addJoin(of: newcomer.id, from: old, to: ring)
            } else {
                let leaver = members.remove(at: Int.random(in: members.indices, using: &source))
                ring = try HashRing(members: members, shardCount: shardCount)
                outcome.leaves.addLeave(of: leaver.id, from: old, to: ring)
            }
            outcome.note(RingLoad(of: ring))
            if members.count >= nodes + spread { growing = false }
            if members.count <= max(1, nodes - spread) { growing = true }
        }
        return outcome
    }

    private func newMember(_ source: inout SplitMix64) -> HashRing.Member {
        HashRing.Member(
            id: NodeID(rawValue: UInt128(source.next()) << 64 | UInt128(source.next())),
            weight: weights[Int.random(in: weights.indices, using: &source)],
            zone: "zone-\(Int.random(in: 0..<max(zones, 1), using: &source))")
    }
}
