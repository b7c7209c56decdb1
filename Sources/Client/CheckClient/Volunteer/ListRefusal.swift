/// A platform's refusal to show any list to this volunteer. It lasts until the program ends.
struct ListRefusal: Sendable {
    /// The cause and the remedy.
    let reason: String
    var isAnnounced: Bool = false
    /// The services that have had no work since the refusal.
    var idleServices: Set<String> = []
}

/// How a volunteer goes on with verdicts when its lists are refused.
///
/// The reason is said once: as a notice if there are verdicts to give, and else as the volunteer's failure.
extension Volunteer {
    /// Gives back the leases for lists, and asks for no more of them.
    mutating func stopLists(because reason: String, now: Double) {
        services.listServices.formUnion(leases.filter(\.hasLists).map(\.service))
        let others: [String] = services.names.filter { !services.listServices.contains($0) }
        guard !others.isEmpty else { return stop(.failed(reason), now: now) }
        services.replace(with: others)
        listRefusal = listRefusal ?? ListRefusal(reason: reason)
        applyListRefusal()
    }

    /// Also called for each new lease, because one for lists may have been on its way.
    mutating func applyListRefusal() {
        guard listRefusal != nil else { return }
        for place in leases.indices where leases[place].hasLists { giveUp(at: place) }
        if hasHeldVerdicts { announceListRefusal() }
    }

    /// Fails if the volunteer has had nothing but refused lists to do, and no other service has work.
    mutating func stopIfOnlyListsWait(after grant: Grant, for service: String?, now: Double) {
        guard case .working = phase, var refusal = listRefusal, !hasHeldVerdicts, grant.leases.isEmpty, let service
        else { return }
        // A longer pause means that users may be waiting, although this client gets none now.
        guard grant.retryAfterSeconds ?? 0 <= Limits.idleRetrySeconds else {
            if !leases.contains(where: \.hasLists) { announceListRefusal() }
            return
        }
        refusal.idleServices.insert(service)
        listRefusal = refusal
        if refusal.idleServices.isSuperset(of: services.names) { stop(.failed(refusal.reason), now: now) }
    }

    mutating func announceListRefusal() {
        guard let refusal = listRefusal, !refusal.isAnnounced else { return }
        listRefusal?.isAnnounced = true
        say(.listsRefused(refusal.reason))
    }
}
