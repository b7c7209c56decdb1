import Coordinator
import ShardMessages

/// The organiser's notes about the accounts of a dataset.
extension DatasetAccess {
    /// - Throws: a ``Refusal`` if the dataset has no such account.
    package func changeNote(about account: AccountID, in record: DatasetRecord, contacted: Bool?, text: String?)
        async throws
        -> RowNote
    {
        // Ask first, so that a cluster with old nodes answers 409 and not 404.
        let known: RowNote = try await ask(.notes(record.name, [account]), patiently: false).notes.first ?? RowNote()
        let users: [UserAddress] = try await users(withIDs: [account]).flatMap(\.self)
        let present: Set<UserAddress> = try await members(among: users) { shard, uids in
            try await ask(.members(record.id, uids: uids), of: shard)
        }
        guard !present.isEmpty else {
            throw Refusal.notFound("the dataset has no account with this id; use an id from its column accountID")
        }
        guard contacted != nil || text != nil else { return known }
        return try await perform(.note(record.name, account, contacted: contacted, text: text)).notes.first ?? known
    }

    func addNotes(to rows: inout [(number: Int, row: AnswerRow)], of record: DatasetRecord) async throws {
        var waiting: ArraySlice<(place: Int, account: AccountID)> = rows.indices.compactMap { place in
            rows[place].row.answer?.user.accountID.map { (place, $0) }
        }[...]
        while !waiting.isEmpty {
            let accounts: [AccountID] = waiting.prefix(CommonLimits.rowsPerEntry).map(\.account)
            let notes: [RowNote] = try await ask(.notes(record.name, accounts)).notes
            guard !notes.isEmpty else {
                throw Refusal.internalError("the catalog's answer has none of the requested notes")
            }
            for (row, note) in zip(waiting, notes) { rows[row.place].row.note = note }
            waiting = waiting.dropFirst(notes.count)
        }
    }
}
