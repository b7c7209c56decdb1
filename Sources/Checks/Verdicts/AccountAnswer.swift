import Coding

/// A word in the column `flags`. The cases are in the order in which they are written.
package enum AnswerFlag: String, Hashable, Sendable, CaseIterable, CodedByProxy {
    case invalid, notChecked, failed
    /// What a list's check found, if the question `dm` was not asked.
    case protected, suspended, nonexistent
    case followingOnly, conditional, unconfirmed, disputed, optedOut, listSkipped, listShort, demo
}

extension Set<AnswerFlag> {
    package var inOrder: [AnswerFlag] { isEmpty ? [] : AnswerFlag.allCases.filter(contains) }

    /// The words, separated by spaces.
    package var text: String { inOrder.map(\.rawValue).joined(separator: " ") }
}

/// The answers to some questions about one account.
package struct AccountAnswer: Hashable, Sendable, PackedRecord {
    /// With the id that was imported, or else the one that the last check found.
    package var user: UserReference
    /// The answer to `dm`.
    package var verdict: Verdict?
    /// The first check of those in a row that found this verdict.
    package var since: Timestamp?
    /// The verdict before `since`.
    package var previousVerdict: Verdict?
    /// The lengths of the lists that were read.
    package var followings: Int?
    package var followers: Int?
    /// The last check for any of the questions.
    package var checkedAt: Timestamp?
    package var flags: Set<AnswerFlag> = []

    package init(user: UserReference, flags: Set<AnswerFlag> = []) {
        self.user = user
        self.flags = flags
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var answer = try Self(user: coder.next(\.user), flags: Set(coder.next(\.flags.inOrder)))
        answer.verdict = try coder.next(\.verdict)
        answer.since = try coder.next(\.since)
        answer.previousVerdict = try coder.next(\.previousVerdict)
        answer.followings = try coder.next(\.followings)
        answer.followers = try coder.next(\.followers)
        answer.checkedAt = try coder.next(\.checkedAt)
        return answer
    }

    /// Takes the verdict from the findings for `dm`, with its last change.
    fileprivate mutating func takeVerdict(of findings: Findings) throws {
        guard let shown = findings.shown else { return }
        var start: Timestamp = shown.at
        let previous: Observation? = try findings.lastDecision { earlier in
            if earlier.row.verdict == shown.row.verdict { start = earlier.at }
            return earlier.row.verdict != shown.row.verdict
        }
        (verdict, since, previousVerdict) = (shown.row.verdict, start, previous?.row.verdict)
    }
}

/// Answers questions about accounts from what clients have found.
final class AnswerReader {
    private let users: UsersTable
    private let tasks: TaskStore
    private let observations: ObservationStore
    private let graph: Graph

    init(users: UsersTable, tasks: TaskStore, observations: ObservationStore, graph: Graph) {
        self.users = users
        self.tasks = tasks
        self.observations = observations
        self.graph = graph
    }

    /// `nil` for a deleted user.
    func answer(about user: UserRow, to questions: [Question], asOf: Timestamp? = nil) throws -> AccountAnswer? {
        guard let reference = user.reference else { return nil }
        var answer = AccountAnswer(user: reference)
        for question in questions {
            let findings: Findings = try observations.findings(of: user, on: question, asOf: asOf)
            answer.flags.formUnion(findings.flags)
            guard let shown = findings.shown else {
                if findings.state != .failed, !findings.isDisputed { answer.flags.insert(.notChecked) }
                continue
            }
            if answer.checkedAt.map({ $0 < shown.at }) ?? true {
                answer.checkedAt = shown.at
                answer.user.accountID = reference.accountID ?? shown.row.account ?? answer.user.accountID
            }
            answer.user.accountID =
                try answer.user.accountID ?? findings.lastDecision { $0.row.account != nil }?.row.account
            answer.user.accountID = answer.user.accountID ?? shown.row.account
            let service: ServiceName = question.service(on: reference.screenName.platform)
            switch question {
            case .dm: try answer.takeVerdict(of: findings)
            case .followings: answer.followings = try length(of: shown, by: user, in: service)
            case .followers: answer.followers = try length(of: shown, by: user, in: service)
            }
            if !questions.contains(.dm), let word = AnswerFlag(rawValue: shown.row.verdict.name) {
                answer.flags.insert(word)
            }
        }
        return answer
    }

    /// The number of names in the list of an observation; `nil` if it has no list.
    private func length(of observation: Observation, by user: UserRow, in service: ServiceName) throws -> Int? {
        guard let number = observation.row.list?.number else { return nil }
        return try graph.lists.list(ListID(owner: graph.ownerID(user.uid, service), number: number))?.size
    }

    /// The users that are marked for a service, or for any, with their answers. In order of arrival.
    func askedAccounts(_ service: ServiceName?, asOf: Timestamp?, _ page: Page) throws -> Listing<AccountAnswer> {
        let after: Int64 = min(max(0, page.cursor(Int64.self) ?? 0), users.nextUID)
        let limit: Int = min(max(1, page.limit), Limits.rowsPerEntry)
        let rows: [UserRow] = try users.users(after + 1...Int64.max, limit: limit)
        let items: [AccountAnswer] = try rows.compactMap { user in
            guard let platform = user.name?.platform, user.last != nil,
                try service.map({ try tasks.latest(of: user, service: $0) != nil }) ?? true,
                asOf.map({ user.added <= $0 }) ?? true
            else { return nil }
            let asked: [Question] = try Question.allCases.filter {
                try tasks.latest(of: user, service: $0.service(on: platform)) != nil
            }
            return try answer(about: user, to: asked, asOf: asOf)
        }
        return Listing(items: items, next: rows.count == limit ? rows.last?.uid.encoded() : nil)
    }
}
