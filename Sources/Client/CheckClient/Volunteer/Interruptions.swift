import Foundation

/// Leases that the cluster has taken from a volunteer at about the same time. They are announced in one line.
package struct LostLeases: Hashable, Sendable {
    package var leases: Int = 0
    /// Results that can no longer be reported.
    package var droppedResults: Int = 0
    /// Paid results, which are reported if their users are leased to this volunteer again.
    package var keptResults: Int = 0
    /// Whether the deadlines passed while the process did not run.
    package var wasAsleep: Bool = false
    /// The cluster's reason, unless the leases have simply ended.
    package var refusal: String?
}

/// How a volunteer handles and explains interruptions: a sleeping computer, lost leases, cool-downs and throttles.
extension Volunteer {
    /// Notes that the process has not run for a while. That time does not count as silence of the checker.
    mutating func wakeFromSleep(now: Double) {
        wokeAt = now
        for place in leases.indices {
            guard case .underWay(_, let isProductive) = leases[place].run else { continue }
            leases[place].run = .underWay(silentSince: now, isProductive: isProductive)
        }
    }

    /// Whether failures are expected: requests have timed out during a sleep, and the network needs a moment to return.
    func hasJustWoken(now: Double) -> Bool { now < wokeAt + Limits.shownWaitSeconds }

    /// Announces once that a call has failed and will be repeated.
    mutating func announceRetry(_ wait: VolunteerNotice.Wait, _ failure: String, _ error: ClientError, now: Double) {
        guard !hasJustWoken(now: now) else { return }
        switch error {
        case .refused, .unreachable, .cancelled: say(waitingFor: wait, "\(failure) (\(error.cause)); trying again")
        case .untrusted, .malformedAnswer, .badInput: say(waitingFor: wait, "\(failure): \(error)")
        }
    }

    /// Removes a lease that the cluster no longer accepts, and cancels its checker run.
    mutating func lose(_ lease: String, after error: ClientError? = nil) {
        guard let place = leases.firstIndex(where: { $0.id == lease }) else { return }
        let ended: HeldLease = leases.remove(at: place)
        lost.leases += 1
        if isPaying, !ended.hasLists {
            lost.keptResults += ended.unreported
        } else {
            lost.droppedResults += ended.unreported
        }
        if ended.deadline <= wokeAt { lost.wasAsleep = true }
        if let error, error.kind != .leaseGone { lost.refusal = error.cause }
        forgetLease(lease)
        abandonRun(of: lease)
    }

    mutating func announceLostLeases() {
        if lost.leases > 0 { say(.leasesLost(lost)) }
        lost = LostLeases()
    }

    mutating func announceCoolDown(until end: Date, now: Double) {
        let seconds: Double = end.timeIntervalSince1970 - clockOffset - now
        say(
            waitingFor: .coolDown,
            "this volunteer has given the waiting users back, and a cool-down (coolDownSeconds) keeps it from them until \(time(in: seconds, from: now)); "
                + "leave it running, or ask the operator to run \"dmcheck client vouch \(configuration.clientID)\"")
    }

    /// Asks again before the throttle ends, because an operator may lift it. Such requests do not count against the client.
    mutating func waitForThrottle(seconds: Double, now: Double) {
        leasing.pause(min(seconds, Limits.longestPauseSeconds), now: now)
        say(
            waitingFor: .throttle,
            "this volunteer is throttled (settings under malfunction), and gets no work until \(time(in: seconds, from: now)); "
                + "leave it running, or ask the operator to run \"dmcheck client reinstate \(configuration.clientID)\"")
    }

    /// The end of a wait, such as "14:05 UTC (in 59 min)".
    private func time(in seconds: Double, from now: Double) -> String {
        // The number comes from the node. The bound keeps an absurd one from overflowing.
        let seconds: Double = min(max(0, seconds), Double(Int32.max))
        let minutes = Int(((now + seconds) / 60).rounded(.up))
        return String(format: "%02d:%02d UTC", minutes / 60 % 24, minutes % 60)
            + " (in \(VolunteerNotice.duration(seconds)))"
    }
}
