import Coding

/// One verdict of a built-in service about a user.
package struct PastCheck: Hashable, Sendable, PackedRecord {
    package var at: Timestamp
    package var question: Question
    package var verdict: Verdict
    /// The name under which it found the account.
    package var name: ScreenName?
    /// Whether it has a list that shows who has left.
    package var isWholeList: Bool
    /// Whether it found the account gone or opted out.
    package var isAbsent: Bool
    /// Whether it found nobody under the user's name before any check found the account. That says nothing about the account.
    package var isAboutName: Bool = false

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            at: coder.next(\.at), question: coder.next(\.question), verdict: coder.next(\.verdict),
            name: coder.next(\.name), isWholeList: coder.next(\.isWholeList), isAbsent: coder.next(\.isAbsent),
            isAboutName: coder.next(\.isAboutName))
    }
}

/// Another account in the lists of one user, with the periods in which they had it.
package struct ListedPeriods: Hashable, Sendable, PackedRecord {
    package var other: Mention
    /// A start, its end, the next start, and so on. An open period has no end.
    package var times: [Timestamp]

    func contains(_ time: Timestamp) -> Bool { !times.count { $0 <= time }.isMultiple(of: 2) }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(other: coder.next(\.other), times: coder.next(\.times))
    }
}

/// The one history of an account: the checks of all its users, in the order of time (I12).
///
/// Each user's shard owns that user's checks, and nobody keeps a copy. A reader fetches them all and merges them here.
package struct AccountHistory: Sendable {
    package struct Change: Hashable, Sendable {
        package let at: Timestamp
        package let from: String
        package let to: String
    }

    /// `user` is the place of the check's user among those that were given.
    private let checks: [(user: Int, check: PastCheck)]

    /// - Parameter checksOfUsers: first those of the row's own user. Only its name is the row's.
    package init(_ checksOfUsers: [[PastCheck]]) {
        checks = checksOfUsers.enumerated().flatMap { user, checks in
            checks.filter { user == 0 || !$0.isAboutName }.map { (user, $0) }
        }
        .enumerated().sorted { ($0.element.1.at, $0.offset) < ($1.element.1.at, $1.offset) }.map(\.element)
    }

    private var verdicts: [PastCheck] { checks.map(\.check).filter { $0.question == .dm } }

    /// Gives an answer the last change that any user has seen. For an earlier time it also gives it the verdict and the name,
    /// because a user knows only the present state of its aliases.
    package func complete(_ answer: inout AccountAnswer, asksDM: Bool, isPresent: Bool) {
        if !isPresent, let (_, last) = checks.last(where: { $0.check.name != nil }) {
            (answer.mention.name, answer.mention.at) = (last.name, last.at)
        }
        let verdicts: [PastCheck] = asksDM ? verdicts : []
        if !isPresent, let last = verdicts.last {
            if answer.verdict == nil { answer.flags.remove(.notChecked) }
            answer.verdict = last.verdict
        }
        guard !verdicts.isEmpty else { return }
        let previous: Int? = verdicts.lastIndex { $0.verdict != answer.verdict }
        answer.previousVerdict = previous.map { verdicts[$0].verdict }
        // A conditional or unconfirmed verdict is in no history, and keeps its own time.
        answer.since = verdicts.dropFirst(previous.map { $0 + 1 } ?? 0).first?.at ?? answer.since
    }

    package func verdictChanges(since: Timestamp) -> [Change] {
        Self.changes(in: verdicts.map { ($0.at, $0.verdict.name) }, since: since)
    }

    package func nameChanges(since: Timestamp) -> [Change] {
        Self.changes(in: checks.compactMap { _, check in check.name.map { (check.at, $0.folded) } }, since: since)
    }

    private static func changes(in values: [(at: Timestamp, text: String)], since: Timestamp) -> [Change] {
        zip(values, values.dropFirst()).filter { $1.at >= since && $0.text != $1.text }
            .map { Change(at: $1.at, from: $0.text, to: $1.text) }
    }

    // MARK: Lists

    /// The lists for a question that can show a change since a time: those since then, and back to the last whole one before.
    package func lists(for question: Question, since: Timestamp) -> [(user: Int, check: PastCheck)] {
        let all: [(user: Int, check: PastCheck)] = checks.filter { $1.question == question && $1.verdict == .listed }
        let start: Int = all.lastIndex { $1.at < since && $1.isWholeList } ?? 0
        return all.count - start < 2 || all.last?.check.at ?? since < since ? [] : Array(all[start...])
    }

    /// Whether the account was gone or had opted out at the end of a period, as far as the nearest check since its start shows.
    package func wasAbsent(atEndOf period: ClosedRange<Timestamp>) -> Bool {
        func distance(_ check: PastCheck) -> Int64 { abs(check.at.milliseconds - period.upperBound.milliseconds) }
        return checks.map(\.check).filter { $0.at > period.lowerBound && $0.verdict != .unknown && !$0.isAboutName }
            .min { distance($0) < distance($1) }?.isAbsent ?? false
    }

    /// Between which lists another account has come into the lists or has left them. A short list shows nobody leaving, and the first list
    /// shows no change.
    ///
    /// - Parameter periods: for each user that has listed it.
    package static func changes(
        of periods: [(user: Int, periods: ListedPeriods)], in lists: [(user: Int, check: PastCheck)]
    )
        -> [(period: ClosedRange<Timestamp>, isListed: Bool)]
    {
        var changes: [(period: ClosedRange<Timestamp>, isListed: Bool)] = []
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
