/// The users that a volunteer has had to give back. A cluster offers them again to one that is vouched for, and asking the
/// checker again at once would only cost time or money.
///
/// The judgement may have been wrong, so each gets another try after minutes, and then ever more seldom.
struct SetAsideUsers: Sendable {
    private let configuration: VolunteerConfiguration
    /// By service and name.
    private var periods: [[String]: (seconds: Double, end: Double)] = [:]
    /// Grants in a row that had no other users.
    private var emptyGrants: Int = 0

    init(_ configuration: VolunteerConfiguration) { self.configuration = configuration }

    /// The user's latest period, unless it has ended so long ago that it says nothing any more.
    private func period(of name: String, in service: String, now: Double) -> (seconds: Double, end: Double)? {
        periods[[service, name]].flatMap { now < $0.end + Limits.memorySeconds ? $0 : nil }
    }

    mutating func addUsers(of lease: HeldLease, now: Double) {
        if periods.count + lease.unanswerable.count > Limits.rememberedUsers {
            periods = periods.filter { $1.end > now }
        }
        let first = configuration.isPaying ? Limits.memorySeconds : Limits.firstSetAsideSeconds
        for name in Set(lease.unanswerable).sorted() where periods.count < Limits.rememberedUsers {
            let doubled = period(of: name, in: lease.service, now: now).map { 2 * $0.seconds }
            let seconds = min(doubled ?? first, Limits.memorySeconds)
            periods[[lease.service, name]] = (seconds, now + seconds)
        }
    }

    /// Leaves them unanswered in a new lease, unless their time is over. A program then gets one try at each.
    func apply(to lease: inout HeldLease, now: Double) {
        guard !periods.isEmpty else { return }
        let service = lease.service
        lease.leaveOut { user in period(of: user.screenName, in: service, now: now).map { now < $0.end } ?? false }
        guard case .program = configuration.checkerKind else { return }
        for user in lease.waiting where period(of: user.screenName, in: service, now: now) != nil {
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
