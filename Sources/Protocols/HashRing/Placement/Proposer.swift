import SeededRandom

/// Generates one node's proposals: one per interval, and each shard once.
///
/// The order of shards is a Fisher-Yates shuffle that depends only on the node's id and the number of shards.
///
/// The offset within each interval, the *phase*, follows multiples of the golden ratio, which spread evenly. A constant
/// phase would make a node always early or late and shift its load by up to half a replica.
struct Proposer {
    /// A time unit is 2^`unitBits` ticks.
    static let unitBits = 40

    private let node: Int
    private let zone: Int
    private var random: SplitMix64
    private var order: [UInt16]
    private var position = 0
    private let interval: UInt64
    /// The start of the next interval, and the proposal's offset in it in units of 2^-64 intervals.
    private var start: UInt64 = 0
    private var phase: UInt64

    /// `rate` is the positive number of proposals per time unit. Compute it only with basic IEEE arithmetic, which is
    /// identical on every machine. `shards` must have the same order for all nodes.
    init(id: NodeID, node: Int, zone: Int, rate: Double, shards: [UInt16]) {
        self.node = node
        self.zone = zone
        let low = UInt64(truncatingIfNeeded: id.rawValue)
        let high = UInt64(truncatingIfNeeded: id.rawValue >> 64)
        random = SplitMix64(seed: SplitMix64.mix(SplitMix64.mix(low &+ SplitMix64.gamma) ^ high))
        order = shards
        interval = UInt64(Double(UInt64(1) << UInt64(Self.unitBits)) / rate)
        phase = random.next()
    }

    /// The next number below `bound`, by multiplication (Lemire, ACM TOMACS 29, 2019). For bounds up to 1024 the bias
    /// is below 2^-22, so no rejection step is needed.
    private mutating func draw(below bound: Int) -> Int {
        Int(truncatingIfNeeded: ((random.next() >> 32) &* UInt64(truncatingIfNeeded: bound)) >> 32)
    }

    /// Adds the proposals due before `end` to `batch`, except those to closed shards.
    mutating func propose(before end: UInt64, to batch: inout ProposalBatch, skipping closed: ClosedShards) {
        while position < order.count {
            let time = start + interval.multipliedFullWidth(by: phase).high
            guard time < end else { return }
            // Half a swap is enough: elements before `position` are never read again.
            let drawn = position + draw(below: order.count - position)
            let shard = Int(order[drawn])
            order[drawn] = order[position]
            position += 1
            start += interval
            phase &+= SplitMix64.gamma
            if !closed.refuses(zone, at: shard) { batch.append(Proposal(time: time, node: node, shard: shard)) }
        }
    }
}
