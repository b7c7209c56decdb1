/// An API call that a volunteer requests.
package enum VolunteerCall: Hashable, Sendable {
    case register
    case listServices
    case listLeases
    case lease(LeaseRequest, key: String)
    case renew(lease: String)
    case report(lease: String, Report)
    case giveBack(lease: String)
}

/// An action that a volunteer's runner must perform.
package enum VolunteerEffect: Hashable, Sendable {
    /// Make a call and deliver its outcome.
    case call(CallID, VolunteerCall)
    /// Run the checker on users of a lease.
    case check(lease: String, [UserReference])
    /// The same for a service of the schema `users`.
    case list(lease: String, ListJob)
    /// Cancel the checker's run for a lease. Its further output is ignored.
    case abandon(lease: String)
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
    /// It was asked to, or it reached the limit of its run.
    case stopped
    /// It failed. The message gives the cause and a remedy.
    case failed(String)
}
