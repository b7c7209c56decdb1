/// A call that a volunteer wants made.
package enum VolunteerCall: Hashable, Sendable {
    case register
    case listServices
    case listLeases
    case lease(LeaseRequest, key: String)
    case renew(lease: String)
    case report(lease: String, Report)
    case giveBack(lease: String)
}

/// What a volunteer wants done.
package enum VolunteerEffect: Hashable, Sendable {
    /// Make a call and tell how it ended.
    case call(CallID, VolunteerCall)
    /// Have the checker look at users of a lease.
    case check(lease: String, [UserReference])
    /// End the checker's run for a lease: what it says no longer counts.
    case abandon(lease: String)
    /// Keep this for the next start.
    case save(SavedWork)
    /// Come back at this time with ``VolunteerInput/wake``; a later effect of this kind replaces it.
    case wake(at: Double)
    /// Tell the person who runs the volunteer.
    case say(VolunteerNotice)
    /// It is over.
    case finished(VolunteerOutcome)
}

/// How a volunteer ended.
package enum VolunteerOutcome: Hashable, Sendable {
    /// It was asked to, or it reached the limit of its run.
    case stopped
    /// It cannot go on: what, why, what to do.
    case failed(String)
}
