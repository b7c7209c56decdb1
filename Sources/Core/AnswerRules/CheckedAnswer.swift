import Values

/// What checks have found about an account, as far as the rules need to know it.
package protocol CheckedAnswer {
    /// The answer to `dm`.
    var verdict: Verdict? { get set }
    /// Since when the checks have found this verdict without interruption.
    var since: Timestamp? { get set }
    /// The verdict before `since`.
    var previousVerdict: Verdict? { get set }
    /// `nil` if no question has an answer.
    var checkedAt: Timestamp? { get set }
    var flags: Set<AnswerFlag> { get set }
}

extension CheckedAnswer {
    /// Whether a check has found the account gone or opted out.
    package var isAbsent: Bool { checkedAt != nil && AccountAbsence(verdict: verdict, flags: flags) != nil }

    /// Whether it comes from an earlier table whose cell `checkedAt` cannot be read.
    package var isUndated: Bool { checkedAt == .undated }
}

extension Timestamp {
    /// The time of a check whose date is unknown. It is older than any other, so that check is repeated first.
    package static let undated: Timestamp = Timestamp(milliseconds: 0)
}
