import Coding
import Values

/// One verdict of a built-in service about a user.
package struct PastCheck: Hashable, Sendable, PackedRecord {
    package var at: Timestamp
    package var question: Question
    package var verdict: Verdict
    /// The name under which the check found the account.
    package var name: ScreenName?
    /// Whether the check read a complete list, so that a missing entry means an unfollow.
    package var isWholeList: Bool
    /// Whether the check found the account gone or opted out.
    package var isAbsent: Bool
    /// Whether the check found the name unused, before any check had found the account. Such a result describes only
    /// the name.
    package var isAboutName: Bool = false

    package init(
        at: Timestamp, question: Question, verdict: Verdict, name: ScreenName? = nil, isWholeList: Bool, isAbsent: Bool,
        isAboutName: Bool = false
    ) {
        self.at = at
        self.question = question
        self.verdict = verdict
        self.name = name
        self.isWholeList = isWholeList
        self.isAbsent = isAbsent
        self.isAboutName = isAboutName
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            at: coder.next(\.at), question: coder.next(\.question), verdict: coder.next(\.verdict),
            name: coder.next(\.name), isWholeList: coder.next(\.isWholeList), isAbsent: coder.next(\.isAbsent),
            isAboutName: coder.next(\.isAboutName))
    }
}

/// An account in a user's follower or following list, with the periods in which it was listed.
package struct ListedPeriods: Hashable, Sendable, PackedRecord {
    package var other: Mention
    /// Alternating start and end times. The last period has no end if the account is still listed.
    package var times: [Timestamp]

    package init(other: Mention, times: [Timestamp]) {
        self.other = other
        self.times = times
    }

    package func contains(_ time: Timestamp) -> Bool { !times.count { $0 <= time }.isMultiple(of: 2) }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(other: coder.next(\.other), times: coder.next(\.times))
    }
}

/// The period that `dataset changes` reports on.
package enum ChangePeriod: Sendable {
    case since(Timestamp)
    /// From the answer that one check of the dataset got for an account, to the answer that the next check got.
    case between(DatasetCheck, DatasetCheck)

    /// The earliest time at which a check can have found a change of this period.
    package var start: Timestamp {
        switch self {
        case .since(let time): time
        case .between(let previous, _): previous.startedAt
        }
    }

    /// The start of the dataset's last check, or of the whole period.
    package var lastStart: Timestamp { if case .between(_, let last) = self { last.startedAt } else { start } }
}

