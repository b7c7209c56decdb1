import Values

/// Which earlier checks are recent enough to be reused. This is the one place that decides it.
package struct Freshness: Hashable, Sendable {
    /// Checks up to this time are too old; `nil` if none is.
    private let staleUpTo: Timestamp?

    /// - Parameters:
    ///   - maxAgeSeconds: the age at which an answer is too old when the question is asked; `nil` for no limit.
    ///   - recheckedUpTo: a recheck wants all answers up to this time renewed.
    package init(maxAgeSeconds: Int?, askedAt: Timestamp?, recheckedUpTo: Timestamp? = nil) {
        let aged: Timestamp? = maxAgeSeconds.flatMap { askedAt?.adding(seconds: -$0) }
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
