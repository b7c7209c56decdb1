/// The users that a volunteer has had to give back. A cluster offers them again to one that is vouched for, and asking the
/// platform again would only cost time or money.
struct SetAsideUsers: Sendable {
    /// By service and name.
    private var until: [[String]: Double] = [:]
    /// Grants in a row that had no other users.
    private var emptyGrants: Int = 0

    mutating func add(_ names: [String], of service: String, now: Double) {
        if until.count + names.count > Limits.rememberedUsers { until = until.filter { $0.value > now } }
        for name in names where until.count < Limits.rememberedUsers {
            until[[service, name]] = now + Limits.memorySeconds
        }
    }

    /// Leaves them unanswered in a new lease.
    func apply(to lease: inout HeldLease, now: Double) {
        guard !until.isEmpty else { return }
        let service = lease.service
        lease.leaveOut { until[[service, $0.screenName]] ?? now > now }
    }

    /// The seconds to wait after a grant. They double while grants bring nothing else.
    mutating func pause(after granted: [HeldLease]) -> Double {
        emptyGrants = granted.allSatisfy { $0.waiting.isEmpty && $0.unanswered > 0 } ? emptyGrants + 1 : 0
        return min(Double(1 << min(emptyGrants, 10) - 1), Limits.longestSetAsidePauseSeconds)
    }
}
