import ShardMessages
import Values

/// Carries out the commands, queries and events about ticks, notes and marks.
struct ContactCalls: UsesUsers, UsesDatasets, UsesGraph {
    let stores: Stores

    private var catalog: DatasetCatalog { datasets.catalog }
    private var book: ContactBook { catalog.contacts }

    // MARK: In the catalog

    /// - Throws: a ``CheckRefusal``, before anything is written.
    func apply(_ edit: NoteEdit, to account: AccountID, in name: DatasetName) throws -> Contact {
        guard try catalog.record(named: name) != nil else { throw CheckRefusal.unknownDataset }
        guard try !isDeleted(account) else { throw CheckRefusal.unknownUser }
        let contact: Contact = try change(account, in: name, by: edit.author) { contact in
            guard !contact.conflicts(with: edit) else { throw CheckRefusal.noteChanged }
            contact.apply(edit, at: context.now)
        }
        try catalog.noteChangeOfNotes(in: name)
        return contact
    }

    func unmark(_ account: AccountID) throws { try change(account, in: nil, by: nil) { $0.isMarked = false } }

    /// Adds what a dataset's file has said. If the dataset is gone by now, only the marks count.
    func take(_ contacts: [Filed<AccountID>], of id: DatasetID) throws {
        let name: DatasetName? = try catalog.name(of: id)
        for filed in contacts where try !isDeleted(filed.key) {
            try change(filed.key, in: name, by: filed.contact.author) { $0.add(filed.contact) }
        }
        if let name { try catalog.noteChangeOfNotes(in: name) }
    }

    @discardableResult
    private func change(
        _ account: AccountID, in name: DatasetName?, by author: String?, _ body: (inout Contact) throws -> Void
    ) throws -> Contact {
        let key: NameKey = graph.key(account)
        let old: Contact = try book.contact(of: account, key: key, in: name, withHistory: true)
        var new: Contact = old
        try body(&new)
        if new.revision != old.revision, context.version.includes(.recoveryEvents), let recovery = context.lastRecovery
        {
            new.revision = max(new.revision, recovery.firstRevision)
        }
        try book.save(new, replacing: old, of: account, key: key, in: name, by: author)
        return new
    }

    private func isDeleted(_ account: AccountID) throws -> Bool {
        try graph.deleted.entry(graph.key(account)).state.isDeleted
    }

    // MARK: In the shards of the rows

    /// Hands the contacts of a user's rows to the catalog, once it is certain which account they mean. Returns whether
    /// any of those that must wait is a mark.
    func handOver(contactsOf user: UserRow, in part: DatasetPart) throws -> Bool {
        var hasWaitingMark: Bool = false
        for (id, number) in try datasets.tables.rows(ofUser: user.uid) where id == part.id {
            guard let entry = try datasets.filed.entry(ofRow: number, in: id) else { continue }
            guard let account = try account(ofRow: number, in: id, at: user) else {
                hasWaitingMark = hasWaitingMark || entry.contact.isMarked
                continue
            }
            if account != entry.account { datasets.filed.handOver(entry.contact, ofRow: number, in: id, as: account) }
        }
        return hasWaitingMark
    }

    /// `nil` also for a deleted account that the file brings back. The catalog must first hear of its return.
    private func account(ofRow number: Int, in id: DatasetID, at user: UserRow) throws -> AccountID? {
        guard let account = user.account, let row = try datasets.tables.rowUser(number, of: id), row.binding == .bound,
            try !DatasetNeeds(stores: stores).isLost(row, at: user), try !isDeleted(account)
        else { return nil }
        return account
    }

    /// Adds the contact from the row's file, unless the catalog has it under the id that the row shows.
    func complete(_ row: inout AnsweredRow, in part: DatasetPart) throws {
        guard part.hasFiledContacts, let entry = try datasets.filed.entry(ofRow: row.number, in: part.id),
            entry.account == nil || entry.account != row.answer?.user.accountID
        else { return }
        row.facts.filed = entry.contact
    }

    /// For each of these users, the ticks and marks that its rows have while they wait for an id. They hold for its
    /// other rows at once.
    func waitingContacts(of rowUsers: [UserRow?], seenFrom part: DatasetPart) throws -> [Int64: Contact] {
        // A shard that has not logged the rise yet may lack the table.
        guard context.version.includes(.contacts), try datasets.filed.hasAnyWaiting() else { return [:] }
        var contacts: [Int64: Contact] = [:]
        for case let user? in rowUsers where contacts[user.uid] == nil {
            var contact = Contact()
            for (place, filed) in try datasets.filed.waiting(ofUser: user.uid) {
                guard datasets.whole(place.dataset) != nil,
                    let row = try datasets.tables.rowUser(place.number, of: place.dataset),
                    try !DatasetNeeds(stores: stores).isLost(row, at: user)
                else { continue }
                if filed.isMarked { contact.isMarked = true }
                if place.dataset == part.id {
                    contact.note.contactedAt = contact.note.contactedAt ?? filed.note.contactedAt
                } else if filed.note.contactedAt != nil {
                    contact.isContactedElsewhere = true
                }
            }
            contacts[user.uid] = contact
        }
        return contacts.filter { $0.value != Contact() }
    }

    // MARK: Queries

    func answer(_ query: ContactQuery) throws -> ContactResult {
        switch query {
        case .contacts(let accounts, let name, let options):
            .contacts(try contacts(of: accounts, in: name, withHistory: options.withHistory))
        case .marks(let number, let limit): .marks(try book.marks(before: number, limit: limit))
        case .changes(let version): .changes(try book.changes(after: version))
        case .tallies(let ids): .tallies(try ids.map(tally))
        case .standings(let candidates, let ids): .standings(try standings(of: candidates, in: ids))
        }
    }

    /// The result ends early when it reaches the size limit of an answer.
    func contacts(of accounts: [AccountID], in name: DatasetName?, withHistory: Bool) throws -> [Contact] {
        var contacts: [Contact] = []
        var bytes: Int = 0
        // Reading a small book whole is cheaper than asking it about each account.
        let known: Set<AccountID>? = try book.allAccounts(ifAtMost: 2 * accounts.count)
        for account in accounts where bytes < Limits.datasetBytesPerStep {
            guard known?.contains(account) != false else {
                contacts.append(Contact())
                continue
            }
            let found: Contact = try book.contact(
                of: account, key: graph.key(account), in: name, withHistory: withHistory)
            contacts.append(found)
            bytes += found.elsewhere.reduce(found.note.text.utf8.count) { $0 + $1.note.text.utf8.count + 64 }
        }
        return contacts
    }

    private func tally(of id: DatasetID) throws -> DatasetTally {
        guard let part = datasets.whole(id) else { return DatasetTally() }
        var tally: DatasetTally = try GroupMembers(stores: stores).tally(of: part)
        if part.hasFiledContacts { tally.add(try datasets.filed.tally(of: id)) }
        if context.shard == DatasetID.catalog, let name = try catalog.record(id)?.name {
            tally.add(try book.tally(of: name))
        }
        return tally
    }

    private func standings(of candidates: [ContactQuery.Candidate], in ids: [DatasetID]) throws -> [DatasetProgress] {
        var counts: [DatasetID: DatasetProgress] = [:]
        for candidate in candidates where candidate.user.shard == context.shard {
            guard try users.find(uid: candidate.user.uid)?.account == candidate.account else { continue }
            for account in try datasets.tables.accounts(of: candidate.user.uid) where !account.standing.isOtherAccount {
                counts[account.dataset, default: DatasetProgress()].count(account.standing, 1)
            }
        }
        return ids.map { counts[$0] ?? DatasetProgress() }
    }
}
