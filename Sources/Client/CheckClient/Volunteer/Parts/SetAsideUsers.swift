/// The users that a volunteer has had to give back. A cluster offers them again to one that is vouched for, and asking the
/// platform again would only cost time or money.
struct SetAsideUsers: Sendable {
    /// By service and name.
    private var periods: [[String]: (seconds: Double, end: Double, isInDoubt: Bool)] = [:]
    /// Grants in a row that had no other users.
    private var emptyGrants: Int = 0

    mutating func addUsers(of lease: HeldLease, now: Double) {
        if periods.count + lease.unanswerable.count > Limits.rememberedUsers {
            periods = periods.filter { $1.end > now }
        }
        for name in lease.unanswerable where periods.count < Limits.rememberedUsers {
            let key = [lease.service, name]
            let ifInDoubt = min(periods[key].map { 4 * $0.seconds } ?? Limits.doubtSeconds, Limits.memorySeconds)
            let isInDoubt = lease.inDoubt.contains(name)
            let seconds = isInDoubt ? ifInDoubt : Limits.memorySeconds
            periods[key] = (seconds, now + seconds, isInDoubt)
        }
    }

    /// Leaves them unanswered in a new lease, unless their time is over.
    func apply(to lease: inout HeldLease, now: Double) {
        guard !periods.isEmpty else { return }
        let service = lease.service
        lease.leaveOut { user in periods[[service, user.screenName]].map { now < $0.end } ?? false }
        for user in lease.waiting where periods[[service, user.screenName]]?.isInDoubt == true {
            lease.recallSuspect(user, now: now)
        }
    }

    /// The seconds to wait after a grant. They grow while grants bring nothing else, slowly at first, because the next
    /// grant may come from a shard that has other work.
    mutating func pause(after granted: [HeldLease]) -> Double {
        emptyGrants = granted.allSatisfy { $0.waiting.isEmpty && $0.unanswered > 0 } ? emptyGrants + 1 : 0
        return min(Double(1 << min(emptyGrants, 10) - 1) / 8, Limits.longestSetAsidePauseSeconds)
    }
}
