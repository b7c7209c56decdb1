/// I10: a lease whose client is silent ends a few seconds after its deadline and grace period, whatever happened before.
enum SilentLeases {
    /// How long a lease may outlive its grace period without a fault, in seconds.
    private static let tolerance = 5.0

    static func check(_ history: History, _ book: LeaseBook) -> [Violation] {
        shown(history, book.clocks) + held(history.final)
    }

    /// The leases that were left to expire.
    static func compared(_ book: LeaseBook) -> Int { book.leases.values.count { $0.over == .infinity } }

    /// A client's list shows its live leases. If a fault may have delayed an expiry, the tolerance starts after the
    /// fault.
    private static func shown(_ history: History, _ clocks: WrongClocks) -> [Violation] {
        history.calls.filter { $0.kind == .recollect && $0.outcome == .done }.flatMap { call in
            call.grants.compactMap { grant -> Violation? in
                let over = grant.deadline + history.settings.graceSeconds
                let held = history.faults.filter { $0.start <= call.start && $0.end >= over }.map(\.end).max() ?? over
                let corrected: Double = clocks.periods(from: over, to: call.start).last?.upperBound ?? over
                guard call.start > max(over, held, corrected) + tolerance else { return nil }
                return Violation(
                    .i10,
                    "\(grant.id) of client \(call.client ?? "nobody") was live at \(stamp(call.start)), and its grace period "
                        + "had ended at \(stamp(over))")
            }
        }
    }

    /// No lease may be held at the end, because the run waited for the last ones.
    private static func held(_ final: FinalState) -> [Violation] {
        guard final.hasEnded else { return [] }
        return final.clients.sorted { $0.key < $1.key }.filter { $0.value.held > 0 }.map { id, client in
            Violation(.i10, "client \(id) holds \(client.held) leases, but all should have expired")
        }
    }
}
