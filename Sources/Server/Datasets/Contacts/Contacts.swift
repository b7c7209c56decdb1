import API
import Coordinator
import ShardMessages
import Values

/// The ticks, notes and marks of a cluster.
extension DatasetAccess {
    /// Higher than the number of any mark or change. Nodes cannot send each other `Int.max`.
    private static let beyondAll: Int = .init(UInt32.max)

    /// The name under which the caller's ticks and marks are stored.
    var author: String? { if case .operator(let name, _) = caller { name } else { nil } }

    /// The present ``ContactChanges/version``.
    func contactsVersion() async throws -> Int {
        try await run(QueryCall.contactChanges(after: Self.beyondAll)).version
    }

    /// Returns when the catalog has the contacts that the shards have handed over so far.
    func waitForFiledContacts() async throws {
        _ = try await run(QueryCall.contacts(of: [], in: nil, .init(withHistory: false, waitsForFiles: true)))
    }

    // MARK: One account

    /// A tick and a note outlast their row, and other datasets still see them. So they can still be read and changed.
    ///
    /// - Throws: a ``Refusal`` if the dataset has neither a row, nor a tick, nor a note for the account.
    package func note(about account: AccountID, in record: DatasetRecord) async throws -> DatasetNote {
        let contact: Contact = try await contacts(of: [account], in: record, withHistory: true)[0]
        if contact.note == RowNote() { try await require(account, in: record) }
        return DatasetNote(contact)
    }

    /// - Throws: a ``Refusal`` if the dataset has no such account, or if the edit would replace a text unseen.
    package func apply(_ edit: NoteEdit, to account: AccountID, in record: DatasetRecord) async throws -> DatasetNote {
        // This also waits for the contacts of the dataset's file, which would otherwise undo the edit.
        let known: DatasetNote = try await note(about: account, in: record)
        guard edit.contacted != nil || edit.text != nil || edit.isMarked != nil else { return known }
        var signed: NoteEdit = edit
        signed.author = author
        guard let contact = try await perform(.edit(record.name, account, signed)).contact else {
            throw Refusal.internalError("the catalog gave no result for a changed note")
        }
        var answer = DatasetNote(contact)
        // A tick keeps its first author, so of two operators who tick at once, only one finds their own name.
        if edit.contacted == true { answer.isNewContact = known.contactedAt == nil && contact.contactedBy == author }
        return answer
    }

    private func require(_ account: AccountID, in record: DatasetRecord) async throws {
        let users: [UserAddress] = try await users(withIDs: [account]).flatMap(\.self)
        let present: Set<UserAddress> = try await members(among: users) { shard, uids in
            try await ask(.members(record.id, uids: uids), of: shard)
        }
        guard !present.isEmpty else {
            throw Refusal.notFound("the dataset has no account with this id; use an id from its column accountID")
        }
    }

    package func allContacts(of account: AccountID) async throws -> AccountContacts {
        let options = ContactQuery.Options(withHistory: true, waitsForFiles: true)
        let found: [Contact] = try await run(QueryCall.contacts(of: [account], in: nil, options), patiently: false)
        var answer = AccountContacts()
        answer.doNotContact = found.contains(where: \.isMarked)
        answer.datasets = found.flatMap(\.elsewhere).map(ContactRecord.init)
        return answer
    }

    // MARK: Many accounts

    /// The contacts of the accounts, in their order. An answer may end after some of the accounts, and the others are then
    /// asked for again.
    func contacts(of accounts: [AccountID], in record: DatasetRecord, withHistory: Bool) async throws -> [Contact] {
        let options = ContactQuery.Options(withHistory: withHistory, waitsForFiles: record.hasFiledContacts)
        var found: [Contact] = []
        while found.count < accounts.count {
            let batch: [AccountID] = Array(accounts[found.count...].prefix(CommonLimits.rowsPerEntry))
            let some: [Contact] = try await run(QueryCall.contacts(of: batch, in: record.name, options))
            guard !some.isEmpty else {
                throw Refusal.internalError("the catalog's answer has none of the requested notes")
            }
            found += some
        }
        return found
    }

    // MARK: Marks

    /// A page of the marked accounts, newest first, and the number at which the next page begins.
    package func markedAccounts(before number: Int?, limit: Int) async throws -> (items: [MarkedAccount], next: Int?) {
        let marks: [ContactMark] = try await run(
            QueryCall.marks(before: number ?? Self.beyondAll, limit: limit), patiently: false)
        let finder = AccountFinder(access: self)
        if !marks.isEmpty { try await finder.catchUp() }
        let ids: [ScreenName] = marks.map { ScreenName(id: $0.account) }
        let items: [MarkedAccount] = try await zip(marks, finder.find(ids)).map { mark, found in
            let states: [UserState] = found.users.map(\.state).filter { $0.mention.account == mark.account }
            let last: UserState? = states.max { $0.mention.at < $1.mention.at }
            let name: ScreenName? = last.flatMap { $0.mention.name ?? ($0.key.isID ? nil : $0.key) }
            var item = MarkedAccount()
            item.account = name?.folded ?? mark.account.text
            item.accountID = mark.account.text
            item.markedAt = mark.at.date
            item.markedBy = mark.author
            return item
        }
        return (items, marks.count < limit ? nil : marks.last?.number)
    }

    /// How the shards count the marked accounts of each dataset. They do not know the marks, so the caller corrects
    /// their counts of `canWrite`. The cost grows with the number of marks.
    ///
    /// - Parameter isExact: whether to wait for the ids that were found a moment ago.
    func countsOfMarked(in datasets: [DatasetID], isExact: Bool) async throws -> [DatasetID: DatasetProgress] {
        var counts: [DatasetID: DatasetProgress] = [:]
        var next: Int? = datasets.isEmpty ? nil : Self.beyondAll
        while let number = next {
            let marks: [ContactMark] = try await run(QueryCall.marks(before: number, limit: CommonLimits.rowsPerEntry))
            guard !marks.isEmpty else { break }
            if isExact, number == Self.beyondAll { try await AccountFinder(access: self).catchUp() }
            let named: [NamedUsers] = try await run(
                NamedUsersCall(marks.map { ScreenName(id: $0.account) }, keptIn: nil))
            let candidates: [ContactQuery.Candidate] = zip(marks, named).flatMap { mark, users in
                users.candidates.map { ContactQuery.Candidate(user: $0, account: mark.account) }
            }
            for (id, part) in try await zip(datasets, run(QueryCall.standings(of: candidates, in: datasets))) {
                counts[id, default: DatasetProgress()].add(part)
            }
            next = marks.count < CommonLimits.rowsPerEntry ? nil : marks.last?.number
        }
        return counts
    }
}

extension DatasetNote {
    init(_ contact: Contact) {
        self.init()
        contactedAt = contact.note.contactedAt?.date
        note = contact.note.text
        contactedBy = contact.contactedBy
        revision = contact.revision
        doNotContact = contact.isMarked
        elsewhere = contact.elsewhere.map(ContactRecord.init)
    }
}

extension ContactRecord {
    fileprivate init(_ other: Contact.OtherNote) {
        self.init()
        dataset = other.dataset.text
        contactedAt = other.note.contactedAt?.date
        contactedBy = other.contactedBy
        note = other.note.text
    }
}
