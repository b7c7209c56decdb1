import ShardMessages
import Values

/// *Adopts* the rows of a dataset: it links each row to a user, and creates the tasks that the user needs. It works in
/// bounded steps.
///
/// A step throws ``CheckRefusal/unknownDataset`` if the dataset was dropped.
struct DatasetMarking: UsesUsers, UsesQueues, UsesObservations, UsesDatasets, UsesGraph, UsesIdentities {
    /// What a step did for an account: it got a new task, had one running, or kept its answer. With several questions,
    /// the first case that applies wins.
    enum Effect: Comparable { case requeued, running, kept }

    let stores: Stores

    private var needs: DatasetNeeds { DatasetNeeds(stores: stores) }
    private var marker: TaskMarker { TaskMarker(stores: stores) }
    private var adding: AddingUsers { AddingUsers(stores: stores) }
    private var keys: UserKeys { UserKeys(stores: stores) }
    private var tables: DatasetTables { datasets.tables }

    /// Adds the accounts of the next rows as users. Creates tasks for those that have no answer which meets the
    /// dataset's terms.
    func adoptNextRows(of id: DatasetID, asking questions: [Question], under terms: DatasetTerms? = nil, lane: Lane)
        throws -> DatasetStep
    {
        var part: DatasetPart = try datasets.livePart(id)
        guard part.state != .whole else { return DatasetStep() }
        (part.questions, part.terms, part.nextPeriod) = (
            questions, terms, terms?.period(at: context.now, by: context.clocks)?.upperBound
        )
        part.detailsSince = terms?.hasDetails == true ? context.now : nil
        part.hasPrivateData = terms?.stateVersion ?? 0 >= StateVersion.reach
        part.groupReadAt = terms?.predecessorWithGroup.flatMap(datasets.whole)?.groupReadAt
        // A replaced dataset continues the last recheck of its previous version.
        part.scheduledAt = terms?.lastScheduled(at: context.now, by: context.clocks)
        for moment in [part.scheduledAt, terms?.recheckedUpTo].compactMap(\.self) { part.makeStale(upTo: moment) }
        let page: (rows: [DatasetRow], next: Int?) = try tables.rows(of: part.id, from: part.nextRow)
        var next: Int? = page.next
        if context.version.includes(.accounts) {
            var newUsers = NewUserAdoption(into: part, lane: lane, stores: stores)
            var knownLeft: Int = context.version.includes(.endingWaits) ? AccountWalk.accountsPerStep : .max
            // One row at a time, because an earlier row can change which user a name belongs to.
            for row in page.rows where try newUsers?.adopt(row, into: &part) != true {
                guard knownLeft > 0 else {
                    next = row.number
                    break
                }
                knownLeft -= 1
                try adopt(row, lane: lane, into: &part)
            }
        } else {
            try adopt(page.rows, lane: lane, into: &part)
        }
        (part.state, part.nextRow) = (next == nil ? .whole : .adopting, next ?? 0)
        datasets.save(part)
        return DatasetStep(next: next)
    }

    /// Adds a row to a fully uploaded dataset. Returns the row's user; `nil` if the row is left out.
    func append(_ row: DatasetRow, to id: DatasetID) throws -> Int64? {
        var part: DatasetPart = try datasets.livePart(id)
        try tables.insert(row, into: id)
        try adopt(row, lane: .normal, into: &part)
        datasets.save(part)
        return try tables.rowUser(row.number, of: id)?.user.flatMap { try users.find($0.screenName)?.uid }
    }

