import Foundation

extension Volunteer {
    /// Leases worth asking for: one for each worker that will soon have nothing to do.
    var wantedLeases: Int {
        guard noMoreLeases == nil else { return 0 }
        let supplied = leases.count {
            // A single list may take hours.
            !$0.waiting.isEmpty || $0.beingChecked.count > ($0.hasLists ? 0 : Limits.usersBeforeNextLease)
        }
        return max(0, min(configuration.workers - supplied, min(cap, configuration.workers * 2) - leases.count))
    }

    mutating func askForLeases(now: Double) {
        guard leasing.isReady(now), wantedLeases > 0, now >= restUntil, canAffordLease(now: now) else { return }
        guard window.available(now: now) > 0 else {
            announceWindowWait(now: now)
            return
        }
        if leaseRequest == nil {
            leaseRequests += 1
            let service = configuration.platform == nil ? configuration.service : services.names.first
            // Waiting at one service would keep the volunteer from the others.
            let wait = services.names.count > 1 ? 0 : Limits.leaseWaitSeconds
            leaseRequest = (
                LeaseRequest(service: service, count: wantedLeases, waitSeconds: wait),
                "\(configuration.keyPrefix)-\(leaseRequests)"
            )
        }
        guard let leaseRequest else { return }
        leasing.begin()
        call(.lease(leaseRequest.request, key: leaseRequest.key))
    }

    mutating func granted(_ grant: Grant, now: Double) {
        leasing.succeeded()
        leaseRequest = nil
        cap = max(1, grant.cap)
        let heldIDs = Set(leases.map(\.id))
        let new = grant.leases.filter { !heldIDs.contains($0.id) }
        for lease in new { hold(lease, now: now) }
        let pause = services.advance(wasGranted: !new.isEmpty, pause: grant.retryAfterSeconds ?? 1)
        if !new.isEmpty {
            announcedWaits = []
            say(.granted(leases: new.count, users: new.reduce(0) { $0 + $1.users.count }))
        } else if let pause {
            leasing.pause(pause, now: now)
            if leases.isEmpty { announceNoGrant(grant, pause) }
        }
    }

    /// Explains to the user why no lease was granted.
    private mutating func announceNoGrant(_ grant: Grant, _ pause: Double) {
        if pause >= Limits.shownWaitSeconds {
            say(
                waitingFor: .cluster,
                "the cluster has no users for this client now; asking again in \(VolunteerNotice.duration(pause))")
        } else if grant.outstanding >= grant.cap {
            say(
                waitingFor: .others,
                "this client holds its maximum of \(grant.cap) leases; waiting for other processes with its profile"
            )
        } else {
            let checker = configuration.platform.map { " by --checker \($0.name)" } ?? ""
            say(
                waitingFor: .work,
                "nothing to do: no users wait to be checked\(checker); continuing when there are some")
        }
    }

    /// Announces a wait for the platform's limit, unless the wait is short.
    mutating func announceWindowWait(now: Double) {
        let pause = window.nextMoment(now: now) - now
        guard pause >= Limits.shownWaitSeconds else { return }
        let length = VolunteerNotice.duration(window.seconds)
        say(
            waitingFor: .window,
            "the platform's limit of \(window.capacity) users in \(length) is used up; continuing in "
                + VolunteerNotice.duration(pause))
    }

    mutating func leasingFailed(_ error: ClientError, now: Double) {
        if case .stopping = phase, error.isTransient {
            // The outcome is unknown. If a lease was granted, it will expire.
            leasing.succeeded()
            return
        }
        switch error.slug {
        case "quarantined":
            leasing.pause(Limits.quarantinePauseSeconds, now: now)
            say(waitingFor: .quarantine, "\(error)")
        case "idempotency-mismatch":
            leaseRequest = nil
            leasing.failed(retryAfter: nil, now: now, jitter: &jitter)
        default:
            if error.isTransient {
                leasing.failed(retryAfter: error.retryAfter, now: now, jitter: &jitter)
                say(waitingFor: .leasing, "no lease yet: \(error)")
            } else {
                leasing.succeeded()
                if !services.drop(leaseRequest?.request.service) { noMoreLeases = "no more leases: \(error)" }
                leaseRequest = nil
            }
        }
    }

    mutating func renewLeases(now: Double) {
        for place in leases.indices {
            let lease = leases[place]
            guard lease.needsRenewal, now >= lease.renewAt, lease.renewal.isReady(now) else { continue }
            leases[place].renewal.begin()
            call(.renew(lease: lease.id))
        }
    }

    mutating func renewed(_ lease: String, _ renewal: Renewal, now: Double) {
        let deadline = renewal.deadline.timeIntervalSince1970 - clockOffset
        change(lease) { lease, _ in
            lease.renewal.succeeded()
            // The lease has reached its maximum duration, so further renewals are useless.
            if deadline < lease.deadline + 1, lease.deadline > now { lease.renewable = false }
            lease.extend(to: deadline, now: now)
        }
    }

    mutating func renewalFailed(_ lease: String, _ error: ClientError, now: Double) {
        if error.slug == "conflict" {
            change(lease) { lease, _ in
                lease.renewal.succeeded()
                lease.renewable = false
            }
        } else if error.isTransient {
            change(lease) { $0.renewal.failed(retryAfter: error.retryAfter, now: now, jitter: &$1) }
        } else {
            lose(lease, "\(error)")
        }
    }
}
