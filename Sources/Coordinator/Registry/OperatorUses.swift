import Checks

/// The last use of each operator on this node. The registry is updated at most once an hour per operator, so using a
/// token causes almost no writes.
struct OperatorUses: Sendable {
    private struct Use {
        var at: Timestamp
        /// When a use was last reported to the registry, on the monotonic clock.
        var reported: Duration?
    }

    private var uses: [SecretHash: Use] = [:]

    /// Records a use. Returns whether to report it to the registry.
    mutating func note(_ caller: Registry.Operator, at now: Moment) -> Bool {
        // Entries of revoked operators accumulate, so clear the table when it grows too large.
        if uses.count > 2 * Limits.operators { uses = [:] }
        var use = uses[caller.secret] ?? Use(at: now.wall)
        use.at = now.wall
        let interval = Limits.operatorUseSeconds
        let isTold = use.reported.map { now.monotonic - $0 < .seconds(interval) } ?? false
        let isKnown = caller.lastUsedAt.map { $0.adding(seconds: interval) > now.wall } ?? false
        if !isTold, !isKnown { use.reported = now.monotonic }
        uses[caller.secret] = use
        return !isTold && !isKnown
    }

    /// Records that a report failed, so that the next use is reported again.
    mutating func forgetReport(of secret: SecretHash) { uses[secret]?.reported = nil }

    /// The last use that the registry or this node knows of.
    func last(of found: Registry.Operator) -> Timestamp? {
        [found.lastUsedAt, uses[found.secret]?.at].compactMap(\.self).max()
    }
}

extension Registry {
    /// The operators as the API shows them, sorted by name.
    package var operatorRecords: [OperatorRecord] { operatorRecords(OperatorUses()) }

    /// The same, including uses known only to this node.
    func operatorRecords(_ uses: OperatorUses) -> [OperatorRecord] {
        operators.map { found in
            OperatorRecord(
                name: found.name, createdAt: found.createdAt, lastUsedAt: uses.last(of: found),
                node: found.node.flatMap { member($0)?.name })
        }
    }
}

extension NodeState {
    /// Authenticates an operator and records the use.
    mutating func admits(operator name: String, _ secret: SecretHash) -> Bool {
        guard let caller = registry.operator(name, secret) else { return false }
        if operatorUses.note(caller, at: now) { start(OperatorUseReport(caller: caller)) }
        return true
    }
}

/// Reports an operator's use to the registry in the background.
private struct OperatorUseReport: Operation {
    let caller: Registry.Operator

    var delivery: DeliveryOutcome { .unknown }

    func advance(_ event: Event, in node: inout NodeState) -> Progress {
        if case .begin = event {
            node.propose(.noteOperatorUse(caller.name), step: 0)
            return .running
        }
        if case .registry(_, .failure) = event { node.operatorUses.forgetReport(of: caller.secret) }
        return .finished
    }
}
