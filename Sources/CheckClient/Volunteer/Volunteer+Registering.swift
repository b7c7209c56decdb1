import Foundation

extension Volunteer {
    mutating func registered(now: Double) {
        registration.succeeded()
        announcedWaits.remove(.registering)
        say(.registered)
        guard case .registering = phase else { return }
        phase = .listingLeases
    }

    mutating func registrationFailed(_ error: ClientError, now: Double) {
        guard case .registering = phase else { return }
        let isHopeless =
            switch error {
            case .untrusted, .malformedAnswer: leases.isEmpty
            default: !error.isTransient
            }
        if isHopeless {
            stop(.failed("cannot register: \(error)"), now: now)
        } else {
            registration.failed(retryAfter: error.retryAfter, now: now, jitter: &jitter)
            say(waitingFor: .registering, "cannot register yet: \(error)")
        }
    }

    /// Handles a `401`: registers again, then lists the leases that remain.
    mutating func registerAgain(after call: VolunteerCall, now: Double) {
        switch call {
        case .lease: leasing.pause(0, now: now)
        case .listServices: serviceListing.pause(0, now: now)
        case .listLeases: leaseListing.pause(0, now: now)
        case .renew(let lease): change(lease) { lease, _ in lease.renewal.pause(0, now: now) }
        case .report(let lease, _), .giveBack(let lease):
            change(lease) { lease, _ in
                lease.takeBackRows()
                lease.report.pause(0, now: now)
            }
        case .register: break
        }
        // A retry with the same key would replay leases that ended with the old registration.
        if !leasing.inFlight { leaseRequest = nil }
        switch phase {
        case .registering, .finished: return
        case .stopping(_, let outcome): finish(outcome)
        case .listingLeases, .working:
            guard !isUnknown else {
                stop(
                    .failed("the cluster refuses this client's token right after registering it; use another profile"),
                    now: now)
                return
            }
            isUnknown = true
            say(.registeringAgain)
            phase = .registering
        }
    }

    /// Handles the list of the client's leases, to resume work after a restart or a new registration.
    mutating func handleLeaseList(_ listed: [Lease], now: Double) {
        leaseListing.succeeded()
        switch phase {
        case .listingLeases:
            isUnknown = false
            phase = .working
            let listedIDs = Set(listed.map(\.id))
            for lease in leases where !listedIDs.contains(lease.id) && lease.reporting.isEmpty {
                lose(lease.id, "it is not among the client's leases any more")
            }
            takeUp(listed, now: now)
            ownLeases.formIntersection(leases.map(\.id))
            isWorkSaved = false
        case .working: takeUp(listed, now: now)
        case .registering, .stopping, .finished: break
        }
    }

    /// Resumes this process's own leases and adopts leases past their deadline. A live process with the same profile
    /// would have renewed or returned those. Other leases are checked again at their deadlines.
    private mutating func takeUp(_ listed: [Lease], now: Double) {
        let heldIDs = Set(leases.map(\.id))
        let others = listed.filter { !heldIDs.contains($0.id) && services.names.contains($0.service) }
        let own = others.filter { ownLeases.contains($0.id) }
        let neglected = others.filter { !ownLeases.contains($0.id) && $0.state == "dead" }
        for lease in own { hold(lease, now: now) }
        let taken = neglected.prefix(wantedLeases)
        for lease in taken { hold(lease, now: now) }
        let resumed = own + taken
        if !resumed.isEmpty {
            say(.resumed(leases: resumed.count, users: resumed.reduce(0) { $0 + $1.users.count }))
        }
        let left = others.filter { lease in !resumed.contains { $0.id == lease.id } }
        let next = left.map { lease in
            let deadline = lease.deadline.timeIntervalSince1970 - clockOffset
            // A dead lease is waiting for a free worker, so check again soon.
            return deadline > now ? deadline : now + max(1, lease.deadline.timeIntervalSince(lease.grantedAt) / 20)
        }.min()
        // Add jitter, so that one process renews the lease first and the others see that.
        checkOtherLeasesAt = next.map { now + ($0 - now) * Double.random(in: 1...1.01, using: &jitter) }
        if !left.isEmpty {
            say(
                waitingFor: .others,
                "\(left.count) of this client's leases belong to another process with the same profile; "
                    + "this process takes them over if they are not renewed")
        }
    }

    /// Lists the leases again when due, because other processes with this profile may have ended.
    mutating func checkOtherLeases(now: Double) {
        guard let look = checkOtherLeasesAt, now >= look, leaseListing.isReady(now) else { return }
        leaseListing.begin()
        call(.listLeases)
    }

    mutating func hold(_ lease: Lease, now: Double) {
        let deadline = lease.deadline.timeIntervalSince1970 - clockOffset
        // A platform's checker takes no service whose direction is unknown.
        let direction = configuration.direction(of: lease.service) ?? .followings
        var held = HeldLease(lease, direction: direction, deadline: deadline, now: now)
        // If all its users were deleted, the next report ends the lease.
        held.releasing = lease.users.isEmpty
        reusePaidResults(in: &held, now: now)
        if configuration.platform != nil, let saved = configuration.saved.lists?[lease.id] {
            held.restore(saved, now: now)
        }
        leases.append(held)
        ownLeases.insert(lease.id)
        isWorkSaved = false
        totals.leases += 1
    }
}
