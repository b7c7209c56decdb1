import AnswerRules
import Values

/// The state of a dataset's account at one time. The table, the graph and the counts are all derived from it.
///
/// Datasets ask different questions at different times, but an account has one state. So a check that finds it gone or
/// opted out replaces the older answers to the other questions.
package struct AccountState {
    /// The last answer to each question of the dataset.
    private var dm: QuestionAnswer?, followings: QuestionAnswer?, followers: QuestionAnswer?
    /// The last check, for any question, that has shown whether the account exists and is visible.
    package var lastCheck: QuestionAnswer?

    package init(lastCheck: QuestionAnswer? = nil) { self.lastCheck = lastCheck }

    package subscript(question: Question) -> QuestionAnswer? {
        get {
            switch question {
            case .dm: dm
            case .followings: followings
            case .followers: followers
            }
        }
        set {
            switch question {
            case .dm: dm = newValue
            case .followings: followings = newValue
            case .followers: followers = newValue
            }
        }
    }

    package func fill(_ row: inout AccountAnswer) {
        for question in Question.allCases {
            guard let answer = answer(to: question) else { continue }
            row.flags.formUnion(answer.flags)
            if let at = answer.checkedAt { row.checkedAt = min(row.checkedAt ?? at, at) }
            switch question {
            case .dm:
                row.verdict = answer.verdict
                row.since = answer.since
                row.previousVerdict = answer.previousVerdict
            case .followings: row.followings = answer.length
            case .followers: row.followers = answer.length
            }
            if dm == nil, let word = answer.verdict.flatMap({ AnswerFlag(rawValue: $0.name) }) {
                row.flags.insert(word)
            }
        }
    }

    private func answer(to question: Question) -> QuestionAnswer? {
        guard let answer = self[question] else { return nil }
        if let absence = lastCheck?.absence(replacing: answer) { return absence }
        let isBack: Bool =
            question != .dm && answer.isAbsent && lastCheck?.isAbsent == false
            && [dm, followings, followers].compactMap(\.self).newest(after: answer.checkedAt)?.isAbsent == false
        // The account has come back after an absence, and its list has not been read since.
        return isBack ? QuestionAnswer(checkedAt: answer.checkedAt, flags: [.notChecked]) : answer
    }
}

extension QuestionAnswer {
    /// Whether the account was gone or had opted out. Always `false` for demo results, which may differ between
    /// questions.
    package var isAbsent: Bool {
        AccountAbsence(verdict: verdict, isOptedOut: flags.contains(.optedOut)) != nil && !flags.contains(.demo)
    }

    /// If this check found the account gone or opted out, returns the answer that replaces `older`, in which it was
    /// still present.
    package func absence(replacing older: QuestionAnswer) -> QuestionAnswer? {
        guard isAbsent, !older.isAbsent, let at = checkedAt, older.checkedAt ?? at < at else { return nil }
        return QuestionAnswer(
            verdict: verdict, checkedAt: at, since: at, previousVerdict: older.verdict,
            flags: flags.intersection([.optedOut]).union(older.flags.intersection([.failed])))
    }
}

extension Timestamp {
    /// A time that is earlier than every check.
    package static let never = Timestamp(milliseconds: 0)
}
