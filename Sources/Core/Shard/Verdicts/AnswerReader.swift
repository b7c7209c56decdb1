import Coding
import ShardMessages
import Values

/// Answers questions about accounts from what clients have found.
struct AnswerReader: UsesUsers, UsesTasks, UsesQueues, UsesObservations, UsesGraph, UsesIdentities {
    typealias ReadFindings = [(question: Question, findings: Findings)]

    let stores: Stores

    private var currentName: CurrentName { CurrentName(stores: stores) }

    /// The answers about a user's account, with what its aliases know. `nil` for a deleted user.
    ///
    /// - Parameter written: the name that a row has for the account, if that is not the user's own.
    /// - Parameter isForGraph: see ``lastCheckForGraph(of:asOf:read:)``.
    func answer(
        about user: UserRow, to questions: [Question], writtenAs written: ScreenName? = nil, asOf: Timestamp? = nil,
        isForGraph: Bool = false
    )
        throws -> AccountAnswer?
    {
        guard let reference = user.reference else { return nil }
        var answer = AccountAnswer(user: reference)
        var state = AccountState()
        var read: ReadFindings = []
        /// The user's own last result.
        var last: Observation?
        /// When a check last found it under its own name.
        var seenAt: Timestamp = .never
        for question in questions {
            let findings: Findings = try observations.findings(of: user, on: question, asOf: asOf)
            if let shown = findings.shown {
                if last.map({ $0.at < shown.at }) ?? true { last = shown }
                // An older client sends no name.
                let naming: Observation? =
                    try shown.isByID || shown.row.foundName != nil
                    ? shown : findings.lastDecision { $0.row.foundName != nil }
                if let naming, naming.row.foundName == .own { seenAt = max(seenAt, naming.at) }
                answer.user.accountID =
                    try answer.user.accountID ?? shown.row.account
                    ?? findings.lastDecision { $0.row.account != nil }?.row.account
            }
            read.append((question, findings))
            state[question] =
                try asOf == nil
                ? latestAnswer(to: question, about: user, findings) : self.answer(to: question, about: user, findings)
        }
        state.lastCheck =
            try isForGraph
            ? lastCheckForGraph(of: user, asOf: asOf, read: read) : lastCheck(of: user, asOf: asOf, read: read)
        state.fill(&answer)
        answer.mention = try currentName.mention(of: user, asOf: asOf, orSeenAt: seenAt)
        if let asOf, written?.isID != true, try isUnidentified(user, at: asOf) {
            answer.user.accountID = nil
            answer.mention = Mention(name: written ?? user.ownName, account: nil)
        }
        answer.mention.account = answer.user.accountID
        // A result without a name means a broken handle only if the client asked by id. Older clients never send a
        // name.
        let isNameless: Bool = last.map { $0.isByID && $0.row.foundName == nil && $0.at > answer.mention.at } ?? false
        if answer.mention.at > .never, !isNameless { answer.currentName = answer.mention.name }
        if let name = written ?? user.ownName, !name.isID, answer.currentName ?? name != name {
            answer.flags.insert(.renamed)
        }
        return answer
    }

    /// The last check, for any question, that has shown whether the account is there. Aliases count only for the present.
    ///
    /// - Parameter read: the findings that the caller has already.
    func lastCheck(of user: UserRow, asOf: Timestamp? = nil, read: ReadFindings = []) throws -> QuestionAnswer? {
        let aliases: [QuestionAnswer] = try asOf == nil ? identities.aliases(of: user).flatMap(\.state.answers) : []
        let own: QuestionAnswer? = try lastOwnCheck(of: user, asOf: asOf, read: read).map { .init(presenceIn: $0) }
        return aliases.filter { $0.verdict != .unknown }.newest(after: own?.checkedAt) ?? own
    }

