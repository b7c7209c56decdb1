import ShardMessages
import Values

/// What clients have found about one user for one service. Reverted observations are left out as if they had never
/// been made, unlike in the history of verdicts.
struct Findings {
    /// The observation that decided the latest verdict.
    private(set) var decision: Observation?
    /// The latest conditional result, unless a verdict came after it.
    private(set) var conditional: Observation?
    /// The votes of the latest check, while they make no verdict.
    private(set) var undecided: [Observation] = []
    /// The state of the latest task.
    private(set) var state: TaskState = .unmarked
    /// The last task of the check that made `decision`.
    private(set) var decidingTask: TaskKey?
    /// Whether a result of that check was reverted after `decision`. An undo or an acceptance may have brought it back.
    private(set) var isDecisionBeforeRevert: Bool = false
    /// The last task of each check that is newer than `decision`, or is not done yet.
    private(set) var openTasks: [TaskKey] = []
    /// Whether the latest verdict rests on one of two camps.
    private var isContested: Bool = false
    /// Whether all its clients are quarantined.
    private var isDiscredited: Bool = false
    /// Whether the latest verdict is in doubt, and the check that repeats it has no result yet.
    private var isAskedAgain: Bool = false
    /// Reads the decisions before `decision`; `nil` if there are none.
    private var past: DecisionReader?

    /// Nothing is known.
    init() {}

    /// Reads back to the last check that decided.
    ///
    /// - Parameter asOf: ignores later observations.
    init(of user: UserRow, for service: ServiceName, asOf: Timestamp? = nil, in store: ObservationStore) throws {
        var reader = try DecisionReader(of: user, for: service, asOf: asOf, in: store)
        var isLatest: Bool = true
        while decision == nil, let check = try reader.readCheck() {
            let (laterConditional, laterUndecided) = (conditional, undecided)
            let replaced: [Observation] = take(check, store.statuses) { $0.counts(for: user, asOf: asOf) }
            conditional = laterConditional ?? conditional
            if isLatest { state = check.state } else { undecided = laterUndecided }
            if let task = check.tasks.last?.key {
                if decision != nil { decidingTask = task }
                if decision == nil || isLatest && state != .done { openTasks.append(task) }
            }
            isDecisionBeforeRevert = decision.map { check.hasRevert(since: $0.at) } ?? false
            isLatest = false
            guard let decision, !replaced.isEmpty || !reader.isAtEnd else { continue }
            reader.goOn(after: decision, with: replaced)
            past = reader
        }
        // A vote that came after the verdict of its check waits for nothing.
        if state == .done { undecided = [] }

        guard store.context.version.includes(.endingWaits) else { return }
        if !undecided.isEmpty { undecided = undecided.withoutShortLists }
        // The client was vouched for when it decided, whatever has become of it.
        if decision?.row.isFinal == true { isContested = false }
        if decision != nil, asOf == nil { isAskedAgain = try store.tasks.openRequests(after: self).contains(.doubt) }
    }

    /// Returns the check's decisions before its last one, oldest first.
    private mutating func take(_ check: Check, _ statuses: TrustStatuses, counting counts: (Observation) -> Bool)
        -> [Observation]
    {
        var quorum = Quorum()
        var replaced: [Observation] = []
        for task in check.tasks {
            for observation in task.observations where counts(observation) {
                if let agreeing = quorum.add(observation, redundancy: task.redundancy) {
                    isDiscredited =
                        !statuses.quarantined.isEmpty
                        && agreeing.allSatisfy { statuses.quarantined.contains($0.client) }
                    isContested = statuses.areContested(agreeing.lazy.map(\.client))
                    if let decision { replaced.append(decision) }
                    (decision, conditional, undecided) = (observation, nil, [])
                } else if observation.row.isConditional {
                    conditional = observation
                } else {
                    undecided = quorum.votes.filter { !$0.row.isConditional }
                }
            }
        }
        return replaced
    }

    /// Searches the decisions, newest first. Of a streak of equal ones, `isWanted` may see only the newest and the oldest.
    func lastDecision(where isWanted: (Observation) -> Bool) throws -> Observation? {
        if let decision, isWanted(decision) { return decision }
        guard var reader = past else { return nil }
        while let earlier = try reader.next() {
            if isWanted(earlier) { return earlier }
        }
        return nil
    }

    /// Whether the undecided votes differ.
    var isDisputed: Bool { undecided.dropFirst().contains { $0.differs(from: undecided[0]) } }

