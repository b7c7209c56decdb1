import AnswerRules
import Values

/// The state of a dataset's account at one time. The table, the graph and the counts are all derived from it.
///
/// Datasets ask different questions at different times, but an account has one state. So a check that finds it gone or
/// opted out replaces the older answers to the other questions.
package struct AccountState {
    /// The last answer to each question of the dataset.
    package var answers: [Question: QuestionAnswer] = [:]
    /// The last check, for any question, that has shown whether the account exists and is visible.
    package var lastCheck: QuestionAnswer?

    package init(answers: [Question: QuestionAnswer] = [:], lastCheck: QuestionAnswer? = nil) {
        self.answers = answers
        self.lastCheck = lastCheck
    }

    package func fill(_ row: inout AccountAnswer) {
        for question in answers.keys {
            guard let answer = answer(to: question) else { continue }
            row.flags.formUnion(answer.flags)
            row.checkedAt = [row.checkedAt, answer.checkedAt].compactMap(\.self).min()
            switch question {
            case .dm:
                row.verdict = answer.verdict
                row.since = answer.since
                row.previousVerdict = answer.previousVerdict
            case .followings: row.followings = answer.length
            case .followers: row.followers = answer.length
            }
            if answers[.dm] == nil, let word = answer.verdict.flatMap({ AnswerFlag(rawValue: $0.name) }) {
                row.flags.insert(word)
            }
        }
    }

    private func answer(to question: Question) -> QuestionAnswer? {
        guard let answer = answers[question] else { return nil }
        if let absence = lastCheck?.absence(replacing: answer) { return absence }
        let isBack: Bool =
            question != .dm && answer.isAbsent && lastCheck?.isAbsent == false
            && Array(answers.values).newest(after: answer.checkedAt)?.isAbsent == false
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
