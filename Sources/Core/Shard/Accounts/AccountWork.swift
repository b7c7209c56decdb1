import HashRing
import ShardMessages
import Values

/// Identifies accounts by their ids. It stores the ids that checks find, removes them after a revert, and links the
/// users that have the same id as aliases.
///
/// Users are never merged, because one false id would then join two people for good.
final class AccountWork: UsesUsers, UsesChannels, UsesDatasets, UsesGraph, UsesIdentities {
    let stores: Stores
    /// A cursor: users with a lower uid have had their account id sent to that id's shard.
    private var announced: Int64
    private var savedAnnounced: Int64

    init(stores: Stores) throws {
        self.stores = stores
        announced = try stores.context.load("announced") ?? 1
        savedAnnounced = announced
    }

    private var found: FoundIdentities { FoundIdentities(stores: stores) }
    private var mismatches: MismatchRules { MismatchRules(stores: stores) }
    private var currentName: CurrentName { CurrentName(stores: stores) }
    private var answers: AnswerReader { AnswerReader(stores: stores) }
    private var graphWork: GraphWork { GraphWork(stores: stores) }
    private var erasure: Erasure { Erasure(stores: stores) }
    private var discovery: Discovery { Discovery(stores: stores) }
    private var deleting: DeletingUsers { DeletingUsers(stores: stores) }

    /// Whether more users' ids can be sent to the shards of those ids now. After an upgrade, sending all of them takes
    /// many log entries.
    var hasWork: Bool {
        announced < users.nextUID && context.version.includes(.accounts)
            && channels.heads.allSatisfy { $0.target == context.shard || $0.last - $0.first < Limits.pointerWindow }
    }

    func finishEntry() throws {
        if hasWork {
            let end: Int64 = min(users.nextUID, announced + Int64(Limits.rowsPerEntry))
            for user in try users.identified(announced..<end) { try announce(user) }
            announced = end
        }
        while identities.hasWork {
            try act(on: identities.takeNotes())
            for event in identities.sendOutgoing() { try take(event, from: context.shard) }
        }
    }

    func flush() throws {
        guard announced != savedAnnounced else { return }
        try context.store("announced", announced)
        savedAnnounced = announced
    }

    private func act(on notes: Identities.Notes) throws {
        for (uid, observed) in notes.nameObservations {
            try live(uid).map { try found.take(observed, of: $0) }
            if observed.isMissing { try mismatches.recheckIfMissed(uid) }
            if let name = observed.name?.other { try eraseIfBlocked(uid, foundAs: name) }
        }
        for uid in notes.redecided.sorted() {
            try live(uid).map(found.decideAgain)
            try mismatches.recheckIfMissed(uid)
            datasets.noteDoubt(about: uid)
        }
        for uid in notes.identified.sorted() { try live(uid).map(announce) }
        for uid in notes.changed.sorted() {
            guard let user = try live(uid), user.marks.contains(.aliases) else { continue }
            let state: AliasState? = try state(of: user)
            for (alias, _) in try identities.aliases(of: user) { identities.send(state, from: uid, to: alias) }
        }
    }

    /// If a name was blocked before its owner was known, erases and blocks the first account that is found under it.
    private func eraseIfBlocked(_ uid: Int64, foundAs name: ScreenName) throws {
        guard context.version.includes(.jobs), try graph.isBlocked(UserReference(screenName: name)),
            try !graph.deleted.sparesIDs(graph.key(name)), let user = try live(uid), let key = user.name,
            let id = user.account
        else { return }
        try datasets.countAsBlocked(uid)
        try erasure.setBlocked(true, for: ScreenName(id: id))
        _ = try deleting.delete(key)
    }

    private func live(_ uid: Int64) throws -> UserRow? {
        try users.find(uid: uid).flatMap { $0.name == nil ? nil : $0 }
    }

    /// Tells the shard of the user's id where the user is. A user that turns out to be a deleted account is erased,
    /// unless an operator has added it since.
    private func announce(_ user: UserRow) throws {
        guard let id = user.account, let name = user.name else { return }
        if !graph.deleted.isEmpty, case let entry = try graph.deleted.entry(graph.key(id)) {
            let isUnwanted: Bool =
                try entry.isBlocked
                || entry.state.isDeleted
                    && (graph.deleted.predates(user.uid, deletionOf: entry.state.key)
                        || discovery.depth(of: user) ?? 0 > 0)
            if isUnwanted {
                if entry.isBlocked { try datasets.countAsBlocked(user.uid) }
                _ = try deleting.delete(name)
                return
            }
            if entry.state.isDeleted {
                try erasure.allowReturn(of: id)
                // The contacts of its rows have waited for this.
                if context.version.includes(.contacts) { datasets.noteChange(ofUser: user.uid) }
            }
        }
        identities.point(.id, from: ScreenName(id: id), to: user.uid)
        guard user.marks.contains(.renamed) else { return }
        for other in try currentName.allNames(of: user) where other != name {
            identities.point(.name, from: other, to: user.uid)
        }
    }

