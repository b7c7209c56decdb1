/// Has the accounts of one dataset checked, in steps of bounded size.
struct DatasetMarking {
    private enum Effect { case requeued, running, kept }

    private let store: TaskStore
    private let tables: DatasetTables
    private var part: DatasetPart

    /// - Throws: ``CheckRefusal/unknownDataset`` if the dataset was dropped.
    init(_ id: DatasetID, in store: TaskStore) throws {
        self.store = store
        tables = store.datasets.tables
        part = try store.datasets.livePart(id)
    }

    /// Adds the accounts of the next rows as users, and marks those without an answer.
    consuming func adoptNextRows(asking questions: [Question], lane: Lane) throws -> DatasetStep {
        guard part.state != .whole else { return DatasetStep() }
        part.questions = questions
        let (rows, next) = try tables.rows(of: part.id, from: part.nextRow)
        let users: [UserReference] = rows.compactMap(\.user)
        guard case .added(let tally) = try store.add(users, mark: nil, replacingAccounts: false) else {
            throw CheckRefusal.notConfigured
        }
        let (blocked, mismatched) = (Set(tally.blocked), Set(tally.accountMismatches))
        for (position, row) in rows.filter({ $0.user != nil }).enumerated() {
            guard !blocked.contains(position), let named = row.user, let user = try store.users.find(named.screenName)
            else {
                try tables.deleteRow(row.number, of: part.id, uid: nil)
                part.progress.blocked += 1
                continue
            }
            let otherID: String = mismatched.contains(position) ? named.accountID?.text ?? "" : ""
            try adopt(user, inRow: row.number, otherID: otherID, lane: lane)
        }
        part.progress.invalid += rows.count - users.count
        part.progress.rows += rows.count - users.count
        (part.state, part.nextRow) = (next == nil ? .whole : .adopting, next ?? 0)
        store.datasets.save(part)
        return DatasetStep(next: next)
    }

    private mutating func adopt(_ user: UserRow, inRow row: Int, otherID: String, lane: Lane) throws {
        try tables.addMember(user.uid, row: row, of: part.id)
        part.progress.rows += 1
        guard try tables.firstRow(of: user.uid, in: part.id, otherID: otherID) == nil else { return }
        var standing: Standing = .otherAccount
        if otherID.isEmpty {
            var user = user
            for question in part.questions { _ = try ask(question, about: &user, lane: lane, olderThan: nil) }
            standing = try Standing(of: user, questions: part.questions, in: store)
        }
        try tables.save(
            DatasetAccount(uid: user.uid, dataset: part.id, otherID: otherID, firstRow: row, standing: standing))
        part.progress.count(standing, 1)
    }

    /// Checks the accounts of the next rows again, unless they have an answer since `moment`.
    func recheck(olderThan moment: Timestamp, from first: Int) throws -> DatasetStep {
        guard part.state == .whole else { throw CheckRefusal.unknownDataset }
        let (rows, next) = try tables.rows(of: part.id, from: first)
        var step = DatasetStep(next: next)
        for row in rows {
            guard let name = row.user?.screenName, var user = try store.users.find(name),
                try tables.firstRow(of: user.uid, in: part.id) == row.number
            else { continue }
            let effects: [Effect] = try part.questions.map {
                try ask($0, about: &user, lane: .normal, olderThan: moment)
            }
            if effects.contains(.requeued) {
                step.requeued += 1
            } else if effects.contains(.running) {
                step.running += 1
            }
        }
        return step
    }

    /// Gives the user a new task for a question, unless one is under way or an answer is there that is new enough.
    private func ask(_ question: Question, about user: inout UserRow, lane: Lane, olderThan moment: Timestamp?) throws
        -> Effect
    {
        guard let platform = user.name?.platform, let service = store.service(answering: question, on: platform),
            service.state != .revoked
        else { return .kept }
        let findings = try Findings(of: user, for: service.name, in: store)
        if findings.state == .done, let last = findings.decision, moment.map({ last.at > $0 }) ?? true {
            return .kept
        }
        let marking = Marking(service: service.name, lane: lane)
        let isNew: Bool = try store.recheck(user, marking, store.queues.queue(marking))
        if findings.state == .unmarked, service.schema == .users {
            let owner: OwnerID = store.graph.ownerID(user.uid, service.name)
            try store.graph.lists.save(ListOwner(id: owner, depth: ListOwner.outsideCrawl))
        }
        user = try store.users.find(uid: user.uid) ?? user
        return isNew ? .requeued : .running
    }
}
