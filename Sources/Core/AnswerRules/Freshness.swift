import Values

/// Which earlier checks are recent enough to be reused. This is the one place that decides it.
package struct Freshness: Hashable, Sendable {
    /// Checks up to this time are too old; `nil` if none is.
    private let staleUpTo: Timestamp?

    /// - Parameters:
    ///   - maxAgeSeconds: the age at which an answer is too old when the question is asked; `nil` for no limit.
    ///   - recheckedUpTo: a recheck wants all answers up to this time renewed.
    ///   - clocks: the history of the cluster that has stamped the times.
    package init(
        maxAgeSeconds: Int?, askedAt: Timestamp?, recheckedUpTo: Timestamp? = nil, clocks: ClockHistory = ClockHistory()
    ) {
        let aged: Timestamp? = maxAgeSeconds.flatMap { age in askedAt.map { clocks.time(age, before: $0) } }
        staleUpTo = aged.map { max($0, recheckedUpTo ?? $0) } ?? recheckedUpTo
    }

    package func accepts(_ checkedAt: Timestamp) -> Bool { staleUpTo.map { checkedAt > $0 } ?? true }

    /// Whether an account that is missing from a group needs a new check, however young its last one is. Only a check
    /// after the reading tells an account that has left from one that has gone since.
    package static func needsCheck(afterReadingAt readAt: Timestamp, checkedAt: Timestamp, showedProfile: Bool) -> Bool
    {
        checkedAt < readAt && showedProfile
    }
}
