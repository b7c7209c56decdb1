/// A node that is cut off from the majority must not acknowledge a write, because the others would not have it.
enum IsolatedNodes {
    static func check(_ history: History) -> [Violation] {
        history.faults.compactMap(\.isolation).flatMap { isolation in
            history.calls.filter { isAcknowledgedWrite($0) && isolation.holds($0) }.map { call in
                Violation(
                    .lone,
                    "\(call.kind.rawValue) of \(call.actor) at \(stamp(call.start)) was acknowledged by \(call.node), which was cut "
                        + "off from \(stamp(isolation.from)) to \(stamp(isolation.to))")
            }
        }
    }

    /// A request for leases that finds no work writes nothing.
    private static func isAcknowledgedWrite(_ call: Call) -> Bool {
        call.isWrite && call.outcome == .done && (call.kind != .lease || !call.grants.isEmpty)
    }
}
