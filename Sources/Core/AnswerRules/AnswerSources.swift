import Values

/// The answers that one row can have: from its look-up, from a group's page, and from an earlier answer table. This is
/// the one place that decides which of them wins.
///
/// The newest source wins: the look-up, then the page, then the earlier table. An older source fills what a look-up has
/// left open, so a failure never erases an answer.
package struct AnswerSources<Answer: CheckedAnswer> {
    package enum Winner {
        /// The look-up stands as it is, even if it has no answer.
        case lookUp
        /// The account has gone or opted out since the page listed it, so nothing of the page counts.
        case lookUpWithoutPage
        case lookUpWithPageVerdict(Answer)
        /// A list was read, and only the verdict comes from the earlier table.
        case lookUpWithEarlierVerdict(Answer)
        case page(Answer)
        /// The row was not meant to be looked up: its answer is young enough, or the limit was reached.
        case earlier(Answer)
        /// The look-up has found nothing. The answer has the flag `failed` or `notChecked`, which says why.
        case earlierAsFallback(Answer)
    }

    /// `nil` if no look-up was planned, or the row names no account.
    package var lookUp: Answer?
    /// The page's answer, if it has everything that the check asks for.
    package var wholePage: Answer?
    /// The page's answer, even if incomplete. Set only when the rows come from pages and not from a file.
    package var pageEntry: Answer?
    package var earlier: Answer?
    /// Whether `earlier` answers every question.
    package var isEarlierWhole: Bool = false
    /// Whether a limit has ended the look-ups on the account's platform.
    package var isLimitReached: Bool = false
    private let asksForVerdict: Bool

    package init(questions: [Question]) { asksForVerdict = questions.contains(.dm) }

    package var winner: Winner {
        if let wholePage, lookUp?.checkedAt == nil { return .page(wholePage) }
        let isBeyondLimit: Bool = isLimitReached && lookUp?.flags.contains(.notChecked) == true
        let isSkipped: Bool = lookUp == nil || isBeyondLimit
        if let earlier, isEarlierWhole, isSkipped { return .earlier(earlier) }
        guard let lookUp else { return .lookUp }
        if let pageEntry { return completing(lookUp, fromPage: pageEntry) }
        if let earlier { return completing(lookUp, fromTable: earlier) }
        return .lookUp
    }

    private func completing(_ lookUp: Answer, fromPage page: Answer) -> Winner {
        guard !lookUp.isAbsent else { return .lookUpWithoutPage }
        guard lacksVerdict(lookUp), page.verdict != nil else { return .lookUp }
        var answer: Answer = lookUp
        answer.verdict = page.verdict
        answer.checkedAt = page.checkedAt
        answer.flags.formUnion(page.flags)
        return .lookUpWithPageVerdict(answer)
    }

    private func completing(_ lookUp: Answer, fromTable earlier: Answer) -> Winner {
        let gaps: Set<AnswerFlag> = [.notChecked, .failed]
        guard !lookUp.flags.isDisjoint(with: gaps) else { return .lookUp }
        if lookUp.checkedAt == nil {
            var answer: Answer = earlier
            answer.flags = lookUp.flags.intersection(gaps).union(earlier.flags.subtracting(gaps))
            return .earlierAsFallback(answer)
        }
        guard lacksVerdict(lookUp), earlier.verdict != nil else { return .lookUp }
        var answer: Answer = lookUp
        answer.verdict = earlier.verdict
        answer.since = earlier.since
        answer.previousVerdict = earlier.previousVerdict
        answer.checkedAt = earlier.checkedAt
        answer.flags.formUnion(
            earlier.flags.intersection([.followingOnly, .conditional, .unconfirmed, .disputed, .demo]))
        return .lookUpWithEarlierVerdict(answer)
    }

    private func lacksVerdict(_ answer: Answer) -> Bool { asksForVerdict && answer.verdict == nil }
}

extension AnswerSources.Winner: Equatable where Answer: Equatable {}
extension AnswerSources.Winner: Sendable where Answer: Sendable {}
