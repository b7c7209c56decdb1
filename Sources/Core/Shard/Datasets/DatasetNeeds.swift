import AnswerRules
import Coding
import ShardMessages
import ShardStore
import Values

/// Computes which checks the datasets need for a user, and the user's progress in each. It writes nothing.
///
/// One rule serves adding, rechecking, schedules, withdrawing and counting: a dataset *wants* a question asked until the user
/// has an answer that meets the dataset's terms. ``reasonToAsk(_:about:with:in:)`` is its only home.
struct DatasetNeeds: UsesTasks, UsesObservations, UsesDatasets, UsesGraph, UsesIdentities {
    let stores: Stores

    private var nameObservations: NameObservationReader { NameObservationReader(stores: stores) }
    private var answers: AnswerReader { AnswerReader(stores: stores) }
    private var currentName: CurrentName { CurrentName(stores: stores) }
    private var mismatches: MismatchRules { MismatchRules(stores: stores) }

    func service(for question: Question, about user: UserRow) -> Service? {
        user.name.flatMap { context.service(answering: question, on: $0.platform) }
    }

    /// Why a dataset wants a question asked about a user.
    enum Reason {
        case noAnswer
        /// A check has been started or has failed, and the dataset has no terms under which an older answer would do.
        case unfinishedCheck
        /// A newer result is unconfirmed, disputed or conditional.
        case answerInDoubt
        /// The answer cannot stand: its client was quarantined, or the account has got another id, or its first one.
        case answerDiscredited
        case answerTooOld
        /// The list was skipped as too long, under a lower limit than this dataset's.
        case skippedUnderLowerLimit
        /// An alias has skipped the list since, because it did not know this dataset's higher limit.
        case skippedByAlias
        /// A row waits for a check of who owns its name now.
        case unboundRow
        case missingProfile
        /// Only a new check can tell whether the account has left the group or is gone.
        case missingFromGroup
        case backWithoutProfile
    }

    /// The first reason that applies; `nil` if the user's answer meets the dataset's terms.
    func reasonToAsk(_ question: Question, about user: UserRow, with findings: Findings, in part: DatasetPart) throws
        -> Reason?
    {
        guard let last = findings.decision else { return .noAnswer }
        guard part.terms != nil, let service = service(for: question, about: user) else {
            return findings.state == .done ? nil : .unfinishedCheck
        }
        if findings.state != .done, !findings.flags.isDisjoint(with: [.unconfirmed, .disputed, .conditional]) {
            return .answerInDoubt
        }
        if let reason = try shortfall(of: last, to: question, about: user, in: part) { return reason }
        if try tasks.openRequests(after: findings).contains(.doubt) { return .answerDiscredited }
        if last.row.list != nil,
            try identities.aliasAnswer(about: user, to: question, after: last.at)?.verdict == .skipped
        {
            return .skippedByAlias
        }
        if try datasets.tables.unboundRows(of: user).contains(where: { $0.dataset == part.id }) { return .unboundRow }
        if expectsProfile(with: last, to: question, in: part), try datasets.profiles.profile(of: user.uid) == nil,
            try !ProfileKeeping(stores: stores).hasLeft(user, since: last.at)
        {
            return .missingProfile
        }
        if question == part.questions.first, service.platform == .bluesky,
            try GroupMembers(stores: stores).needsCheck(user.uid, after: last, in: part)
        {
            return .missingFromGroup
        }
        if try isBackWithoutProfile(user, after: last, to: question, in: part) { return .backWithoutProfile }
        return nil
    }

    /// Why a dataset could not do with this result, even if it counted.
    func shortfall(of result: Observation, to question: Question, about user: UserRow, in part: DatasetPart) throws
        -> Reason?
    {
        guard let terms = part.terms, let service = service(for: question, about: user) else { return nil }
        let freshness = terms.freshness(
            for: question, on: service.platform, recheckedUpTo: part.staleUpTo, by: context.clocks)
        if !freshness.accepts(result.at) { return .answerTooOld }
        if result.row.isSkipped(butFits: terms.maxConnections(in: service)) { return .skippedUnderLowerLimit }
        return try mismatches.isMissedForLackOfID(user, in: result) ? .answerDiscredited : nil
    }

