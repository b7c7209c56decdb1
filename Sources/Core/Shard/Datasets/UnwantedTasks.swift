import Values

/// Withdraws the waiting tasks that a dataset no longer needs, unless something else asks for them.
///
/// A leased task cannot be taken back. It is marked, and looked at again if its lease ends without a result.
struct UnwantedTasks: UsesUsers, UsesTasks, UsesObservations, UsesDatasets {
    let stores: Stores

    private var needs: DatasetNeeds { DatasetNeeds(stores: stores) }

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
            try withdrawDatasetTask(task, of: user)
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
