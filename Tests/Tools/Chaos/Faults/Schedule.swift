import SeededRandom

/// The sequence of faults, derived from the seed. Only their targets also depend on the state of the cluster.
package struct Schedule: Sequence, IteratorProtocol {
    package struct Step: Hashable, Sendable {
        package var kind: FaultKind
        /// The pause before the fault.
        package var calm: Double
        /// The duration, for faults that have one.
        package var seconds: Double
        package var draw: UInt64
        /// The faults that overlap this one. Their pauses count from its start.
        package var companions: [Step] = []
    }

    private let kinds: [FaultKind]
    private let overlaps: Bool
    private var random: SplitMix64
    /// The kinds left in this round. Each round has every kind once, so even a short run covers many.
    private var bag: [FaultKind] = []

    package init(seed: UInt64, kinds: [FaultKind]) {
        self.kinds = kinds.filter(\.isScheduled)
        overlaps = kinds.contains(.overlap)
        random = SplitMix64(seed: seed)
    }

    package mutating func next() -> Step? {
        guard !kinds.isEmpty else { return nil }
        if bag.isEmpty {
            // A run with zones is made for their faults, so even a short one must reach them.
            bag = kinds.filter { !$0.needsZones }.shuffled(using: &random) + kinds.filter(\.needsZones)
        }
        var first: Step = step(bag.removeLast(), after: Limits.calmSeconds)
        guard overlaps, let layer = first.kind.layer else { return first }
        var used: Set<FaultKind.Layer?> = [nil, layer]
        while random.happens(Limits.overlapPercent),
            let kind = kinds.filter({ !used.contains($0.layer) }).randomElement(using: &random)
        {
            used.insert(kind.layer)
            first.companions.append(step(kind, after: Limits.companionDelay))
        }
        return first
    }

    private mutating func step(_ kind: FaultKind, after pause: ClosedRange<Double>) -> Step {
        let calm = random.seconds(pause)
        var seconds = random.seconds(Limits.faultSeconds)
        // The fault must last until the leases granted at its start are reported.
        if kind == .lateSubmits { seconds += Limits.latestSubmitSeconds }
        return Step(kind: kind, calm: calm, seconds: seconds, draw: random.next())
    }
}
