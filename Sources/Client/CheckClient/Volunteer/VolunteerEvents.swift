import Foundation

/// Identifies one call of a volunteer.
package struct CallID: Hashable, Sendable {
    package let rawValue: Int
}

/// An input to a volunteer's state machine.
///
/// A run of the checker is named after its first lease, with a number added if that lease already has a run.
package enum VolunteerInput: Sendable {
    case start
    /// A call ended; `nodeTime` is the node's clock when it answered.
    case answer(CallID, VolunteerAnswer, nodeTime: Date? = nil)
    /// The checker gave a result for a user.
    case found(run: String, CheckResult)
    /// A platform's checker made progress on a list.
    case step(run: String, ListStep, of: String? = nil)
    /// A run ended. `failure` is `nil` unless it failed.
    case runEnded(run: String, failure: String?)
    /// The checker wrote something other than a result.
    case remark(run: String, String)
    /// The checker cannot judge a user.
    case skipped(run: String, screenName: String)
    /// The platform allows no further request for this long.
    case rateLimited(seconds: Double)
    /// The run of a platform's checker ended early.
    case platformFailed(run: String, PlatformFailure)
    /// The platform cannot be reached, so no lease was taken or resumed.
    case platformUnreachable(String)
    /// The wake-up time was reached.
    case wake
    /// Stop cleanly: report existing results and give back the rest. A second stop ends the volunteer at once.
    case stop
}

/// How a call ended.
package enum VolunteerAnswer: Sendable {
    case registered
    case services([OfferedService])
    case leases([Lease])
    case shown(Lease)
    case granted(Grant)
    case renewed(Renewal)
    case received(Receipt)
    case givenBack
    case failed(ClientError)
}

/// An API call that a volunteer requests.
package enum VolunteerCall: Hashable, Sendable {
    case register
    case listServices
    case listLeases
    case showLease(String)
    case lease(LeaseRequest, key: String)
    case renew(lease: String)
    case report(lease: String, Report)
    case giveBack(lease: String)
}

/// An action that a volunteer's runner must perform.
package enum VolunteerEffect: Hashable, Sendable {
    /// Make a call and deliver its outcome.
    case call(CallID, VolunteerCall)
    /// Begin a run of the checker on these users.
    case check(run: String, [UserReference])
    /// Begin a run of the checker that reads lists.
    case list(run: String, ListJob)
    /// Cancel a run. Its further output is ignored.
    case abandon(run: String)
    /// Save the state for the next start.
    case save(SavedWork)
    /// Deliver ``VolunteerInput/wake`` at this time. Replaces the previous wake-up.
    case wake(at: Double)
    /// Show a notice to the user.
    case say(VolunteerNotice)
    /// The volunteer has ended.
    case finished(VolunteerOutcome)
}

/// How a volunteer ended.
package enum VolunteerOutcome: Hashable, Sendable {
    /// It was stopped, or it reached the limit of its run.
    case stopped
    /// It failed. The message gives the cause and a remedy.
    case failed(String)
}

/// A message for the person who runs a volunteer.
package enum VolunteerNotice: Hashable, Sendable {
    /// A reason for waiting. Each is announced once, until the volunteer makes progress.
    package enum Wait: Hashable, Sendable {
        case registering, listing, leasing, reporting, quarantine, throttle
        /// The volunteer has had the waiting users before, and does not get them again yet.
        case coolDown
        /// No users wait to be checked.
        case work
        /// The platform's limit is used up.
        case window
        /// The volunteer's own limit per day is reached.
        case dailyLimit
        /// The client has got as many users as its capability declares for one window.
        case ownLimit
        /// The budget of the client's network is used up.
        case network
        /// An operator has paused the service.
        case pause
        /// Other processes with the same profile hold leases.
        case others
        /// Nobody confirms its results.
        case confirmation
    }

    case registered
    case resumed(leases: Int, users: Int)
    case granted(leases: Int, users: Int)
    case reported(accepted: Int, remaining: Int)
    case rowRefused(screenName: String?, reason: String)
    case moreRefused(rows: Int)
    case reportRefused(rows: Int, String)
    case leasesLost(LostLeases)
    case leaseOver(users: Int)
    case unanswered(users: Int)
    case listGivenBack(screenName: String, String)
    case serviceLeftOut(String)
    /// The platform shows no lists, and the volunteer goes on with verdicts.
    case listsRefused(String)
    case checkerRemark(String)
    case notAsked(screenName: String)
    case moreRemarks
    case checkerFailed(String)
    /// The checker fails or hangs because of this user.
    case failsOn(screenName: String, String)
    /// The checker has failed on this user, but may be down.
    case givenBackInDoubt(screenName: String, String)
    case resting(failures: Int, seconds: Double)
    case waiting(Wait, String)
    case registeringAgain
    case notSaved
    case limitReached(users: Int)

    /// Whether something went wrong.
    package var isWarning: Bool {
        switch self {
        case .registered, .resumed, .granted, .reported, .waiting(.work, _), .waiting(.window, _),
            .waiting(.ownLimit, _), .waiting(.network, _), .waiting(.pause, _), .waiting(.dailyLimit, _),
            .waiting(.confirmation, _), .limitReached:
            false
        case .rowRefused, .moreRefused, .reportRefused, .leasesLost, .leaseOver, .unanswered, .checkerRemark, .notAsked,
            .moreRemarks, .checkerFailed, .failsOn, .givenBackInDoubt, .resting, .waiting, .registeringAgain, .notSaved,
            .listGivenBack, .serviceLeftOut, .listsRefused:
            true
        }
    }
}