    /// Whether a check of an alias shows that the account has returned since its profile was erased. The user then
    /// needs its own check, because aliases do not share profiles.
    private func isBackWithoutProfile(
        _ user: UserRow, after result: Observation, to question: Question, in part: DatasetPart
    ) throws -> Bool {
        guard context.version.includes(.reach), user.marks.contains(.aliases), part.detailsSince != nil,
            question == part.questions.first, try datasets.profiles.profile(of: user.uid) == nil,
            let last = try answers.lastCheck(of: user)
        else { return false }
        return !last.isAbsent && last.checkedAt ?? .never > result.at
    }

    /// Whether this result should have had a profile. A dataset that lacks a profile repeats its first question.
    private func expectsProfile(with result: Observation, to question: Question, in part: DatasetPart) -> Bool {
        part.detailsSince != nil && question == part.questions.first && result.row.showsProfile
    }

    /// The datasets that have the user and ask the question.
    func parts(asking question: Question, about user: UserRow) throws -> [DatasetPart] {
        try datasets.tables.accounts(of: user.uid).compactMap { datasets.unlessDropped($0.dataset) }
            .filter { $0.questions.contains(question) }
    }

    /// `nil` if the user has no task for the question, or one from before state version 15.
    func storedOrigin(of question: Question, about user: UserRow) throws -> TaskOrigin? {
        guard context.version.includes(.taskReasons), let service = service(for: question, about: user) else {
            return nil
        }
        return try tasks.latest(of: user, service: service.name).flatMap(tasks.origin)
    }

    private func isOrdered(_ question: Question, about user: UserRow, with findings: Findings) throws -> Bool {
        if try tasks.openRequests(after: findings).contains(.order) { return true }
        return try storedOrigin(of: question, about: user)?.contains(.order) ?? user.marks.contains(.ordered(question))
    }

    /// The limit for a user's list: the highest that any of its datasets, or a crawl, allows. So one dataset's limit
    /// never skips a list that another needs. `nil` if only the service's limit applies.
    func maxConnections(for user: UserRow, in service: Service) throws -> Int? {
        guard let question = Question(answeredBy: service) else { return nil }
        let ofAliases: [DatasetPart] = try identities.aliases(of: user).flatMap(\.state.datasets)
            .compactMap(datasets.unlessDropped).filter { $0.questions.contains(question) }
        let limits: [Int] = try (parts(asking: question, about: user) + ofAliases).map {
            $0.terms?.maxConnections(in: service) ?? service.settings.maxConnections
        }
        let depth: Int = try graph.lists.owner(graph.ownerID(user.uid, service.name))?.depth ?? 0
        return limits.max().map { depth < ListOwner.outsideCrawl ? max($0, service.settings.maxConnections) : $0 }
    }

    // MARK: Rows

    /// Whether a new row with the user's name must wait for a check of who owns the name now. It must, unless the name
    /// was recently seen with the user's id. An unused name is checked again too, if the terms say so.
    func isNameInDoubt(of user: UserRow, for terms: DatasetTerms) throws -> Bool {
        guard let name = user.name, !name.isID else { return false }
        guard user.account != nil else {
            return try terms.doubtsUnusedNames(on: name.platform)
                && nameObservations.lastCheck(of: user)?.found == false
        }
        let mention: Mention = try currentName.mention(of: user)
        guard mention.name == name, mention.at.milliseconds > 0 else { return true }
        return !terms.questions.allSatisfy {
            terms.freshness(for: $0, on: name.platform, by: context.clocks).accepts(mention.at)
        }
    }

    /// Whether a row's user is not the account that the row names. That happens when a revert takes back the id or name
    /// that linked them.
    func isLost(_ row: RowUser, at user: UserRow) throws -> Bool {
        if let id = row.user?.accountID ?? row.writtenName?.id {
            return user.account.map { !id.isSameAccount(as: $0) } ?? (row.writtenName != nil)
        }
        guard let name = row.writtenName, name != user.ownName else { return false }
        return try !currentName.allNames(of: user).contains(name)
    }

    // MARK: Counts

    /// How a dataset counts a user whose first row there is `firstRow`.
    func count(of user: UserRow, in part: DatasetPart, firstRow: Int) throws -> (Standing, AccountFigures) {
        try identities.isCountedElsewhere(user, in: part.id)
            ? (.countedElsewhere, AccountFigures()) : ownCount(of: user, in: part, firstRow: firstRow)
    }

