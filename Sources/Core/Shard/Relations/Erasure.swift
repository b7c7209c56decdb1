import ShardMessages
import Values

/// Takes deleted users and dropped lists out of the relations.
///
/// A deleted name is hidden as soon as a shard learns of it. Jobs then erase its rows.
struct Erasure: UsesUsers, UsesGraph {
    let stores: Stores

    // MARK: In the name's shard

    func setBlocked(_ isBlocked: Bool, for name: ScreenName) throws {
        let key: NameKey = graph.key(name)
        for key in try [key] + graph.deleted.keys(sharingAccountWith: key) { try setBlocked(isBlocked, for: key) }
    }

    private func setBlocked(_ isBlocked: Bool, for key: NameKey) throws {
        var entry = try graph.deleted.entry(key)
        guard entry.isBlocked != isBlocked else { return }
        entry.isBlocked = isBlocked
        try graph.deleted.save(entry)
    }

    func deleteLists(of uid: Int64) throws {
        for owner in try graph.lists.owners(of: uid) {
            try Discovery(stores: stores).ownerWillBeDeleted(owner)
            try graph.lists.delete(owner.id)
            try graph.crawl.setPaths([], of: owner.id)
            try graph.ledger.deleteStops(of: owner.id)
            if owner.chunks > 0 { try graph.jobs.save(GraphJob(kind: .eraseOwner, subject: owner.id.rawValue)) }
        }
        try graph.crawl.unpark(uid, by: nil)
        for service in graph.listServices {
            try graph.skipped.set(nil, of: graph.ownerID(uid, service), in: service)
        }
    }

    /// Deletes an id and its names here. The caller tells the other shards.
    func deletion(of account: AccountID, names: [ScreenName]) throws -> AccountDeletion {
        let id: DeletedNames.Entry = try graph.deleted.entry(graph.key(account))
        var seen: Set<NameKey> = [id.state.key]
        let keys: [NameKey] = names.map(graph.key).filter { seen.insert($0).inserted }
        for name in names { try graph.candidates.eraseCandidates(named: name) }
        let deletion: AccountDeletion = try AccountDeletion(
            account: id.state.isDeleted ? id.state : nextState(of: id.state.key, isDeleted: true),
            names: keys.map { try nextState(of: $0, isDeleted: true) },
            isBlocked: id.isBlocked || graph.deleted.entry(graph.key(names[0])).isBlocked)
        try adopt(deletion)
        return deletion
    }

    /// Lets lists contain a deleted id again.
    func allowReturn(of account: AccountID) throws {
        try announce([nextState(of: graph.key(account), isDeleted: false)])
    }

    func nameDeleted(_ name: ScreenName) throws -> Outcome {
        let isAnnounced = try graph.deleted.entry(graph.key(name)).state.version > 0
        return graph.isInUse || isAnnounced ? try remove(name) : .done
    }

    func remove(_ name: ScreenName) throws -> Outcome {
        try graph.candidates.eraseCandidates(named: name)
        let state = try nextState(of: graph.key(name), isDeleted: true)
        try announce([state])
        return .nameDeleted(state)
    }

    /// Whether an operator may add the name. If so, lists may contain it again, and the change is added to `returned`.
    func allowsAdding(_ user: UserReference, hasTombstone: Bool, returned: inout [NameState]) throws -> Bool {
        let mayBeUnannounced = hasTombstone && graph.isInUse
        guard !graph.deleted.isEmpty || mayBeUnannounced else { return true }
        let entry = try graph.deleted.entry(graph.key(user.screenName))
        guard !entry.isBlocked, try user.accountID.map({ try graph.deleted.entry(graph.key($0)) })?.isBlocked != true
        else { return false }
        if entry.state.isDeleted || (mayBeUnannounced && entry.state.version == 0) {
            returned.append(try nextState(of: entry.state.key, isDeleted: false))
        }
        return true
    }

    private func nextState(of key: NameKey, isDeleted: Bool) throws -> NameState {
        NameState(key: key, version: try graph.deleted.entry(key).state.version + 1, isDeleted: isDeleted)
    }

    func announce(_ states: [NameState]) throws {
        guard !states.isEmpty else { return }
        try adopt(states)
        try graph.sendToOthers(.names(states))
    }

    // MARK: Deletions from before lists came into use

