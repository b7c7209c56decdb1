import Values

/// How the tasks that a dataset no longer needed were withdrawn before state version 15. Old logs replay by these rules.
/// Never change what they do.
///
/// A leased task cannot be taken back. It is marked, and looked at again if its lease ends without a result.
struct OldLogUnwantedTasks: UsesUsers, UsesTasks, UsesObservations, UsesDatasets {
    let stores: Stores

    private var needs: DatasetNeeds { DatasetNeeds(stores: stores) }

    /// Notes that an operator or a crawl has asked for the user's task, which must then outlive its datasets.
    func noteOrder(for user: UserRow, in service: ServiceName) throws {
        guard context.version.includes(.jobs), datasets.isInUse || datasets.watchesLeases,
            let question = context.service(service).flatMap({ Question(answeredBy: $0) }),
            try user.marks.contains(.leftBehind(question)) || !datasets.tables.accounts(of: user.uid).isEmpty
        else { return }
        try users.mark(user.uid, .ordered(question))
        datasets.noteChange(ofUser: user.uid)
    }

    /// A dataset asks a question for the first time. A task that waits already, and that no dataset has created, must stay
    /// when this one is deleted. Tasks with a ``TaskOrigin`` need no such mark.
    func noteFirstQuestion(_ question: Question, about user: UserRow, with findings: Findings, in part: DatasetPart)
        throws
    {
        guard context.version.includes(.jobs), findings.state.isWaiting, !user.marks.contains(.leftBehind(question)),
            try needs.storedOrigin(of: question, about: user) == nil,
            try needs.parts(asking: question, about: user).allSatisfy({ $0.id == part.id })
        else { return }
        try users.mark(user.uid, .ordered(question))
    }

    func finishEntry() throws {
        let (left, returned) = datasets.takeLeftBehind()
        for (uid, question) in left { try review(question, about: uid) }
        for key in returned {
            guard let uid = try tasks.table.task(key)?.uid, let user = try users.find(uid: uid) else {
                continue
            }
            for question in Question.allCases where user.marks.contains(.leftBehind(question)) {
                try review(question, about: uid)
            }
        }
    }

    private func review(_ question: Question, about uid: Int64) throws {
        guard let user = try users.find(uid: uid), let service = needs.service(for: question, about: user),
            let key = try tasks.latest(of: user, service: service.name)
        else { return }
        let task: TaskStatus = try tasks.status(of: key)
        let isUnwanted: Bool = try task.outcome.isWaiting && !isWanted(question, about: user)
        let mustWait: Bool = isUnwanted && task.state == .leased
        if mustWait != user.marks.contains(.leftBehind(question)) {
            try users.mark(uid, .leftBehind(question), mustWait)
        }
        if mustWait {
            try datasets.watchEndingLeases()
        } else if isUnwanted {
            try withdrawAndRecount([(task, user)])
        }
    }

    private func isWanted(_ question: Question, about user: UserRow) throws -> Bool {
        guard !user.marks.contains(.ordered(question)) else { return true }
        return try needs.parts(asking: question, about: user).contains {
            let findings = try observations.findings(of: user, on: question)
            return try needs.reasonToAsk(question, about: user, with: findings, in: $0) != nil
        }
    }
}
