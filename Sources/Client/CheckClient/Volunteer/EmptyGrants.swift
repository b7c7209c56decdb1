import API
import Values

extension Grant {
    /// Why it is empty. For an older node, only the length of the pause tells a limit from a lack of work.
    var emptyReason: Reason {
        if let known = reason.flatMap(Reason.init) { return known }
        if outstanding >= cap { return .cap }
        return retryAfterSeconds ?? 0 > Limits.idleRetrySeconds ? .capability : .noWork
    }
}

extension Volunteer {
    /// Explains to the user why no lease was granted.
    mutating func announceNoGrant(_ grant: Grant, _ pause: Double, now: Double) {
        let reasons = services.names.compactMap { services.emptyReasons[$0] }
        if let end = coolDowns.values.min(), !configuration.isAlone {
            announceCoolDown(until: end, now: now)
        } else if reasons.contains(.cap) {
            say(
                waitingFor: .others,
                "this volunteer holds its maximum of \(grant.cap) leases (maxOutstanding); waiting for other processes with its profile"
            )
        } else if !reasons.isEmpty, reasons.allSatisfy({ $0 == .paused }) {
            let names = services.names.sorted().joined(separator: ", ")
            say(waitingFor: .pause, "an operator has paused \(names); waiting until the work is resumed")
        } else if reasons.contains(.capability) {
            announceOwnLimit(pause)
        } else if reasons.contains(.network) {
            say(
                waitingFor: .network,
                "clients in this network have taken too many users without reporting them, so it gets no work for up "
                    + "to an hour; leave it running, or ask the operator to raise the setting unreportedUsersPerSource")
        } else {
            announceLackOfWork(grant)
        }
    }

    /// A short wait may follow every lease, so only the first one is announced.
    private mutating func announceOwnLimit(_ pause: Double) {
        guard pause >= Limits.shownWaitSeconds || !hasAnnouncedOwnLimit else { return }
        hasAnnouncedOwnLimit = true
        let capability = configuration.declaredCapability
        let users = capability.usersPerWindow ?? CommonLimits.lookupsPerWindow
        let window = VolunteerNotice.duration(Double(capability.windowSeconds ?? CommonLimits.lookupWindowSeconds))
        say(
            waitingFor: .ownLimit,
            "waiting \(VolunteerNotice.duration(pause)) for this volunteer's own limit of \(users) users in \(window) (usersPerWindow)"
        )
    }

    private mutating func announceLackOfWork(_ grant: Grant) {
        let checker = configuration.platform.map { " with --checker \($0.name)" } ?? ""
        let hints: [String] = [
            ("paused", services.names.filter { services.emptyReasons[$0] == .paused }.sorted()),
            ("other services have work", (grant.servicesWithWork ?? []).filter { !services.names.contains($0) }),
        ].compactMap { label, names in names.isEmpty ? nil : " (\(label): \(names.joined(separator: ", ")))" }
        say(
            waitingFor: .work,
            "nothing to do: the cluster has no users for this volunteer\(checker) at the moment\(hints.joined()); asking again"
        )
    }
}