    func ownCount(of user: UserRow, in part: DatasetPart, firstRow: Int) throws -> (Standing, AccountFigures) {
        var standing = Standing(on: user.name?.platform ?? .first)
        var figures = AccountFigures()
        let isUnusual: Bool =
            context.version.includes(.jobs) && (user.marks.contains(.unboundRows) || !observations.revertMarks.isEmpty)
        let row: RowUser? = isUnusual ? try datasets.tables.rowUser(firstRow, of: part.id) : nil
        if let row, try isLost(row, at: user) { return (.otherAccount, figures) }
        let read: AnswerReader.ReadFindings = try part.questions.map {
            ($0, try observations.findings(of: user, on: $0))
        }
        let lastCheck: QuestionAnswer? =
            try context.version.includes(.reach) ? answers.lastCheck(of: user, read: read) : nil
        for (question, findings) in read {
            // If an earlier answer is fresh enough, this dataset does not wait for a check that another dataset has
            // started.
            if findings.state != .done,
                try reasonToAsk(question, about: user, with: findings, in: part) != nil
                    || findings.state.isWaiting && isOrdered(question, about: user, with: findings)
            {
                let isDisputed: Bool = context.version.includes(.endingWaits) && findings.isDisputed
                if isDisputed { standing.noteDispute() }
                if findings.state == .failed {
                    standing.noteFailure(of: question, inDetail: context.version.includes(.jobs))
                    if context.version.includes(.safeDefaults), !findings.undecided.isEmpty, !isDisputed {
                        standing.noteLeftUnconfirmed()
                    }
                } else {
                    standing.noteWait(
                        for: question, isUndecided: !findings.undecided.isEmpty || findings.conditional != nil)
                }
            }
            guard row?.binding != .unbound else { continue }
            var newer: QuestionAnswer? = try identities.aliasAnswer(
                about: user, to: question, after: findings.decision?.at)
            if let lastCheck, lastCheck.isAbsent,
                let answer = newer ?? findings.decision.map(QuestionAnswer.init(presenceIn:))
            {
                newer = lastCheck.absence(replacing: answer) ?? newer
            }
            if question == .dm { standing.verdict = newer?.verdict ?? findings.decision?.row.verdict }
            guard context.version.includes(.jobs) else { continue }
            if let at = newer?.checkedAt ?? findings.decision?.at, at < part.terms?.asked(question) ?? at,
                try reasonToAsk(question, about: user, with: findings, in: part) == nil
            {
                figures.noteReuse(ofAnswerAt: at)
            }
            if let last = findings.decision, expectsProfile(with: last, to: question, in: part),
                try datasets.profiles.profile(of: user.uid)?.isEmpty == true
            {
                figures.withoutDetails = 1
            }
            if question != .dm { figures[question] = try coverage(of: user, question, findings, newer) }
        }
        return (standing, figures)
    }

    /// The coverage of a user's list. Aliases share only a list's length, so the other figures come from the user's own
    /// last list.
    private func coverage(of user: UserRow, _ question: Question, _ findings: Findings, _ newer: QuestionAnswer?) throws
        -> Coverage
    {
        var coverage = Coverage()
        let row = findings.decision?.row
        let service = service(for: question, about: user)
        if (newer?.verdict ?? row?.verdict) == .skipped {
            coverage.skippedLists = 1
            coverage.expected = row?.details.listSize ?? row?.details.maxConnections.map { $0 + 1 } ?? 0
        } else if let length = newer?.length {
            coverage.read = length
            coverage.hidden = row?.details.hidden ?? 0
            coverage.expected = max(row?.details.listSize ?? 0, length + coverage.hidden)
        } else if newer == nil, let row, let list = row.list, let service {
            let id = ListID(owner: graph.ownerID(user.uid, service.name), number: list.number)
            coverage.read = max(0, try graph.lists.list(id)?.size ?? 0)
            coverage.hidden = row.details.hidden ?? 0
            // An older volunteer does not send the profile's count.
            coverage.expected = row.details.listSize ?? coverage.read + coverage.hidden
        }
        return coverage
    }
}

extension ObservationRow {
    /// Whether the account's list was skipped under a lower `maxConnections` than `limit`, and may be short enough for
    /// `limit`.
    func isSkipped(butFits limit: Int) -> Bool {
        verdict == .skipped && details.maxConnections ?? 0 < limit && details.listSize ?? 0 <= limit
    }
}
