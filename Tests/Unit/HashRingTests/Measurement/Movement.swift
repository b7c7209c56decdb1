import HashRing

/// The replicas copied in a series of joins or leaves, compared with the minimum.
struct Movement: Sendable {
    struct Step: Sendable {
        /// Replicas copied.
        let copied: Int
        /// The minimum. For a join: the new node's replicas, or the others' surplus over their new limits if that is
        /// larger. For a leave: the leaving node's replicas.
        let fewest: Int
        /// The larger minimum of this step and its reverse. A stateless placement copies equally in both directions.
        let fewestBothWays: Int
        /// Whether the limit of a remaining member changed.
        let changesLimits: Bool

        /// Copied ÷ minimum. A minimum of zero counts as one.
        var ratio: Double { copied == fewest ? 1 : Double(copied) / Double(max(fewest, 1)) }
    }

    private(set) var steps: [Step] = []

    /// Total copies ÷ total minimum.
    var total: Double {
        let fewest = steps.reduce(0) { $0 + $1.fewest }
        return fewest == 0 ? 1 : Double(steps.reduce(0) { $0 + $1.copied }) / Double(fewest)
    }

    /// The steps that changed no remaining member's limit.
    var steady: Movement {
        var movement = Movement()
        movement.steps = steps.filter { !$0.changesLimits }
        return movement
    }

    /// The same steps, compared with `fewestBothWays`.
    var bothWays: Movement {
        var movement = Movement()
        movement.steps = steps.map { step in
            Step(
                copied: step.copied, fewest: step.fewestBothWays, fewestBothWays: step.fewestBothWays,
                changesLimits: step.changesLimits)
        }
        return movement
    }

    /// The fraction of steps with at most this ratio; 1 if there are none.
    func part(within ratio: Double) -> Double {
        steps.isEmpty ? 1 : Double(steps.count { $0.ratio <= ratio }) / Double(steps.count)
    }

    /// A quantile of the ratios: 0.5 is the median, 1 the worst. Returns 1 if there are no steps.
    func quantile(_ part: Double) -> Double {
        let ratios = steps.map(\.ratio).sorted()
        guard let last = ratios.last else { return 1 }
        let index = Int(part * Double(ratios.count))
        return index < ratios.count ? ratios[index] : last
    }

    /// Records a join.
    mutating func addJoin(of newcomer: NodeID, from old: HashRing, to new: HashRing) {
        var entitlements = new.entitlements
        let position = entitlements.firstIndex { $0.member.id == newcomer }
        let arrival = position.map { RingLoad(of: new).held[$0] } ?? 0
        if let position { entitlements.remove(at: position) }
        let fewest = max(arrival, Self.surplus(of: old, over: entitlements))
        add(from: old, to: new, fewest: (fewest, fewest), stayed: (old.entitlements, entitlements))
    }

    /// Records a leave.
    mutating func addLeave(of leaver: NodeID, from old: HashRing, to new: HashRing) {
        var entitlements = old.entitlements
        let position = entitlements.firstIndex { $0.member.id == leaver }
        let departure = position.map { RingLoad(of: old).held[$0] } ?? 0
        if let position { entitlements.remove(at: position) }
        let lost = HashRing.plan(from: old, to: new).count { if case .remove = $0.change { true } else { false } }
        let surplus = Self.surplus(of: new, over: entitlements)
        add(
            from: old, to: new, fewest: (departure - lost, max(departure - lost, surplus)),
            stayed: (entitlements, new.entitlements))
    }

    /// The number of replicas above the limits. `entitlements` must list the members of `ring`.
    private static func surplus(of ring: HashRing, over entitlements: [HashRing.Entitlement]) -> Int {
        zip(RingLoad(of: ring).held, entitlements).reduce(0) { $0 + max(0, $1.0 - $1.1.holding.limit) }
    }

    private mutating func add(
        from old: HashRing, to new: HashRing, fewest: (step: Int, bothWays: Int),
        stayed: ([HashRing.Entitlement], [HashRing.Entitlement])
    ) {
        let changes = zip(stayed.0, stayed.1).contains { $0.holding.limit != $1.holding.limit }
        let copied = HashRing.plan(from: old, to: new).count { $0.copiesReplica }
        steps.append(
            Step(
                copied: copied, fewest: fewest.step, fewestBothWays: fewest.bothWays, changesLimits: changes))
    }
}