    private func adopt(_ row: DatasetRow, lane: Lane, into part: inout DatasetPart) throws {
        // An upload with a source is a reading of that group. Unlike a file, it must not bring a deleted account back.
        if part.terms?.group != nil, let member = row.user, try GroupMembers(stores: stores).isDeleted(member) {
            return try leaveOut(row, of: &part)
        }
        // The row shares the user of another name, so adding that user does not test the row's own name.
        if context.version.includes(.reach), let name = row.writtenName,
            try graph.isBlocked(UserReference(screenName: name)),
            try !graph.deleted.sparesIDs(graph.key(name))
        {
            return try leaveOut(row, of: &part)
        }
        guard case .known(let uid) = row.binding else { return try adopt([row], lane: lane, into: &part) }
        try adopt(row, at: uid, lane: lane, into: &part)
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
            guard !blocked.contains(position), var user = try users.find(named.screenName) else {
                try leaveOut(row, of: &part)
                continue
            }
            if named != row.user { try tables.moveRow(row.number, of: part.id, to: named.screenName) }
            if named.accountID == nil { try unbindIfInDoubt(row.number, of: part, from: &user) }
            let otherID: String = mismatched.contains(position) ? named.accountID?.text ?? "" : ""
            try adopt(user, inRow: row.number, otherID: otherID, lane: lane, isNew: true, into: &part)
        }
        part.progress.invalid += rows.count - valid.count
        part.progress.rows += rows.count - valid.count
    }

    /// Adopts a row whose user the uploading node has already resolved. The user may have been deleted since.
    private func adopt(_ row: DatasetRow, at uid: Int64, lane: Lane, into part: inout DatasetPart) throws {
        guard let user = try users.find(uid: uid), let key = user.name else { return try leaveOut(row, of: &part) }
        try tables.moveRow(row.number, of: part.id, to: key)
        try tables.bindRow(row.number, of: part.id, .bound)
        try adopt(user, inRow: row.number, otherID: "", lane: lane, isNew: true, into: &part)
    }

    private func leaveOut(_ row: DatasetRow, of part: inout DatasetPart) throws {
        try tables.deleteRow(row.number, of: part.id, uid: nil)
        part.progress.blocked += 1
    }

    /// - Parameter isNew: whether the row is new to the dataset, and not moved from another user.
    private func adopt(
        _ user: UserRow, inRow row: Int, otherID: String, lane: Lane, isNew: Bool, into part: inout DatasetPart
    ) throws {
        var user: UserRow = user
        try tables.addMember(user.uid, row: row, of: part.id)
        part.progress.rows += 1
        if isNew, let time = try timeOfAdding(user, to: part) {
            try tables.updateRow(row, of: part.id) { $0.addedAt = time }
        }
        guard try tables.firstRow(of: user.uid, in: part.id, otherID: otherID) == nil else {
            if part.hasFiledContacts { datasets.noteChange(ofUser: user.uid) }
            if user.marks.contains(.unboundRows) { _ = try ask(about: &user, for: part, lane: lane) }
            return
        }
        if part.state != .whole, part.terms?.senders != nil, let old = part.terms?.predecessor {
            try datasets.reach.copyTies(of: user.uid, from: old, to: part.id)
        }
        try GroupMembers(stores: stores).noteAdoption(of: user.uid, inRow: row, into: part)
        var standing: Standing = .otherAccount
        if otherID.isEmpty {
            _ = try ask(about: &user, for: part, firstTime: isNew ? part.questions : [], lane: lane)
            // From state version 8 on, the account is counted at the end of the log entry.
            standing =
                try context.version.includes(.jobs)
                ? .countedElsewhere : needs.ownCount(of: user, in: part, firstRow: row).0
        }
        let account = DatasetAccount(
            uid: user.uid, dataset: part.id, otherID: otherID, firstRow: row, standing: standing)
        try datasets.add(account, of: user, to: &part)
    }

    /// The ``DatasetRow/addedAt`` of a new row. An account keeps the time that it had in the replaced version of the dataset.
    private func timeOfAdding(_ user: UserRow, to part: DatasetPart) throws -> Timestamp? {
        guard part.state != .whole else { return context.now }
        guard let old = part.terms?.predecessor else { return nil }
        if let row = try tables.firstRow(of: user.uid, in: old) { return try tables.rowUser(row, of: old)?.addedAt }
        // The row of an alias may be in another shard, so its time is unknown.
        return try identities.aliases(of: user).contains { $0.state.datasets.contains(old) } ? nil : context.now
    }

    // MARK: Whose row it is

    /// A row without an id means the present owner of its name. If no recent check has seen the user under that name,
    /// the row becomes unbound: it has no answer until a check shows that the user still has the name.
    private func unbindIfInDoubt(_ row: Int, of part: DatasetPart, from user: inout UserRow) throws {
        guard let terms = part.terms, try needs.isNameInDoubt(of: user, for: terms) else { return }
        try tables.bindRow(row, of: part.id, .unbound)
        try users.mark(user.uid, .unboundRows)
        user.marks.insert(.unboundRows)
        try identities.beginUse()
    }

    /// Resolves a user's unbound rows after a check. If the user no longer has their name, the rows move to a new user,
    /// which is looked up by that name.
    func settleRows(of user: UserRow, hasName: Bool) throws {
        let rows: [(dataset: DatasetID, number: Int)] = try datasets.bindRows(of: user)
        guard !hasName, !rows.isEmpty, var user = try users.find(uid: user.uid), let name = user.ownName else { return }
        if user.name == name { try keys.free(&user) }
        _ = try adding.add([UserReference(screenName: name)], mark: nil, replacingAccounts: false)
        guard var owner = try users.find(name) else { return }
        for (id, number) in rows {
            if let part = datasets.unlessDropped(id) { try unbindIfInDoubt(number, of: part, from: &owner) }
        }
        try passRows(of: user, to: owner) { id, number in rows.contains { $0 == (id, number) } }
    }

    /// Moves rows from one user to another, and creates the tasks that their datasets need for the new user.
    func passRows(
        of user: UserRow, to other: UserRow, where isPassed: (DatasetID, _ row: Int) throws -> Bool = { _, _ in true }
    ) throws {
        let rows: [(dataset: DatasetID, number: Int)] = try tables.rows(ofUser: user.uid)
        try datasets.uncount(user.uid)
        for (id, number) in rows {
            let uid: Int64 = try isPassed(id, number) ? other.uid : user.uid
            guard let owner = try users.find(uid: uid), let key = owner.name else { continue }
            try tables.moveRow(number, of: id, to: key)
            // The rows of a dataset that is being erased are gone soon.
            guard var part = datasets.unlessDropped(id) else { continue }
            try adopt(owner, inRow: number, otherID: "", lane: .normal, isNew: false, into: &part)
            datasets.save(part)
            if uid != user.uid { datasets.noteLeaving(user.uid, part) }
        }
        try datasets.finishMovingRows(of: user.uid, in: rows.map(\.dataset))
    }

    /// After a user has lost its name, moves its rows that have no id to a new user with that name.
    func separateRowsWithoutID(of user: UserRow) throws {
        func hasOnlyName(_ id: DatasetID, _ number: Int) throws -> Bool {
            try tables.rowUser(number, of: id).map { $0.user?.accountID == nil && $0.writtenName == nil } == true
        }
        guard let name = user.name, !name.isID, try tables.rows(ofUser: user.uid).contains(where: hasOnlyName) else {
            return
        }
        _ = try adding.add([UserReference(screenName: name)], mark: nil, replacingAccounts: false)
        // Adding the name has changed the old user's key, so its rows now have the name as `writtenName`.
        guard let other = try users.find(name), other.uid != user.uid else { return }
        try passRows(of: user, to: other) { id, number in
            try tables.rowUser(number, of: id).map { $0.user?.accountID == nil && $0.writtenName == name } == true
        }
    }

    // MARK: Asking

    /// The users whose first row in the dataset is among these.
    func accounts(firstNamedIn rows: [DatasetRow], of id: DatasetID) throws -> [UserRow] {
        try rows.compactMap { row in
            guard let name = row.user?.screenName, let user = try users.find(name) else { return nil }
            return try tables.firstRow(of: user.uid, in: id) == row.number ? user : nil
        }
    }

    /// Checks the accounts of the next rows again, unless they have an answer since `moment`. Before state version 8, this is
    /// what a recheck does.
    func recheck(_ id: DatasetID, olderThan moment: Timestamp, from first: Int) throws -> DatasetStep {
        let part: DatasetPart = try datasets.livePart(id)
        guard part.state == .whole else { throw CheckRefusal.unknownDataset }
        let (rows, next) = try tables.rows(of: part.id, from: first)
        var step = DatasetStep(next: next)
        for var user in try accounts(firstNamedIn: rows, of: id) {
            let effect: Effect = try ask(about: &user, for: part, olderThan: moment)
            step.requeued += effect == .requeued ? 1 : 0
            step.running += effect == .running ? 1 : 0
        }
        return step
    }

    /// Creates new tasks for users whose answers no longer meet a dataset's terms. That happens after a revert or its undo,
    /// when an old reading is accepted, or when a list was skipped under a lease with a lower `maxConnections`.
    func askAboutDoubted() throws {
        for uid in datasets.takeDoubted() {
            for question in Question.allCases {
                guard var user = try users.find(uid: uid),
                    case let findings = try observations.findings(of: user, on: question),
                    [.done, .unmarked].contains(findings.state),
                    let part = try needs.parts(asking: question, about: user).first(where: {
                        try $0.terms != nil && needs.reasonToAsk(question, about: user, with: findings, in: $0) != nil
                    })
                else { continue }
                _ = try queue(question, about: &user, with: findings, for: part, lane: .normal)
            }
        }
    }

    /// Creates a task for each question to which the dataset needs a new answer about the user, unless one is under
    /// way.
    ///
    /// - Parameter firstTime: the questions that the dataset has not asked about this user before.
    func ask(
        about user: inout UserRow, for part: DatasetPart, firstTime: [Question] = [], lane: Lane = .normal,
        olderThan moment: Timestamp? = nil
    ) throws -> Effect {
        var effect: Effect = .kept
        for question in part.questions {
            let findings: Findings = try observations.findings(of: user, on: question)
            if firstTime.contains(question) {
                try OldLogUnwantedTasks(stores: stores).noteFirstQuestion(
                    question, about: user, with: findings, in: part)
            }
            let isOld: Bool = findings.decision.flatMap { last in moment.map { last.at <= $0 } } ?? false
            guard try isOld || needs.reasonToAsk(question, about: user, with: findings, in: part) != nil else {
                // The task may be from earlier terms.
                if findings.state.isWaiting { try TaskReview(stores: stores).note(question, about: user.uid) }
                continue
            }
            effect = min(effect, try queue(question, about: &user, with: findings, for: part, lane: lane))
        }
        return effect
    }

    private func queue(
        _ question: Question, about user: inout UserRow, with findings: Findings, for part: DatasetPart, lane: Lane
    ) throws -> Effect {
        guard let service = needs.service(for: question, about: user), service.state != .revoked else { return .kept }
        let marking = Marking(service: service.name, lane: lane)
        let isResumed: Bool = try resumeUnconfirmedCheck(of: &user, in: service, with: findings) { [user] in
            try needs.shortfall(of: $0, to: question, about: user, in: part) == nil
        }
        let isNew: Bool = try marker.recheck(user, marking, queues.queue(marking), origin: .need) || isResumed
        if oldLogResetsDepth(after: findings), service.schema == .users {
            try graph.lists.add(graph.ownerID(user.uid, service.name), depth: ListOwner.outsideCrawl)
        }
        let outdated: UserMarks = isNew ? [.ordered(question), .leftBehind(question)] : .leftBehind(question)
        if !user.marks.isDisjoint(with: outdated) { try users.mark(user.uid, outdated, false) }
        user = try users.find(uid: user.uid) ?? user
        return isNew ? .requeued : .running
    }

    /// A new check would throw away the readings of a withdrawn one. Returns whether that one waits again.
    private func resumeUnconfirmedCheck(
        of user: inout UserRow, in service: Service, with findings: Findings, if accepts: (Observation) throws -> Bool
    ) throws -> Bool {
        guard context.version.includes(.taskReasons), findings.state == .unmarked, !findings.undecided.isEmpty else {
            return false
        }
        var readings = UnconfirmedReadings(stores: stores)
        guard try readings.resume(TaskReasons(stores: stores).latestCheck(of: user, in: service), if: accepts) else {
            return false
        }
        try readings.finish()
        user = try users.find(uid: user.uid) ?? user
        return true
    }

    // MARK: Old logs

    private func oldLogResetsDepth(after findings: Findings) -> Bool {
        guard findings.state == .unmarked, !context.version.includes(.taskReasons) else { return false }
        return findings.decision == nil || !context.version.includes(.jobs)
    }
}