    /// Records deleted users that were added again as not deleted, so that the job that announces deletions skips them.
    func findReturnedUsers(after uid: Int64, _ rows: inout Int) throws -> Int64? {
        let users = try self.users.users(uid + 1...Int64.max, limit: Limits.rowsPerEntry)
        rows += users.count
        let returned = users.filter { $0.generation > 1 }.compactMap(\.name)
        try adopt(returned.map { NameState(key: graph.key($0), version: 1, isDeleted: false) })
        if users.isEmpty { try graph.jobs.save(GraphJob(kind: .announceDeletions)) }
        return users.last?.uid
    }

    func announceDeletions(after key: NameKey, _ rows: inout Int) throws -> NameKey? {
        let keys = try users.tombstones.shortHashes(after: key, limit: Limits.rowsPerEntry)
        rows += keys.count
        try announce(keys.map { try nextState(of: $0, isDeleted: true) }.filter { $0.version == 1 })
        return keys.last
    }

    // MARK: In every shard

    func adopt(_ states: [NameState]) throws {
        for state in states where try isNewer(state) {
            var entry = try graph.deleted.entry(state.key)
            entry.state = state
            if !state.isDeleted { try graph.deleted.unlink(state.key) }
            if state.isDeleted, try graph.relations.place(of: state.key) != nil {
                entry.isBeingErased = true
                try graph.jobs.save(GraphJob(kind: .eraseName, subject: state.key))
            }
            try graph.deleted.save(entry)
        }
    }

    func adopt(_ deletion: AccountDeletion) throws {
        for state in [deletion.account] + deletion.names where try isNewer(state) {
            try graph.deleted.link(state.key, to: deletion.account.key, firstLaterUser: users.nextUID)
            try adopt([state])
            if deletion.isBlocked { try setBlocked(true, for: state.key) }
            if state.key == deletion.account.key { try ReachCalls(stores: stores).accountDeleted(deletion) }
        }
    }

    /// Any shard may change the state of an account's keys. If two do so at once, the deletion wins.
    private func isNewer(_ state: NameState) throws -> Bool {
        let known: NameState = try graph.deleted.entry(state.key).state
        return state.version > known.version
            || context.version.includes(.accounts) && state.version == known.version && state.isDeleted
                && !known.isDeleted
    }

    /// Erases a name or an id from the lists of some owners. Returns whether none is left.
    func erase(name key: NameKey, _ rows: inout Int) throws -> Bool {
        let sparesIDs: Bool = try graph.deleted.sparesIDs(key)
        var start: KeyPlace = .first
        while let place = try graph.relations.place(of: key, from: start) {
            guard rows < Limits.rowsPerEntry else { return false }
            start = place.next
            guard let chunk = try graph.relations.chunk(at: place) else { continue }
            var rest: EntryChunk = chunk
            for index in rest.entries.indices {
                let lists: ListSet = erase(key, from: &rest.entries[index], sparingIDs: sparesIDs)
                try graph.lists.shorten(lists, of: place.owner)
            }
            guard rest != chunk else { continue }
            try graph.relations.save([(rest, chunk)])
            rows += 3
        }
        var entry = try graph.deleted.entry(key)
        entry.isBeingErased = false
        try graph.deleted.save(entry)
        return true
    }

    /// Takes the account with this key out of an entry, in all its forms. Returns the lists that had it.
    private func erase(_ key: NameKey, from entry: inout ListEntry, sparingIDs: Bool) -> ListSet {
        let hits: [ListEntry.Form] = entry.forms.filter {
            $0.account.map(graph.key) == key || $0.name.map(graph.key) == key && ($0.account == nil || !sparingIDs)
        }
        let ids: [AccountID] = hits.compactMap(\.account)
        let names: [ScreenName?] = (hits + entry.forms.filter { $0.account.map(ids.contains) == true }).map(\.name)
        var lists: ListSet = ListSet()
        entry.forms.removeAll { form in
            guard form.account.map(ids.contains) ?? names.contains(form.name) else { return false }
            lists.formUnion(form.lists)
            return true
        }
        return lists
    }

    /// Erases one chunk of the lists of a deleted owner.
    func erase(_ chunk: EntryChunk) throws {
        var rest: EntryChunk = chunk
        rest.entries = chunk.entries.map { _ in ListEntry() }
        try graph.relations.save([(rest, chunk)])
    }

    /// Takes a dropped list out of a chunk, and erases the forms that no other list contains.
    func drop(_ list: Int, from chunk: EntryChunk) throws {
        var rest: EntryChunk = chunk
        for index in rest.entries.indices {
            for form in rest.entries[index].forms.indices { rest.entries[index].forms[form].lists.remove(list) }
            rest.entries[index].forms.removeAll(where: \.lists.runs.isEmpty)
        }
        if rest != chunk { try graph.relations.save([(rest, chunk)]) }
    }
}