    func lastOwnCheck(of user: UserRow, asOf: Timestamp?, read: ReadFindings = []) throws -> Observation? {
        guard let platform = user.name?.platform else { return nil }
        func showsPresence(_ result: Observation) -> Bool { result.row.verdict != .unknown }
        var last: Observation?
        for question in Question.allCases where queues.services.contains(question.service(on: platform)) {
            let found: Observation? =
                if let place = read.firstIndex(where: { $0.question == question }) {
                    try read[place].findings.lastDecision(where: showsPresence)
                } else {
                    try observations.findings(of: user, on: question, asOf: asOf).lastDecision(where: showsPresence)
                }
            if let found, last.map({ $0.at < found.at }) ?? true { last = found }
        }
        for found in try checksOfOtherServices(of: user, asOf: asOf) where last.map({ $0.at < found.at }) ?? true {
            last = found
        }
        return last
    }

    /// The last check of each service that is not built in, if it has shown whether the account is there.
    func checksOfOtherServices(of user: UserRow, asOf: Timestamp? = nil) throws -> [Observation] {
        try lastChecks(of: user, inServicesThatTellPresence: true, asOf: asOf)
    }

    /// The last check, or a later one in which a checker of one's own has found the account gone or opted out.
    ///
    /// Only the graph follows such a checker. There, leaving an account out is the safe mistake.
    func lastCheckForGraph(of user: UserRow, asOf: Timestamp? = nil, read: ReadFindings = []) throws -> QuestionAnswer?
    {
        let last = try lastCheck(of: user, asOf: asOf, read: read)
        return try absenceByOwnChecker(of: user, after: last?.checkedAt, asOf: asOf).map { .init(presenceIn: $0) }
            ?? last
    }

    func absenceByOwnChecker(of user: UserRow, after time: Timestamp?, asOf: Timestamp?) throws -> Observation? {
        try lastChecks(of: user, inServicesThatTellPresence: false, asOf: asOf)
            .filter { $0.at > time ?? .never }.max { $0.at < $1.at }
    }

    /// A checker of one's own may not see that an account has opted out. So it can show only that an account is gone.
    private func lastChecks(of user: UserRow, inServicesThatTellPresence tellsPresence: Bool, asOf: Timestamp?) throws
        -> [Observation]
    {
        guard !context.otherServices.isEmpty, context.version.includes(.taskReasons) else { return [] }
        return try context.otherServices.compactMap { service in
            guard context.tellsPresence(service.name) == tellsPresence, service.platform == user.name?.platform,
                queues.services.contains(service.name),
                let last = try Findings(of: user, for: service.name, asOf: asOf, in: observations)
                    .lastDecision(where: { $0.row.verdict != .unknown })
            else { return nil }
            return !service.settings.ownChecker || QuestionAnswer(presenceIn: last).isAbsent ? last : nil
        }
    }

    /// Whether no check had found the user's account by that time. The account that was found later may have had
    /// another name then.
    func isUnidentified(_ user: UserRow, at time: Timestamp) throws -> Bool {
        guard user.marks.contains(.foundID) else { return false }
        return try queues.services.allSatisfy { service in
            let findings = try Findings(of: user, for: service, asOf: time, in: observations)
            return try findings.lastDecision { ![.nonexistent, .unknown].contains($0.row.verdict) } == nil
        }
    }

    /// Whether the last answer of any service, also that of an alias, says that the account has opted out.
    func hasOptedOut(_ user: UserRow) throws -> Bool {
        if try checksOfOtherServices(of: user).contains(where: \.row.details.isOptedOut) { return true }
        return try Question.allCases.contains {
            try latestAnswer(to: $0, about: user, observations.findings(of: user, on: $0)).flags.contains(.optedOut)
        }
    }

    private func latestAnswer(to question: Question, about user: UserRow, _ findings: Findings) throws -> QuestionAnswer
    {
        try identities.aliases(of: user).compactMap { $0.state.answers.dropFirst(question.number).first }
            .reduce(answer(to: question, about: user, findings)) { $0.orNewer($1) }
    }

    /// Whether an operator's own client has found the verdict that is shown.
    func isOwnCheck(of user: UserRow, asOf: Timestamp?) throws -> Bool {
        let findings: Findings = try observations.findings(of: user, on: .dm, asOf: asOf)
        guard let shown = findings.shown, observations.statuses.role(of: shown.client).isOperatorsOwn else {
            return false
        }
        return try asOf != nil || latestAnswer(to: .dm, about: user, findings).checkedAt == shown.at
    }

