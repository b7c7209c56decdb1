import Values

/// Whether the vouched clients that are at work can be expected to confirm some waiting results.
package enum RootProspect: Hashable, Sendable {
    /// None of them has failed at these users.
    case expected
    /// One has given them back, and may still succeed. The other volunteers get them next.
    case uncertain
    /// The users are treated as if no vouched client were at work.
    case none

    /// - Parameters:
    ///   - hasAnswered: whether a vouched client has reported on them without deciding, as with `unknown` or a short list.
    ///   - isReturned: whether a vouched client has given them back.
    ///   - seconds: how long the results have waited.
    package init(hasAnswered: Bool, isReturned: Bool, after seconds: Int, _ settings: ServiceSettings) {
        if hasAnswered || isReturned && seconds >= settings.patienceSeconds {
            self = .none
        } else {
            self = isReturned ? .uncertain : .expected
        }
    }
}

extension ServiceSettings {
    /// How long results are kept for a vouched client that fails. The others need time too, before the users fail.
    package var patienceSeconds: Int { min(TrustLimits.patienceSeconds, maxWaitSeconds / 2) }
}