/// The history of an account: the checks of all users that have its id, in order of time.
///
/// Each user's checks are stored only in its own shard. A reader fetches them all and merges them here.
package struct AccountHistory: Sendable {
    package struct Change: Hashable, Sendable {
        package let at: Timestamp
        package let from: String
        package let to: String
    }

    /// An account has entered or left a list between two readings.
    package typealias ListChange = (period: ClosedRange<Timestamp>, isListed: Bool)

    /// `user` is an index into the users that were passed to the initializer.
    private let checks: [(user: Int, check: PastCheck)]
    /// The checks that show whether the account existed and was visible.
    private let presence: [PastCheck]

    /// - Parameter checksOfUsers: the checks of the row's own user, followed by those of its aliases.
    package init(_ checksOfUsers: [[PastCheck]]) {
        let all: [(user: Int, check: PastCheck)] = checksOfUsers.enumerated()
            .flatMap { user, checks in checks.map { (user, $0) } }
            .enumerated().sorted { ($0.element.1.at, $0.offset) < ($1.element.1.at, $1.offset) }.map(\.element)
        checks = all.filter { $0.user == 0 || !$0.check.isAboutName }
        // Keep the "name unused" results of the user that first found the account: it may have been deactivated until
        // then.
        let finder: Int? = all.first { !$0.check.isAboutName }?.user
        presence = all.filter { $0.check.verdict != .unknown && ($0.user == finder || !$0.check.isAboutName) }
            .map(\.check)
    }

    /// The answers to `dm`. As in ``AccountState``, the last is replaced if a later check found the account gone or opted out.
    private var verdicts: [PastCheck] { withLaterAbsence(checks.map(\.check).filter { $0.question == .dm }) }

    private func withLaterAbsence(_ found: [PastCheck]) -> [PastCheck] {
        guard let last = found.last, !last.isAbsent, let newest = presence.last,
            var absence = presence.reversed().prefix(while: { $0.isAbsent && $0.at > last.at }).last
        else { return found }
        absence.verdict = newest.verdict
        return found + [absence]
    }

    // MARK: Rows

    /// Rebuilds an answer for a past time from the checks of all aliases. A shard cannot, because it knows only their
    /// current state.
    package func setPastState(of answer: inout AccountAnswer, asking questions: [Question]) {
        if let (_, last) = checks.last(where: { $0.check.name != nil }) {
            answer.mention.name = last.name
            answer.mention.at = last.at
        }
        var state = AccountState(lastCheck: presence.last.map { QuestionAnswer($0) })
        for question in questions {
            let last: (user: Int, check: PastCheck)? = checks.last { $0.check.question == question }
            var found: QuestionAnswer = last.map { QuestionAnswer($0.check) } ?? QuestionAnswer(flags: [.notChecked])
            if found.verdict == .listed, state.lastCheck?.absence(replacing: found) == nil {
                answer.listsOfAliases.insert(question)
                if last?.user == 0 { found.length = question == .followings ? answer.followings : answer.followers }
            }
            state[question] = found
        }
        answer.flags.subtract([.notChecked, .optedOut, .protected, .suspended, .nonexistent, .listSkipped])
        answer.checkedAt = nil
        state.fill(&answer)
    }

    /// Sets the answer's previous verdict and time of change from the checks of all aliases.
    package func setLastChange(of answer: inout AccountAnswer) {
        let verdicts: [PastCheck] = verdicts
        guard !verdicts.isEmpty else { return }
        let previous: Int? = verdicts.lastIndex { $0.verdict != answer.verdict }
        answer.previousVerdict = previous.map { verdicts[$0].verdict }
        // A conditional or unconfirmed verdict is not in the history, so it keeps its own time.
        answer.since = verdicts.dropFirst(previous.map { $0 + 1 } ?? 0).first?.at ?? answer.since
    }

    // MARK: Changes

    /// The range of check times in which a change counts for `period`. If the dataset asks several questions, each
    /// bound is the time of the latest of their answers.
    ///
    /// - Parameter usualMaxAge: the dataset's default `maxAge` on the account's platform, in seconds.
    package func times(
        in period: ChangePeriod, for questions: [Question], usualMaxAge: Int?, by clocks: ClockHistory
    ) -> Range<Timestamp> {
        let endless = Timestamp(milliseconds: .max)
        guard case .between(let previous, let last) = period else { return period.start..<endless }
        var first: Timestamp = .never
        var end: Timestamp = .never
        for question in questions {
            let times: [Timestamp] = checks.filter { $0.check.question == question }.map(\.check.at)
            let known: Timestamp = min(
                previous.answerTime(among: times, usualMaxAge: usualMaxAge, by: clocks) ?? endless, last.startedAt)
            first = max(first, known.next)
            end = max(end, last.answerTime(among: times, usualMaxAge: usualMaxAge, by: clocks)?.next ?? endless)
        }
        return first..<max(first, end)
    }

    package func firstCheck(in times: Range<Timestamp>) -> Timestamp? {
        checks.map(\.check.at).first { times.contains($0) }
    }

    /// The time of the check that decided, at `time`, who could write to the account. That is the last check of `dm`, or
    /// for an absent account the first that found this kind of absence. Opting out leaves `canWrite` unknown, and being gone
    /// does not.
    package func decidingCheck(at time: Timestamp) -> Timestamp? {
        let known: [PastCheck] = presence.filter { $0.at <= time }
        guard let last = known.last, last.isAbsent else { return known.last { $0.question == .dm }?.at }
        return known.reversed().prefix { $0.verdict == last.verdict }.last?.at
    }

    /// Whether a check in this range has found the account again, after it was gone or had opted out.
    package func hasReturned(in times: Range<Timestamp>) -> Bool {
        zip(presence, presence.dropFirst()).contains { $0.isAbsent && !$1.isAbsent && times.contains($1.at) }
    }

    package var verdictChanges: [Change] { Self.changes(in: verdicts.map { ($0.at, $0.verdict.name) }) }

    /// The changes in the outcomes of these questions by which the account has gone, has opted out, or has come back.
    package func absenceChanges(for questions: [Question]) -> [Change] {
        let outcomes: [PastCheck] = withLaterAbsence(
            checks.map(\.check).filter { questions.contains($0.question) && $0.verdict != .unknown })
        return zip(outcomes, outcomes.dropFirst()).filter { ($0.isAbsent || $1.isAbsent) && $0.verdict != $1.verdict }
            .map { Change(at: $1.at, from: $0.verdict.name, to: $1.verdict.name) }
    }

    package var nameChanges: [Change] {
        Self.changes(in: checks.compactMap { _, check in check.name.map { (check.at, $0.folded) } })
    }

    private static func changes(in values: [(at: Timestamp, text: String)]) -> [Change] {
        zip(values, values.dropFirst()).filter { $0.text != $1.text }
            .map { Change(at: $1.at, from: $0.text, to: $1.text) }
    }

    // MARK: Lists

    /// The list readings that are needed to find changes since a time: all later ones, and back to the last complete
    /// earlier one.
    package func lists(for question: Question, since: Timestamp) -> [(user: Int, check: PastCheck)] {
        let all: [(user: Int, check: PastCheck)] = checks.filter { $1.question == question && $1.verdict == .listed }
        let start: Int = all.lastIndex { $1.at < since && $1.isWholeList } ?? 0
        return all.count - start < 2 || all.last?.check.at ?? since < since ? [] : Array(all[start...])
    }

    /// Whether this account's own absence explains why it left or re-entered somebody's list. If it was gone or had
    /// opted out, that is no follow or unfollow. The check nearest in time to the list's reading decides.
    package func explains(_ change: ListChange) -> Bool {
        let start: Timestamp = change.period.lowerBound
        let end: Timestamp = change.period.upperBound
        let candidates: [PastCheck] = presence.filter { change.isListed ? $0.at < end : $0.at > start }
        func distance(_ check: PastCheck) -> Int64 {
            abs(check.at.milliseconds - (change.isListed ? start : end).milliseconds)
        }
        return candidates.min { distance($0) < distance($1) }?.isAbsent == true
            || change.isListed && candidates.contains { $0.at > start && $0.isAbsent }
    }

    /// Finds between which readings an account entered or left a list. The first reading shows no change, and an
    /// incomplete one shows no departure.
    ///
    /// - Parameter periods: when the account was listed, for each alias of the list's owner.
    package static func changes(
        of periods: [(user: Int, periods: ListedPeriods)], in lists: [(user: Int, check: PastCheck)]
    )
        -> [ListChange]
    {
        var changes: [ListChange] = []
        var last: (at: Timestamp, isListed: Bool)?
        for (user, list) in lists {
            let isListed: Bool = periods.contains { $0.user == user && $0.periods.contains(list.at) }
            guard isListed || list.isWholeList else { continue }
            if let last, last.isListed != isListed { changes.append((last.at...list.at, isListed)) }
            last = (list.at, isListed)
        }
        return changes
    }
}

extension QuestionAnswer {
    fileprivate init(_ check: PastCheck) {
        self.init(verdict: check.verdict, checkedAt: check.at)
        if check.isAbsent, check.verdict == .protected { flags.insert(.optedOut) }
        if check.verdict == .skipped { flags.insert(.listSkipped) }
    }
}

extension Timestamp {
    /// One millisecond later.
    package var next: Timestamp { Timestamp(milliseconds: milliseconds + 1) }
}