    /// What the user's own checks say.
    func ownAnswer(about user: UserRow, to question: Question) throws -> QuestionAnswer {
        try answer(to: question, about: user, observations.findings(of: user, on: question))
    }

    private func answer(to question: Question, about user: UserRow, _ findings: Findings) throws -> QuestionAnswer {
        var answer: QuestionAnswer = QuestionAnswer(flags: findings.flags)
        guard let shown = findings.shown, let platform = user.name?.platform else {
            if findings.state != .failed, !findings.isDisputed { answer.flags.insert(.notChecked) }
            return answer
        }
        answer.verdict = shown.row.verdict
        answer.checkedAt = shown.at
        if question == .dm { try answer.takeChange(of: findings) }
        answer.length = try length(of: shown, by: user, in: question.service(on: platform))
        return answer
    }

    /// The number of names in the list of an observation; `nil` if it has no list.
    private func length(of observation: Observation, by user: UserRow, in service: ServiceName) throws -> Int? {
        guard let number = observation.row.list?.number else { return nil }
        return try graph.lists.list(ListID(owner: graph.ownerID(user.uid, service), number: number))?.size
    }

    /// Whether the user is marked for the service, or has a result from before its task was withdrawn.
    private func wasAsked(_ user: UserRow, by service: ServiceName) throws -> Bool {
        if try tasks.isMarked(user, for: service) { return true }
        return try user.marks.contains(.withdrawn) && Findings(of: user, for: service, in: observations).decision != nil
    }

    /// The nodes of a graph: the users that a service has asked about, or any, with their answers. In order of arrival.
    func askedAccounts(_ service: ServiceName?, asOf: Timestamp?, _ page: Page) throws -> Listing<AccountAnswer> {
        let after: Int64 = min(max(0, page.cursor(Int64.self) ?? 0), users.nextUID)
        let limit: Int = min(max(1, page.limit), Limits.rowsPerEntry)
        let rows: [UserRow] = try users.users(after + 1...Int64.max, limit: limit)
        let items: [AccountAnswer] = try rows.compactMap { user in
            guard let platform = user.name?.platform, user.last != nil,
                try service.map({ try wasAsked(user, by: $0) }) ?? true,
                asOf.map({ user.added <= $0 }) ?? true
            else { return nil }
            let asked: [Question] = try Question.allCases.filter { try wasAsked(user, by: $0.service(on: platform)) }
            guard asked.isEmpty else { return try answer(about: user, to: asked, asOf: asOf, isForGraph: true) }

            guard try context.otherServices.contains(where: { try wasAsked(user, by: $0.name) }) else { return nil }
            var answer = try answer(about: user, to: [], asOf: asOf)
            if let last = try lastCheckForGraph(of: user, asOf: asOf) {
                answer?.flags.formUnion(
                    last.flags.union(last.verdict.flatMap { AnswerFlag(rawValue: $0.name) }.map { [$0] } ?? []))
            }
            return answer
        }
        return Listing(items: items, next: rows.count == limit ? rows.last?.uid.encoded() : nil)
    }
}

extension QuestionAnswer {
    /// Takes the verdict from the findings for `dm`, with its last change.
    mutating func takeChange(of findings: Findings) throws {
        guard let shown = findings.shown else { return }
        var start: Timestamp = shown.at
        let previous: Observation? = try findings.lastDecision { earlier in
            if earlier.row.verdict == shown.row.verdict { start = earlier.at }
            return earlier.row.verdict != shown.row.verdict
        }
        since = start
        previousVerdict = previous?.row.verdict
        previousAt = previous?.at
    }
}

extension QuestionAnswer {
    /// Keeps only what a result says about whether its account exists and is visible.
    init(presenceIn result: Observation) {
        let flags: [AnswerFlag] = result.row.details.flags.compactMap { AnswerFlag(rawValue: $0) }
        self.init(
            verdict: result.row.verdict, checkedAt: result.at, flags: Set(flags).intersection([.optedOut, .demo]))
    }
}
