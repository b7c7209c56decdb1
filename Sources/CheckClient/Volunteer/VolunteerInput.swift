import Foundation

/// Identifies one call of a volunteer.
package struct CallID: Hashable, Sendable {
    package let rawValue: Int
}

/// An input to a volunteer's state machine.
package enum VolunteerInput: Sendable {
    case start
    /// A call ended; `nodeTime` is the node's clock when it answered.
    case answer(CallID, VolunteerAnswer, nodeTime: Date? = nil)
    /// The checker gave a result for a user of a lease.
    case found(lease: String, CheckResult)
    /// A platform's checker made progress on a list.
    case step(lease: String, ListStep)
    /// The checker's run for a lease ended. `failure` is `nil` unless it failed.
    case runEnded(lease: String, failure: String?)
    /// The checker wrote something other than a result.
    case remark(lease: String, String)
    /// The checker cannot judge a user.
    case skipped(lease: String, screenName: String)
    /// The platform allows no further request for this long.
    case rateLimited(seconds: Double)
    /// The run of a platform's checker ended early.
    case platformFailed(lease: String, PlatformFailure)
    /// The time asked for has come.
    case wake
    /// Stop cleanly: report existing results and give back the rest. A second stop ends the volunteer at once.
    case stop
}

/// How a call ended.
package enum VolunteerAnswer: Sendable {
    case registered
    case services([OfferedService])
    case leases([Lease])
    case granted(Grant)
    case renewed(Renewal)
    case received(Receipt)
    case givenBack
    case failed(ClientError)
}