extension VolunteerNotice: CustomStringConvertible {
    package var description: String {
        switch self {
        case .registered: "registered"
        case .resumed(let leases, let users):
            "resuming \(count(leases, "lease")), \(count(users, "user")) left"
        case .granted(let leases, let users): "took \(count(leases, "lease")), \(count(users, "user"))"
        case .reported(let accepted, let remaining):
            "reported \(count(accepted, "user")), \(remaining) left of the lease"
        case .rowRefused(let name, let reason): "the result for \(name ?? "a user") was refused: \(reason)"
        case .moreRefused(let rows): "the cluster refused \(count(rows, "more result")) of the same report"
        case .reportRefused(let rows, let reason):
            "the cluster refused a report of \(count(rows, "result")) (\(reason)); those users are given back"
        case .leasesLost(let lost): text(for: lost)
        case .leaseOver(let users):
            "a lease reached its time limit before the checker had finished; giving \(count(users, "user")) back"
        case .unanswered(let users): "the checker gave no result for \(count(users, "user")); another volunteer can try"
        case .listGivenBack(let name, let reason): "the list of \(name) is given back: \(reason)"
        case .listsRefused(let reason): "only verdicts are checked, and no lists: \(reason)"
        case .checkerRemark(let text), .serviceLeftOut(let text): text
        case .notAsked(let name):
            "the checker reported on \(name), which it was not asked about; that result is ignored"
        case .moreRemarks: "further messages are not shown; a checker must write only results to its standard output"
        case .checkerFailed(let reason): "the checker failed: \(reason)"
        case .failsOn(let name, let reason):
            "the checker fails on \(name) (\(reason)), so that user is given back; it should answer \"unknown\" for "
                + "an account that it cannot judge"
        case .givenBackInDoubt(let name, let reason):
            "the checker has failed on \(name) (\(reason)), so that user is given back; the account may be the cause, or "
                + "the checker may be down"
        case .resting(let failures, let seconds):
            "the checker failed \(failures) times in a row; trying again in \(Wording.duration(seconds: seconds))"
        case .waiting(_, let reason): reason
        case .registeringAgain: "the cluster does not know this volunteer; registering again"
        case .limitReached(let users):
            "the limit of \(count(users, "user")) is reached; run the command again to check more"
        case .notSaved:
            "cannot save the state beside the profile, so a restart may repeat look-ups; check that the disk has space"
        }
    }

    private func text(for lost: LostLeases) -> String {
        let leases: String = count(lost.leases, "lease")
        let cause: String =
            if let refusal = lost.refusal {
                "the cluster no longer accepts \(leases) (\(refusal))"
            } else if lost.wasAsleep {
                "\(leases) expired while this computer was asleep"
            } else {
                "\(leases) expired or ended before the work was done"
            }
        var effects: [String] = []
        if lost.droppedResults > 0 {
            effects.append(
                "\(count(lost.droppedResults, "result")) \(lost.droppedResults == 1 ? "was" : "were") dropped")
        }
        if lost.keptResults > 0 {
            effects.append("this volunteer keeps \(count(lost.keptResults, "paid result")) for later")
        }
        return
            "\(cause); \(effects.isEmpty ? "the unfinished users will be leased again" : effects.joined(separator: ", and "))"
    }

    private func count(_ number: Int, _ noun: String) -> String { "\(number) \(noun)\(number == 1 ? "" : "s")" }
}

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

/// A volunteer's counters.
package struct VolunteerTotals: Hashable, Sendable {
    /// Users handed to the checker, less those that the platform certainly did not look up. Users in lists count too if
    /// they cost money.
    package var checked = 0
    /// Users whose result the cluster accepted.
    package var accepted = 0
    /// Users in the lists that were reported.
    package var relations = 0
    /// Rows that the cluster refused.
    package var refused = 0
    /// Leases taken, including resumed ones.
    package var leases = 0
    /// Failures of the checker.
    package var crashes = 0
    package var outlook = Outlook()

    package init() {}
}