    private func state(of user: UserRow) throws -> AliasState? {
        guard let key = user.name, user.account != nil else { return nil }
        let last: (found: ScreenName, at: Timestamp)? = try currentName.lastName(of: user)
        return try AliasState(
            key: key,
            mention: Mention(name: last?.found, account: user.account, at: last?.at ?? Timestamp(milliseconds: 0)),
            answers: Question.allCases.map { try answers.ownAnswer(about: user, to: $0) },
            datasets: datasets.tables.accounts(of: user.uid).map(\.dataset))
    }

    // MARK: From other shards

    func apply(_ deletion: AccountDeletion) throws -> Outcome {
        guard context.version.includes(.accounts) else { return .refused(.notConfigured) }
        try take(.deleted(deletion, users: []), from: context.shard)
        // Run one erasure step now, so that most list entries are already erased when the deletion is answered.
        try graphWork.step()
        return .done
    }

    func take(_ event: AccountEvent, from source: ShardID) throws {
        switch event {
        case .pointers(let pointers):
            for pointer in pointers.sorted(by: { $0.key < $1.key }) {
                try take(pointer, to: UserAddress(shard: source, uid: pointer.uid))
            }
        case .aliasLinks(let aliasLinks):
            for link in aliasLinks {
                guard let state = try live(link.uid).flatMap(state) else { continue }
                identities.send(state, from: link.uid, to: link.alias)
            }
        case .aliasStates(let messages):
            for message in messages { try take(message, from: UserAddress(shard: source, uid: message.from)) }
        case .deleted(let deletion, let uids):
            try erasure.adopt(deletion)
            for uid in uids { identities.noteForReview(uid) }
            guard try graph.deleted.entry(deletion.account.key).state.isDeleted else { return }
            // Pointers for an id are stored only in the shard that the id hashes to.
            for user in try identities.pointers(from: deletion.account.key, limit: Limits.rowsPerEntry) {
                try identities.removePointer(from: deletion.account.key, to: user)
                identities.send(deletion, concerning: user)
            }
        }
    }

    private func take(_ pointer: AccountEvent.Pointer, to user: UserAddress) throws {
        switch pointer.kind {
        case .name: try identities.addPointer(from: pointer.key, to: user)
        case .withdrawnID: try identities.removePointer(from: pointer.key, to: user)
        case .id:
            let entry: DeletedNames.Entry = try graph.deleted.entry(pointer.key)
            guard !entry.state.isDeleted else {
                // The account was deleted while the pointer was in flight.
                let deletion = AccountDeletion(account: entry.state, names: [], isBlocked: entry.isBlocked)
                return identities.send(deletion, concerning: user)
            }
            for alias in try identities.pointers(from: pointer.key) where alias != user {
                identities.link(user, to: alias)
            }
            try identities.addPointer(from: pointer.key, to: user)
        }
    }

    /// Stores the state of an alias. If the alias is new, replies with the user's own state.
    private func take(_ message: AccountEvent.AliasMessage, from alias: UserAddress) throws {
        let user: UserRow? = try live(message.to)
        let known: [UserAddress] = try user.map(identities.aliases)?.map(\.address) ?? []
        guard let user, let state = message.state, state.mention.account == user.account,
            known.contains(alias) || known.count < Limits.aliasesPerUser
        else {
            try removeAlias(alias, of: message.to, isStored: known.contains(alias))
            // The sender may still store this user's state from before it lost the id. Tell it to forget that state.
            if message.state != nil { identities.send(nil, from: message.to, to: alias) }
            return
        }
        try saveAlias(alias, state: state, of: user.uid)
        if state.answers.contains(where: { $0.flags.contains(.optedOut) }), try datasets.profiles.isInUse(),
            try answers.hasOptedOut(user)
        {
            try datasets.profiles.erase(user.uid)
        }
        if state.answers.contains(where: { $0.verdict == .skipped })
            || context.version.includes(.reach) && datasets.asksForDetails
        {
            datasets.noteDoubt(about: user.uid)
        }
        if !known.contains(alias) { identities.send(try self.state(of: user), from: user.uid, to: alias) }
    }

    // MARK: Restoring

    /// Sends all pointers again. That also erases the users of deleted accounts.
    func announceAgain() { announced = 1 }

    /// Sends each user's state to its aliases in a shard. If an alias is lost there, or its uid now belongs to another
    /// account, that shard answers that the alias is to be forgotten.
    func repeatAliases(to shard: ShardID) throws {
        let messages: [AccountEvent.AliasMessage] = try identities.aliases(in: shard).map { uid, alias in
            try AccountEvent.AliasMessage(from: uid, to: alias, state: live(uid).flatMap(state))
        }
        for piece in messages.pieces(of: Limits.aliasStatesPerEvent) {
            channels.emit(.account(.aliasStates(piece)), to: shard)
        }
    }

    /// Repeats the effects of events that a backup lost. Every shard learns of every deleted account, and announces all
    /// its ids again.
    static func reconcile(_ shards: [AccountWork]) throws {
        let deletions: [AccountDeletion] = try shards.flatMap { try $0.graph.deleted.deletions() }
        for work in shards where work.context.version.includes(.accounts) {
            for deletion in deletions { try work.erasure.adopt(deletion) }
            work.announceAgain()
        }
    }
}
