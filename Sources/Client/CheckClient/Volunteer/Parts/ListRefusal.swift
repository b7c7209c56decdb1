/// A platform's refusal to show any list to this volunteer, which goes on with verdicts.
///
/// The reason is said once: as a notice if there are verdicts to give, and else as the volunteer's failure.
struct ListRefusal: Sendable {
    /// The cause and the remedy; `nil` until lists are refused. It is never reset.
    private(set) var reason: String?
    private var isAnnounced: Bool = false
    private var hasHeldVerdicts: Bool = false
    /// The services that have had no work since the refusal.
    private var idleServices: Set<String> = []

    mutating func begin(because reason: String) { self.reason = self.reason ?? reason }

    mutating func noteVerdicts() { hasHeldVerdicts = true }

    mutating func announceIfWorkGoesOn(in agenda: inout Agenda) {
        if hasHeldVerdicts { announce(in: &agenda) }
    }

    mutating func announce(in agenda: inout Agenda) {
        guard let reason, !isAnnounced else { return }
        isAnnounced = true
        agenda.say(.listsRefused(reason))
    }

    /// Returns the reason if the volunteer has had nothing but refused lists to do, and no other service has work.
    mutating func failure(
        after grant: Grant, of service: String, among services: [String], holdsLists: Bool, in agenda: inout Agenda
    ) -> String? {
        guard reason != nil, !hasHeldVerdicts, grant.leases.isEmpty else { return nil }
        // At a limit, users may be waiting, although this client gets none now.
        guard grant.lacksWork else {
            if !holdsLists { announce(in: &agenda) }
            return nil
        }
        idleServices.insert(service)
        return idleServices.isSuperset(of: services) ? reason : nil
    }
}
