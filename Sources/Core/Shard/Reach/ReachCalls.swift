import ShardMessages
import Values

/// Carries out the commands and queries about senders, ties, groups and notes, and what deletions and reverts mean for them.
struct ReachCalls: UsesDatasets, UsesGraph {
    /// How the commands and the console begin a title that has the name of a group's owner.
    private static let titleStarts: [String] = [
        "followers of ", "follows of ", "likes of ", "reposts of ", "Followers of ", "Followed by ", "Likes of ",
        "Reposts of ",
    ]

    let stores: Stores

    private var leasing: PrivateLeasing { PrivateLeasing(stores: stores) }
    private var members: GroupMembers { GroupMembers(stores: stores) }
    private var keeping: TieKeeping { TieKeeping(stores: stores) }
    private var contacts: ContactCalls { ContactCalls(stores: stores) }
    private var catalog: DatasetCatalog { datasets.catalog }
    private var isCatalog: Bool { context.version.includes(.reach) && context.shard == DatasetID.catalog }

    /// - Throws: a ``CheckRefusal``, before anything is written.
    func apply(_ command: ReachCommand) throws -> ReachAnswer {
        switch command {
        case .lease(let client, let allGroups):
            return ReachAnswer(lease: try leasing.grant(to: client, allGroups: allGroups))
        case .report(let lease, let client, let report):
            try leasing.take(report, under: lease, from: client)
            return ReachAnswer()
        case .continueReading(let lease, let client, let newRows):
            return try leasing.continueReading(under: lease, of: client, newRows: newRows)
        case .seeMembers(let id, let client, let reading, let uids, let group):
            return ReachAnswer(members: try members.see(uids, in: id, source: group, reading: reading, by: client))
        case .addMembers(let id, let client, let reading, let rows, let uids, let group):
            try members.add(
                zip(rows, uids).map { $1 > 0 ? $0.known(as: $1) : $0 }, to: id, source: group, reading: reading,
                by: client)
            return ReachAnswer()
        case .note(let name, let account, let contacted, let text):
            let edit = NoteEdit(contacted: contacted, text: text)
            return ReachAnswer(notes: [try contacts.apply(edit, to: account, in: name).note])
        case .edit(let name, let account, let edit):
            var answer = ReachAnswer()
            answer.contact = try contacts.apply(edit, to: account, in: name)
            return answer
        case .unmark(let account):
            try contacts.unmark(account)
            return ReachAnswer()
        case .file(let id, let filed):
            try datasets.store(filed, in: id)
            return ReachAnswer()
        }
    }

    func answer(_ query: ReachQuery) throws -> ReachAnswer {
        switch query {
        case .offer(let client, let allGroups): ReachAnswer(offer: try leasing.offer(to: client, allGroups: allGroups))
        case .activity(let ids): ReachAnswer(activities: try ids.map(leasing.activity))
        case .members(let id, let uids):
            ReachAnswer(members: try uids.filter { try datasets.tables.contains($0, in: id) })
        case .notes(let name, let accounts):
            ReachAnswer(notes: try contacts.contacts(of: accounts, in: name, withHistory: false).map(\.note))
        }
    }

    /// Adds the dataset's ties, group flags and events to a row.
    func complete(_ row: inout AnsweredRow, of user: UserRow, in part: DatasetPart) throws {
        guard part.hasPrivateData, let answer = row.answer else { return }
        let (ties, missing) = try keeping.ties(of: user, with: answer, in: part)
        if let missing { row.answer?.flags.insert(missing) }
        try members.complete(&row, of: user.uid, in: part)
        row.facts.ties = ties
        row.facts.fingerprint = part.terms?.senders?.fingerprint
        let senders: Int64? = keeping.fingerprintOfChanges(in: part)
        row.facts.events = try datasets.reach.events(of: user.uid, in: part.id, fingerprint: senders)
        if context.version.includes(.contacts), row.facts.events.count > 1 {
            row.facts.eventsOfTies = try datasets.reach.eventsOfTies(of: user.uid, in: part.id)
        }
    }

    // MARK: Deletions and reverts

    /// Erases a deleted account as a sender and as the owner of a group, and its notes and mark. The datasets whose sender
    /// it was then erase their ties.
    func accountDeleted(_ deletion: AccountDeletion) throws {
        guard isCatalog else { return }
        let key: NameKey = deletion.account.key
        // Before state version 10, only the id counts.
        let names: [NameKey] =
            context.version.includes(.contacts) ? ([deletion.account] + deletion.names).map(\.key) : []
        func isDeleted(_ actor: String) -> Bool { means(actor, id: key, names: names) }
        if context.version.includes(.contacts) { try eraseFromTitles(isDeleted) }
        for name in try catalog.contacts.erase(about: key) { try catalog.noteChangeOfNotes(in: name) }
        try reviseAllTerms { terms in
            terms.senders?.erase { graph.key($0) == key }
            terms.group = terms.group?.erasing(
                owner: isDeleted, titles: { title in Self.owner(inTitle: title).map { isDeleted($0.actor) } == true })
        }
    }

