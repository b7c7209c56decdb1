import API
import Foundation
import Values

/// Tells the user why the volunteer waits. Each reason is said once, until the volunteer makes progress.
struct WaitNotices: Sendable {
    private let configuration: VolunteerConfiguration
    private var announced: Set<VolunteerNotice.Wait> = []
    /// It is never reset, because a short wait for that limit may follow every lease.
    private var hasAnnouncedOwnLimit: Bool = false
    /// By service, from its latest answer: the end of a cool-down, and why the answer was empty.
    private var coolDowns: [String: Date] = [:]
    private var emptyReasons: [String: Grant.Reason] = [:]

    init(_ configuration: VolunteerConfiguration) { self.configuration = configuration }

    mutating func announce(_ wait: VolunteerNotice.Wait, _ text: String, in agenda: inout Agenda) {
        if announced.insert(wait).inserted { agenda.say(.waiting(wait, text)) }
    }

    /// They are announced again if they return.
    mutating func end(_ waits: VolunteerNotice.Wait...) { announced.subtract(waits) }

    /// A grant ends every wait, except that for a report, whose shard may be lost.
    mutating func endAfterGrant() { announced.formIntersection([.reporting]) }

    /// Says that a call has failed and will be repeated.
    mutating func announceRetry(
        _ wait: VolunteerNotice.Wait, _ failure: String, _ error: ClientError, in agenda: inout Agenda
    ) {
        guard !agenda.hasJustWoken else { return }
        switch error {
        case .refused, .unreachable, .cancelled:
            announce(wait, "\(failure) (\(error.cause)); trying again", in: &agenda)
        case .untrusted, .malformedAnswer, .badInput: announce(wait, "\(failure): \(error)", in: &agenda)
        }
    }

    /// Says that `--speed` is used up, unless the wait is short.
    mutating func announceWait(for window: LookupWindow, in agenda: inout Agenda) {
        let pause = window.nextMoment(now: agenda.now) - agenda.now
        guard pause >= Limits.shownWaitSeconds else { return }
        let text =
            "the platform's limit of \(window.capacity) users in \(Wording.duration(seconds: window.seconds)) is used up; "
            + "continuing in \(Wording.duration(seconds: pause))"
        announce(.window, text, in: &agenda)
    }

    mutating func announceThrottle(seconds: Double, in agenda: inout Agenda) {
        let text =
            "this volunteer is throttled (malfunction.deadShare or malfunction.windowFactor), and gets no work until "
            + "\(Self.time(in: seconds, from: agenda.now)); \(advice(toRun: "reinstate"))"
        announce(.throttle, text, in: &agenda)
    }

    // MARK: Empty grants

    mutating func note(_ grant: Grant, of service: String) {
        coolDowns[service] = grant.coolDownUntil
        emptyReasons[service] = grant.leases.isEmpty ? grant.emptyReason : nil
    }

    /// Explains why none of the services has granted a lease.
    ///
    /// - Parameter grant: the last of their answers.
    mutating func announceNoGrant(
        _ grant: Grant, from services: [String], pause: Double, clockOffset: Double, in agenda: inout Agenda
    ) {
        let reasons = services.compactMap { emptyReasons[$0] }
        if let end = coolDowns.values.min(), !configuration.isAlone {
            let time = Self.time(in: end.timeIntervalSince1970 - clockOffset - agenda.now, from: agenda.now)
            let text =
                "this volunteer has had the waiting users before, and a cool-down (coolDownSeconds) keeps it from them "
                + "until \(time); \(advice(toRun: "vouch"))"
            announce(.coolDown, text, in: &agenda)
        } else if reasons.contains(.cap) {
            let text =
                "this volunteer holds its maximum of \(grant.cap) leases (maxOutstanding); waiting for other processes "
                + "with its profile"
            announce(.others, text, in: &agenda)
        } else if Set(reasons) == [.paused] {
            let names = services.sorted().joined(separator: ", ")
            announce(.pause, "an operator has paused \(names); waiting until the work is resumed", in: &agenda)
        } else if reasons.contains(.capability) {
            announceOwnLimit(pause, in: &agenda)
        } else if reasons.contains(.network) {
            let text =
                "clients in this network hold as many unreported users as it may, so work comes when they report; if "
                + "this lasts for minutes, ask the operator to raise the setting unreportedUsersPerSource"
            announce(.network, text, in: &agenda)
        } else {
            announce(.work, lackOfWork(after: grant, in: services), in: &agenda)
        }
    }

    private mutating func announceOwnLimit(_ pause: Double, in agenda: inout Agenda) {
        guard pause >= Limits.shownWaitSeconds || !hasAnnouncedOwnLimit else { return }
        hasAnnouncedOwnLimit = true
        let capability = configuration.declaredCapability
        let users = capability.usersPerWindow ?? CommonLimits.lookupsPerWindow
        let window = Wording.duration(seconds: Double(capability.windowSeconds ?? CommonLimits.lookupWindowSeconds))
        let text =
            "waiting \(Wording.duration(seconds: pause)) for this volunteer's own limit of \(users) users in \(window) "
            + "(usersPerWindow)"
        announce(.ownLimit, text, in: &agenda)
    }

    private func lackOfWork(after grant: Grant, in services: [String]) -> String {
        let checker = configuration.platform.map { " with --checker \($0.name)" } ?? ""
        let hints: [String] = [
            ("paused", services.filter { emptyReasons[$0] == .paused }.sorted()),
            ("other services have work", (grant.servicesWithWork ?? []).filter { !services.contains($0) }),
        ].compactMap { label, names in names.isEmpty ? nil : " (\(label): \(names.joined(separator: ", ")))" }
        return "nothing to do: the cluster has no users for this volunteer\(checker) at the moment\(hints.joined()); "
            + "asking again"
    }

    private func advice(toRun command: String) -> String {
        "leave it running, or ask the operator to run \"dmcheck client \(command) \(configuration.clientID)\""
    }

    /// The end of a wait, such as "14:05 UTC (in 59 min)".
    private static func time(in seconds: Double, from now: Double) -> String {
        // The number comes from the node. The bound keeps an absurd one from overflowing.
        let seconds: Double = min(max(0, seconds), Double(Int32.max))
        let minutes = Int(((now + seconds) / 60).rounded(.up))
        return String(format: "%02d:%02d UTC", minutes / 60 % 24, minutes % 60)
            + " (in \(Wording.duration(seconds: seconds)))"
    }
}

extension Grant {
    /// Why it brings no new lease. A grant that only repeats held leases has no reason.
    var emptyReason: Reason { reason.flatMap(Reason.init) ?? (outstanding >= cap ? .cap : .noWork) }

    /// Whether it is empty for lack of work, and not because of a limit on this client.
    var lacksWork: Bool {
        switch emptyReason {
        case .noWork, .paused: true
        case .capability, .cap, .network: false
        }
    }
}
