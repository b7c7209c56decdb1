/// Has the accounts of a dataset checked, in steps of bounded size.
///
/// A step throws ``CheckRefusal/unknownDataset`` if the dataset was dropped.
final class DatasetMarking {
    private enum Effect { case requeued, running, kept }

    private let context: ShardContext
    private let users: UsersTable
    private let queues: TaskQueues
    private let observations: ObservationStore
    private let graph: Graph
    private let datasets: Datasets
    private let marker: TaskMarker
    private let adding: AddingUsers
    private let keys: UserKeys
    private let identities: Identities

    init(
        context: ShardContext, users: UsersTable, queues: TaskQueues, observations: ObservationStore, graph: Graph,
        datasets: Datasets, marker: TaskMarker, adding: AddingUsers, keys: UserKeys, identities: Identities
    ) {
        self.context = context
        self.users = users
        self.queues = queues
        self.observations = observations
        self.graph = graph
        self.datasets = datasets
        self.marker = marker
        self.adding = adding
        self.keys = keys
        self.identities = identities
    }

    private var tables: DatasetTables { datasets.tables }

    /// Adds the accounts of the next rows as users, and marks those without an answer.
    func adoptNextRows(of id: DatasetID, asking questions: [Question], lane: Lane) throws -> DatasetStep {
        var part: DatasetPart = try datasets.livePart(id)
        guard part.state != .whole else { return DatasetStep() }
        part.questions = questions
        let (rows, next) = try tables.rows(of: part.id, from: part.nextRow)
        if context.hasAccounts {
            // What a name means can depend on the row before.
            for row in rows { try adopt([row], lane: lane, into: &part) }
        } else {
            try adopt(rows, lane: lane, into: &part)
        }
        (part.state, part.nextRow) = (next == nil ? .whole : .adopting, next ?? 0)
        datasets.save(part)
        return DatasetStep(next: next)
    }

    private func adopt(_ rows: [DatasetRow], lane: Lane, into part: inout DatasetPart) throws {
        let valid: [(row: DatasetRow, named: UserReference)] = try rows.compactMap { row in
            try row.user.map { (row, try keys.user(forRow: $0)) }
        }
        guard case .added(let tally) = try adding.add(valid.map(\.named), mark: nil, replacingAccounts: false) else {
            throw CheckRefusal.notConfigured
        }
        let (blocked, mismatched) = (Set(tally.blocked), Set(tally.accountMismatches))
        for (position, (row, named)) in valid.enumerated() {
            guard !blocked.contains(position), let user = try users.find(named.screenName) else {
                try tables.deleteRow(row.number, of: part.id, uid: nil)
                part.progress.blocked += 1
                continue
            }
            if named != row.user { try tables.moveRow(row.number, of: part.id, to: named.screenName) }
            let otherID: String = mismatched.contains(position) ? named.accountID?.text ?? "" : ""
            try adopt(user, inRow: row.number, otherID: otherID, lane: lane, into: &part)
        }
        part.progress.invalid += rows.count - valid.count
        part.progress.rows += rows.count - valid.count
    }

    /// Makes rows of one user stand for another one, which is then asked their questions.
    ///
    /// - Parameter isPassed: chooses among the rows by the accounts that they name.
    func passRows(of user: UserRow, to other: UserRow, where isPassed: (UserReference) -> Bool = { _ in true }) throws {
        let rows: [(dataset: DatasetID, number: Int)] = try tables.rows(ofUser: user.uid)
        try datasets.uncount(user.uid)
        for (id, number) in rows {
            let uid: Int64 = try tables.user(inRow: number, of: id).map(isPassed) == true ? other.uid : user.uid
            guard let owner = try users.find(uid: uid), let key = owner.name else { continue }
            try tables.moveRow(number, of: id, to: key)
            // The rows of a dataset that is being erased are gone soon.
            guard var part = datasets.unlessDropped(id) else { continue }
            try adopt(owner, inRow: number, otherID: "", lane: .normal, into: &part)
            datasets.save(part)
        }
    }

    /// Gives the rows that have only the name of a user, which has lost it, to a new user with that name.
    func separateRowsWithoutID(of user: UserRow) throws {
        guard let name = user.name, !name.isID,
            try tables.rows(ofUser: user.uid).contains(where: { try tables.user(inRow: $1, of: $0)?.accountID == nil })
        else { return }
        _ = try adding.add([UserReference(screenName: name)], mark: nil, replacingAccounts: false)
        guard let other = try users.find(name), other.uid != user.uid else { return }
        try passRows(of: user, to: other) { $0.accountID == nil }
    }

    private func adopt(_ user: UserRow, inRow row: Int, otherID: String, lane: Lane, into part: inout DatasetPart)
        throws
    {
        try tables.addMember(user.uid, row: row, of: part.id)
        part.progress.rows += 1
        guard try tables.firstRow(of: user.uid, in: part.id, otherID: otherID) == nil else { return }
        var standing: Standing = .otherAccount
        if otherID.isEmpty {
            var user = user
            for question in part.questions { _ = try ask(question, about: &user, lane: lane, olderThan: nil) }
            standing = try Standing(of: user, questions: part.questions, in: observations, identities)
        }
        try tables.save(
            DatasetAccount(uid: user.uid, dataset: part.id, otherID: otherID, firstRow: row, standing: standing))
        part.progress.count(standing, 1)
        guard user.marks.contains(.twins) else { return }
        identities.noteChange(of: user.uid)
        datasets.noteChange(ofUser: user.uid)
    }

    /// Checks the accounts of the next rows again, unless they have an answer since `moment`.
    func recheck(_ id: DatasetID, olderThan moment: Timestamp, from first: Int) throws -> DatasetStep {
        let part: DatasetPart = try datasets.livePart(id)
        guard part.state == .whole else { throw CheckRefusal.unknownDataset }
        let (rows, next) = try tables.rows(of: part.id, from: first)
        var step = DatasetStep(next: next)
        for row in rows {
            guard let name = row.user?.screenName, var user = try users.find(name),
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
        guard let platform = user.name?.platform, let service = context.service(answering: question, on: platform),
            service.state != .revoked
        else { return .kept }
        let findings = try Findings(of: user, for: service.name, in: observations)
        if findings.state == .done, let last = findings.decision, moment.map({ last.at > $0 }) ?? true {
            return .kept
        }
        let marking = Marking(service: service.name, lane: lane)
        let isNew: Bool = try marker.recheck(user, marking, queues.queue(marking))
        if findings.state == .unmarked, service.schema == .users {
            try graph.lists.add(graph.ownerID(user.uid, service.name), depth: ListOwner.outsideCrawl)
        }
        user = try users.find(uid: user.uid) ?? user
        return isNew ? .requeued : .running
    }
}
