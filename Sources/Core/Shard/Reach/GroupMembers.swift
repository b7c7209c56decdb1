import AnswerRules
import ShardMessages
import Values

/// Keeps a dataset's rows in line with its groups: it adds the members that are new, and finds those that have left.
///
/// A reading marks each account that it shows. An account without the mark of the last reading is checked
/// again, and ``GroupMembership`` then decides whether it has left.
struct GroupMembers: UsesUsers, UsesObservations, UsesDatasets, UsesGraph {
    let stores: Stores

    private var tables: ReachTables { datasets.reach }

    /// Marks users as seen in a reading of the group. Returns those that already have a row in the dataset.
    ///
    /// - Parameter source: the key of the source that has listed them, if the dataset has several.
    func see(_ uids: [Int64], in id: DatasetID, source: Int?, reading: Timestamp, by client: ClientID) throws -> [Int64]
    {
        guard let part = datasets.whole(id), part.hasPrivateData else { throw CheckRefusal.unknownDataset }
        let members: [Int64] = try uids.filter { try datasets.tables.contains($0, in: id) }
        for uid in members {
            try tables.confirmJoining(of: uid, in: id, by: client)
            try noteMember(uid, in: id, reading: reading, from: WorkSource(client: client, at: context.now))
            if let source { try tables.listings.add(uid, to: source, in: part, reading: reading, by: client) }
        }
        return members
    }

    private func noteMember(_ uid: Int64, in id: DatasetID, reading: Timestamp, from source: WorkSource) throws {
        var membership = try tables.membership(of: uid, in: id) ?? ReachTables.Membership()
        if membership.hasLeft {
            // A delayed page of an earlier reading must not bring back a member that has left since.
            guard reading >= membership.seen || !context.version.includes(.contacts) else { return }
            try tables.add(RowEvent(at: context.now, kind: .joined), of: uid, in: id, source: source)
        }
        membership.seen = max(membership.seen, reading)
        membership.hasLeft = false
        try tables.save(membership, of: uid, in: id)
    }

    /// Adds a row for each member that has none. Deleted accounts are skipped.
    func add(_ rows: [DatasetRow], to id: DatasetID, source: Int?, reading: Timestamp, by client: ClientID) throws {
        guard let part = datasets.whole(id), part.hasPrivateData else { throw CheckRefusal.unknownDataset }
        for var row in rows {
            guard let named = row.user, try !isDeleted(named) else { continue }
            let known: UserRow? =
                if case .known(let uid) = row.binding {
                    try users.find(uid: uid)
                } else {
                    try users.find(UserKeys(stores: stores).user(forRow: named).screenName)
                }
            if let known, known.account == nil || known.account == named.accountID,
                try !see([known.uid], in: id, source: source, reading: reading, by: client).isEmpty
            {
                continue
            }
            // After a restore, the catalog may hand out a row number that is already used.
            while try datasets.tables.rowUser(row.number, of: id) != nil { row.number += 1 }
            guard let uid = try DatasetMarking(stores: stores).append(row, to: id) else { continue }
            try tables.save(ReachTables.Membership(seen: reading, joined: reading), of: uid, in: id)
            let report = WorkSource(client: client, at: context.now)
            try tables.add(RowEvent(at: context.now, kind: .joined), of: uid, in: id, source: report)
            if let source { try tables.listings.add(uid, to: source, in: part, reading: reading, by: client) }
        }
    }

    /// Whether the member was deleted. If its id was unknown then, only the tombstone of its name shows that.
    func isDeleted(_ member: UserReference) throws -> Bool {
        let name: ScreenName = member.screenName
        return try graph.hides(name, member.accountID)
            || users.tombstones.generation(of: name) > 0 && users.find(name) == nil
                && !graph.deleted.sparesIDs(graph.key(name))
    }

    /// Whether the account was missing from the last reading, and it is not yet decided whether it has left.
    ///
    /// A reading that was cut short counts only where ties decide, and only for an account that was known as a member.
    private func isMissing(_ uid: Int64, from part: DatasetPart) throws -> Bool {
        guard let group = part.terms?.group else { return false }
        let isWhole: Bool = group.ending == .whole
        guard isWhole || group.ending == .cutShort && tiesDecide(in: part) else { return false }
        guard let membership = try tables.membership(of: uid, in: part.id) else { return isWhole }
        return !membership.hasLeft && membership.seen < group.reading
    }

    private func tiesDecide(in part: DatasetPart) -> Bool {
        context.version.includes(.departuresByTies) && part.terms?.doTiesShowMembership == true
    }

    /// Whether only a new check can tell if the account has left the group or is gone.
    func needsCheck(_ uid: Int64, after last: Observation, in part: DatasetPart) throws -> Bool {
        guard let readAt = part.groupReadAt,
            Freshness.needsCheck(afterReadingAt: readAt, checkedAt: last.at, showedProfile: last.row.showsProfile)
        else { return false }
        return try isMissing(uid, from: part)
    }

