import AnswerRules
import Coding
import Values

/// The answers to some questions about one account.
package struct AccountAnswer: Hashable, Sendable, PackedRecord, CheckedAnswer {
    /// The user, with its imported id, or else with the id that the last check found.
    package var user: UserReference
    /// The name that the last check found.
    package var currentName: ScreenName?
    /// The account under the last name that is known.
    package var mention: Mention
    /// The answer to `dm`.
    package var verdict: Verdict?
    /// Since when the checks have found this verdict without interruption.
    package var since: Timestamp?
    /// The verdict before `since`.
    package var previousVerdict: Verdict?
    /// The lengths of the lists that were read.
    package var followings: Int?
    package var followers: Int?
    /// With `asOf`: the questions whose newest list was read for an alias, so that its length is unknown. The node sets
    /// this, so it is not encoded.
    var listsOfAliases: Set<Question> = []
    /// The oldest of the last checks for the questions.
    package var checkedAt: Timestamp?
    package var flags: Set<AnswerFlag> = []

    package init(user: UserReference, flags: Set<AnswerFlag> = []) {
        self.user = user
        self.flags = flags
        mention = Mention(name: user.screenName.isID ? nil : user.screenName, account: user.accountID)
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var answer = try Self(user: coder.next(\.user), flags: Set(coder.next(\.flags.inOrder)))
        answer.currentName = try coder.next(\.currentName)
        answer.mention = try coder.next(\.mention)
        answer.verdict = try coder.next(\.verdict)
        answer.since = try coder.next(\.since)
        answer.previousVerdict = try coder.next(\.previousVerdict)
        answer.followings = try coder.next(\.followings)
        answer.followers = try coder.next(\.followers)
        answer.checkedAt = try coder.next(\.checkedAt)
        return answer
    }

    /// Whether the account's list counts in the dataset.
    package func hasList(_ question: Question) -> Bool {
        switch question {
        case .dm: false
        case .followings: followings != nil || listsOfAliases.contains(question)
        case .followers: followers != nil || listsOfAliases.contains(question)
        }
    }
}

/// The answer to one question about one user.
package struct QuestionAnswer: Hashable, Sendable, PackedRecord {
    package var verdict: Verdict?
    package var checkedAt: Timestamp?
    /// For `dm`: since when the checks have found this verdict, and the verdict before it.
    package var since: Timestamp?
    package var previousVerdict: Verdict?
    /// When the previous verdict was last found.
    package var previousAt: Timestamp?
    /// The length of the list.
    package var length: Int?
    package var flags: Set<AnswerFlag> = []

    package init(
        verdict: Verdict? = nil, checkedAt: Timestamp? = nil, since: Timestamp? = nil, previousVerdict: Verdict? = nil,
        previousAt: Timestamp? = nil, length: Int? = nil, flags: Set<AnswerFlag> = []
    ) {
        self.verdict = verdict
        self.checkedAt = checkedAt
        self.since = since
        self.previousVerdict = previousVerdict
        self.previousAt = previousAt
        self.length = length
        self.flags = flags
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            verdict: coder.next(\.verdict), checkedAt: coder.next(\.checkedAt), since: coder.next(\.since),
            previousVerdict: coder.next(\.previousVerdict), previousAt: coder.next(\.previousAt),
            length: coder.next(\.length),
            flags: Set(coder.next(\.flags.inOrder)))
    }

    /// The newer of this answer and an alias's. Its last change covers only that one user; ``AccountHistory`` covers
    /// the whole account.
    package func orNewer(_ other: QuestionAnswer) -> QuestionAnswer {
        guard let otherTime = other.checkedAt else { return self }
        guard let ownTime = checkedAt else { return other }
        return (ownTime, verdict?.rawValue ?? 0) < (otherTime, other.verdict?.rawValue ?? 0) ? other : self
    }
}

extension [QuestionAnswer] {
    /// The last answer that counts, if it was found after `time`.
    package func newest(after time: Timestamp?) -> QuestionAnswer? {
        filter { $0.checkedAt ?? .never > time ?? .never && $0.flags.isDisjoint(with: [.unconfirmed, .conditional]) }
            .max { $0.checkedAt ?? .never < $1.checkedAt ?? .never }
    }
}

extension AccountAnswer {
    /// Whether the last check has found an account that may be shown.
    package var showsProfile: Bool { checkedAt != nil && AccountAbsence(verdict: verdict, flags: flags) == nil }
}