    /// The result that waits for a second client.
    var unconfirmed: Observation? { isDisputed ? nil : undecided.last }

    /// The result to show: the one that counts, else one that waits for a second client.
    var shown: Observation? { conditional ?? decision ?? unconfirmed }

    /// What there is to say about the result.
    var flags: Set<AnswerFlag> {
        var flags = Set((shown?.row.details.flags ?? []).compactMap { AnswerFlag(rawValue: $0) })
        if state == .failed { flags.insert(.failed) }
        if conditional != nil { flags.insert(.conditional) }
        if !undecided.isEmpty { flags.insert(isDisputed ? .disputed : .unconfirmed) }
        if isAskedAgain || isDiscredited && state != .done { flags.insert(.unconfirmed) }
        if isContested, conditional == nil { flags.insert(.disputed) }
        if shown?.row.verdict == .skipped { flags.insert(.listSkipped) }
        return flags
    }
}

/// Reads the deciding observations of one user and service, newest first. It skips the middle of each streak.
private struct DecisionReader {
    private let store: ObservationStore
    private let user: UserRow
    private let service: ServiceName
    private let asOf: Timestamp?
    private var checks: CheckReader
    /// The decisions of the last check that was read and that ``next()`` has not returned, oldest first.
    private var pending: [Observation] = []
    /// The tasks that were read since `streak` was brought up to date.
    private var passed: [TaskKey] = []
    /// The streak of the last check that was read. The outer `nil` means that it was not looked up yet.
    private var streak: Streaks.Streak??
    private var lastReturned: Observation?
    /// The streak whose first check is known to be of no use.
    private var unskippable: Int?

    init(of user: UserRow, for service: ServiceName, asOf: Timestamp?, in store: ObservationStore) throws {
        self.store = store
        self.user = user
        self.service = service
        self.asOf = asOf
        checks = CheckReader(upTo: try store.tasks.latest(of: user, service: service), in: store)
    }

    var isAtEnd: Bool { checks.isAtEnd }

    /// The next check, for a caller that works out its decisions itself.
    mutating func readCheck() throws -> Check? {
        guard let check = try checks.next() else { return nil }
        notePassing(check)
        return check
    }

    /// Takes the decisions of the last check that was read, of which the caller has the newest.
    mutating func goOn(after newest: Observation, with earlier: [Observation]) {
        lastReturned = newest
        pending = earlier
    }

    mutating func next() throws -> Observation? {
        while pending.isEmpty {
            if try skipStreak() { continue }
            guard let check = try readCheck() else { return nil }
            pending = decisions(of: check)
        }
        lastReturned = pending.popLast()
        return lastReturned
    }

    private mutating func notePassing(_ check: Check) {
        guard !isAtEnd else { return }
        for task in check.tasks { passed.append(task.key) }
    }

    private func decisions(of check: Check) -> [Observation] {
        check.decisions { $0.counts(for: user, asOf: asOf) }.compactMap(\.last)
    }

    /// Goes on with the first check of the present streak, if nothing that could be searched for lies in between.
    private mutating func skipStreak() throws -> Bool {
        guard !checks.isAtEnd, let last = lastReturned else { return false }
        var present: Streaks.Streak? = try streak ?? store.streaks.streak(of: user.uid, in: service)
        while let ended = present, passed.contains(ended.first) {
            present = try store.streaks.streak(of: user.uid, in: service, before: ended.number)
        }
        (streak, passed) = (.some(present), [])
        guard let present, present.number != unskippable, present.matches(last.row) else { return false }
        var beyond = CheckReader(upTo: present.first, in: store)
        guard let check = try beyond.next(), decisions(of: check).last.map({ present.matches($0.row) }) == true else {
            unskippable = present.number
            return false
        }
        checks = beyond
        notePassing(check)
        pending = decisions(of: check)
        return true
    }
}

extension Observation {
    /// Whether it is in force, and about the account that the user stands for now.
    func counts(for user: UserRow, asOf: Timestamp?) -> Bool {
        guard !isReverted, asOf.map({ at <= $0 }) ?? true, !user.past.doubtedLeases.contains(leaseNumber) else {
            return false
        }
        guard let found = row.account, let stored = user.account else { return true }
        return found.isSameAccount(as: stored)
    }
}

extension AccountID {
    /// Whether the ids are equal, or one is the other with its last digits lost.
    func isSameAccount(as other: AccountID) -> Bool {
        self == other || isRounded(from: other) || other.isRounded(from: self)
    }
}
