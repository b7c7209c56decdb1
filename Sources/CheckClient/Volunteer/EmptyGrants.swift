import Values

/// The users that the cluster has lately granted to this process. The cluster counts them against the declared capability.
///
/// An empty grant names no limit, and a short wait for the limit looks the same as a lack of work. This count tells them apart.
struct GrantedUsers: Sendable {
    let limit: Int
    let windowSeconds: Double
    /// Oldest first.
    private var grants: [(users: Int, at: Double)] = []

    init(_ capability: Capability) {
        limit = capability.usersPerWindow ?? CommonLimits.lookupsPerWindow
        windowSeconds = Double(capability.windowSeconds ?? CommonLimits.lookupWindowSeconds)
    }

    /// The cluster counts a grant for up to a sixtieth longer than the window, and its answer may take a second.
    private var memorySeconds: Double { windowSeconds + windowSeconds / 60 + 1 }

    mutating func add(_ users: Int, now: Double) {
        grants.removeFirst(grants.prefix { $0.at + memorySeconds <= now }.count)
        grants.append((users, now))
    }

    /// Whether this limit is the reason for an empty grant with this pause.
    func explains(pause: Double, now: Double) -> Bool {
        // The cluster has fixed pauses for the other reasons. Any other pause is the wait for the window, which other
        // processes with this profile may have filled.
        guard pause <= Limits.idleRetrySeconds || pause == Limits.networkRetrySeconds else { return true }
        return pause <= windowSeconds && grants.reduce(0) { $1.at + memorySeconds > now ? $0 + $1.users : $0 } >= limit
    }
}

extension Volunteer {
    /// Explains to the user why no lease was granted.
    mutating func announceNoGrant(_ grant: Grant, _ pause: Double, now: Double) {
        if let end = coolDowns.values.min(), !configuration.isAlone {
            announceCoolDown(until: end, now: now)
        } else if grant.outstanding >= grant.cap {
            say(
                waitingFor: .others,
                "this volunteer holds its maximum of \(grant.cap) leases; waiting for other processes with its profile"
            )
        } else if services.names.allSatisfy(services.paused.contains) {
            let names = services.names.sorted().joined(separator: ", ")
            say(waitingFor: .pause, "an operator has paused \(names); waiting until the work is resumed")
        } else if grantedUsers.explains(pause: pause, now: now) {
            announceOwnLimit(pause)
        } else if pause == Limits.networkRetrySeconds {
            say(
                waitingFor: .network,
                "clients in this network hold too many users that they have not reported; waiting for their results")
        } else {
            announceLackOfWork(grant)
        }
    }

    /// A short wait may follow every lease, so only the first one is announced.
    private mutating func announceOwnLimit(_ pause: Double) {
        guard pause >= Limits.shownWaitSeconds || !hasAnnouncedOwnLimit else { return }
        hasAnnouncedOwnLimit = true
        let window = VolunteerNotice.duration(grantedUsers.windowSeconds)
        say(
            waitingFor: .ownLimit,
            "waiting \(VolunteerNotice.duration(pause)) for this volunteer's own limit of \(grantedUsers.limit) users in \(window)"
        )
    }

    private mutating func announceLackOfWork(_ grant: Grant) {
        let checker = configuration.platform.map { " with --checker \($0.name)" } ?? ""
        let hints: [String] = [
            ("paused", services.names.filter(services.paused.contains).sorted()),
            ("other services have work", (grant.servicesWithWork ?? []).filter { !services.names.contains($0) }),
        ].compactMap { label, names in names.isEmpty ? nil : " (\(label): \(names.joined(separator: ", ")))" }
        say(
            waitingFor: .work,
            "nothing to do: the cluster has no users for this volunteer\(checker) at the moment\(hints.joined()); asking again"
        )
    }
}