    /// Decides whether an account that is missing from the group has left it, once its check has finished.
    func update(_ user: UserRow, in part: DatasetPart) throws {
        guard let group = part.terms?.group else { return try tables.eraseMembership(of: user.uid, in: part.id) }
        guard user.name?.platform == .bluesky else { return }
        let senders: Senders? = part.terms?.senders
        let isOwnedBySender: Bool = group.sources.contains {
            senders?.position(ofOwnerOf: $0.kind, on: .bluesky) != nil
        }
        let isMissing: Bool = try isMissing(user.uid, from: part)
        guard isMissing || isOwnedBySender else { return }
        let stored: ReachTables.Membership? = try tables.membership(of: user.uid, in: part.id)
        // Ties can show that an account has returned, or that one is a member which no reading has shown yet.
        let awaitsTies: Bool = stored?.hasLeft ?? tiesDecide(in: part)
        guard isMissing || awaitsTies else { return }
        let keeping = TieKeeping(stores: stores)
        let ties: ReachTables.StoredTies? = try isOwnedBySender ? keeping.freshTies(of: user, in: part) : nil
        var membership = try stored ?? ReachTables.Membership(isAdded: isTypedIn(user.uid, in: part.id))
        let standings: [GroupMembership.Standing] = group.kinds.map { kind in
            .init(listing: isMissing ? .missing : .notReached, ownerTies: .init(ties?.ties, of: kind, senders: senders))
        }
        let evidence = GroupMembership.Evidence(
            in: standings, presence: try presence(of: user, in: part), isTypedIn: membership.isAdded)
        if evidence.showsMember, let ties {
            return try noteMember(user.uid, in: part.id, reading: group.reading, from: ties.source)
        }
        // A departure is stored once and then kept, so only an account that had not left is judged, after its check.
        guard isMissing, evidence.presence != .notChecked, let decided = GroupMembership().after(evidence) else {
            return
        }
        membership.seen = group.reading
        membership.hasLeft = decided.hasLeft
        try tables.save(membership, of: user.uid, in: part.id)
        guard membership.hasLeft else { return }
        let proof: WorkSource? = group.ending == .whole ? group.readBy : ties?.source
        try tables.add(RowEvent(at: context.now, kind: .left), of: user.uid, in: part.id, source: proof)
    }

    private func presence(of user: UserRow, in part: DatasetPart) throws -> GroupMembership.Presence {
        guard let question = part.questions.first else { return .notChecked }
        let findings: Findings = try observations.findings(of: user, on: question)
        guard findings.state == .done, let last = findings.decision, try !needsCheck(user.uid, after: last, in: part)
        else { return .notChecked }
        return GroupMembership.Presence(showsProfile: last.row.showsProfile, verdict: last.row.verdict)
    }

    private func isTypedIn(_ uid: Int64, in id: DatasetID) throws -> Bool {
        guard let row = try datasets.tables.firstRow(of: uid, in: id) else { return false }
        return try datasets.tables.rowUser(row, of: id)?.user?.accountID == nil
    }

    /// Marks a user that has taken over rows as seen in the last reading. Otherwise it would look as if it had left.
    ///
    /// In a corrected file, an account keeps the membership that it had. One that was typed in gets none yet.
    func noteAdoption(of uid: Int64, inRow row: Int, into part: DatasetPart) throws {
        if part.state != .whole, let old = part.terms?.predecessorWithGroup {
            try tables.copyMembership(of: uid, from: old, to: part.id)
            if try datasets.tables.rowUser(row, of: part.id)?.user?.accountID == nil,
                try !datasets.tables.contains(uid, in: old)
            {
                return
            }
        }
        guard let group = part.terms?.group, group.ending != nil, try tables.membership(of: uid, in: part.id) == nil
        else { return }
        // That reading has judged no strangers. The account's ties will show whether it is a member.
        if group.ending == .cutShort, tiesDecide(in: part) { return }
        try tables.save(ReachTables.Membership(seen: group.reading), of: uid, in: part.id)
    }

    /// Adds the flag `new`, `left` or `added` to a row, and the times of the readings that have decided them.
    func complete(_ row: inout AnsweredRow, of uid: Int64, in part: DatasetPart) throws {
        guard let group = part.terms?.group, let membership = try tables.membership(of: uid, in: part.id) else {
            return
        }
        let isNew: Bool = membership.joined.map { $0 > group.previousReading } ?? false
        let flag: AnswerFlag? = GroupMembership(isNew: isNew, hasLeft: membership.hasLeft, isAdded: membership.isAdded)
            .flag(showsProfile: row.answer?.showsProfile == true)
        if let flag { row.answer?.flags.insert(flag) }
        guard context.version.includes(.contacts) else { return }
        row.facts.groups = try tables.listings.keys(of: uid, in: part)
        row.facts.joinedAt = membership.joined
        row.facts.leftAt = flag == .left ? membership.seen : nil
    }

    /// Counts the accounts that the last reading has flagged `new` or `left`.
    func tally(of part: DatasetPart) throws -> DatasetTally {
        var tally = DatasetTally()
        guard let group = part.terms?.group else { return tally }
        for move in try tables.moves(in: part.id, after: group.previousReading) where move.standing != .countedElsewhere
        {
            let isShown: Bool = AccountAbsence(verdict: move.standing.verdict, on: .bluesky) == nil
            if !move.hasLeft { tally.joined += move.accounts } else if isShown { tally.left += move.accounts }
        }
        return tally
    }
}