    /// What ``accountDeleted(_:)`` would erase from the datasets' titles, senders and groups.
    func roles(of labels: AccountLabels) throws -> [DatasetRole] {
        guard isCatalog, let account = labels.account else { return [] }
        let names: [NameKey] = labels.all.map(graph.key)
        func isMeant(_ actor: String) -> Bool { means(actor, id: graph.key(account), names: names) }
        return try catalog.publishedRecords().flatMap { record -> [DatasetRole] in
            let senders: [Sender] = record.terms?.senders?.all.filter { $0.id == account } ?? []
            let groups: [AccountGroup.Kind] = record.terms?.group?.kinds.filter { $0.owner.map(isMeant) == true } ?? []
            var titles: [String] = title(of: record, without: isMeant) == nil ? [] : [record.title]
            titles +=
                record.terms?.group?.filedTitles.filter { Self.owner(inTitle: $0).map { isMeant($0.actor) } == true }
                ?? []
            return senders.map { DatasetRole(dataset: record.name, kind: .sender, text: $0.label) }
                + groups.map {
                    DatasetRole(dataset: record.name, kind: .groupOwner, text: BlueskyPlatform.address(of: $0))
                }
                + titles.map { DatasetRole(dataset: record.name, kind: .title, text: $0) }
        }
    }

    /// Whether an id or a handle is that of the account with these keys.
    private func means(_ actor: String, id key: NameKey, names: [NameKey]) -> Bool {
        if let id = AccountID(actor) { return graph.key(id) == key }
        return ScreenName(actor).map { $0.platform == .bluesky && names.contains(graph.key($0)) } == true
    }

    private func eraseFromTitles(_ isDeleted: (String) -> Bool) throws {
        for var record in try catalog.publishedRecords() {
            guard let title = title(of: record, without: isDeleted) else { continue }
            record.title = title
            try catalog.save(record)
        }
    }

    /// The title without a deleted account, if dmcheck has made it from that account's name. Other titles are the
    /// operator's.
    private func title(of record: DatasetRecord, without isDeleted: (String) -> Bool) -> String? {
        guard let (start, actor, rest) = Self.owner(inTitle: record.title) else { return nil }
        let name: ScreenName? = AccountID(actor).map { ScreenName(id: $0) } ?? ScreenName(actor)
        // Beside the number of further groups, a long name is cut off.
        guard name?.platform == .bluesky || record.hasSeveralGroups else { return nil }
        // The title has the name of the day on which the dataset was added.
        let wasOwner: Bool = record.terms?.group?.kinds.first?.owner.map(isDeleted) == true
        let wasSender: Bool =
            record.terms?.senders?.all.contains {
                name != nil && [$0.written, $0.name].contains(name) && isDeleted($0.id?.text ?? "")
            } == true
        return wasOwner || wasSender || isDeleted(actor) ? start + "a deleted account" + rest : nil
    }

    /// Splits a title such as `likes of NAME/KEY and 2 more groups` around the name. The key is left out.
    private static func owner(inTitle title: String) -> (start: String, actor: String, rest: String)? {
        guard let start = titleStarts.first(where: { title.utf8.starts(with: $0.utf8) }) else { return nil }
        let tail: Substring.UTF8View = title.utf8.dropFirst(start.utf8.count)
        let word: Substring.UTF8View = tail.prefix { !" ,;".utf8.contains($0) }
        return (
            start, String(decoding: word.prefix { $0 != UInt8(ascii: "/") }, as: UTF8.self),
            String(decoding: tail.dropFirst(word.count), as: UTF8.self)
        )
    }

    /// Takes back some of a client's private work. Returns `false` if nothing was left to take back.
    func revertSome(of work: ClientWork) throws -> Bool {
        guard context.version.includes(.reach), work.lease == nil, datasets.hasPrivateData else { return false }
        if isCatalog {
            try reviseAllTerms { terms in
                terms.senders?.revert(work)
                terms.group?.revert(work)
            }
        }
        return try datasets.revertSomePrivateWork(work)
    }

    private func reviseAllTerms(_ revise: (inout DatasetTerms) -> Void) throws {
        for id in datasets.wholeParts.filter(\.hasPrivateData).map(\.id) { try datasets.reviseTerms(of: id, revise) }
    }
}
