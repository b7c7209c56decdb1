import ShardMessages
import Values

/// The points at which datasets, lists, aliases and trust take part when users are added, marked or deleted.
struct UserHooks: UsesUsers, UsesTasks, UsesDatasets, UsesGraph, UsesIdentities {
    let stores: Stores

    private var erasure: Erasure { Erasure(stores: stores) }
    private var steering: CrawlSteering { CrawlSteering(stores: stores) }
    private var keys: UserKeys { UserKeys(stores: stores) }
    private var currentName: CurrentName { CurrentName(stores: stores) }
    private var knownAnswers: KnownAnswerCalls { KnownAnswerCalls(stores: stores) }

    // MARK: A user is added

    /// Whether the user is not blocked. A name that had been deleted is appended to `returned`.
    func allowsAdding(_ user: UserReference, hasTombstone: Bool, returned: inout [NameState]) throws -> Bool {
        try erasure.allowsAdding(user, hasTombstone: hasTombstone, returned: &returned)
    }

    /// Takes the name from a user whose account no longer has it. Returns whether it did.
    func freeFormerName(for user: UserReference) throws -> Bool { try keys.freeFormerName(for: user) }

    /// Tells all shards that these names, which had been deleted, may stand in lists again.
    func usersAdded(returned: [NameState]) throws { try erasure.announce(returned) }

    // MARK: A check is ordered

    /// An operator is about to mark users. Returns whether ``newUserMarked(_:in:)`` has anything to do.
    func markingBegins(in service: ServiceName) throws -> Bool { try steering.beginSeeds(in: service) }

    func newUserMarked(_ uid: Int64, in service: ServiceName) throws { try steering.makeSeed(uid, in: service) }

    /// An operator wants the task, so it stays when no dataset needs it any more. A user without one becomes a seed.
    func taskOrdered(for user: UserRow, in service: ServiceName) throws {
        let mayCrawl = graph.isInUse || context.schema(of: service) == .users
        if context.version.includes(.discoveryPasses), mayCrawl, try !tasks.isMarked(user, for: service) {
            _ = try steering.beginSeeds(in: service)
            try steering.makeSeed(user.uid, in: service)
        }
        try datasets.noteOrder(for: user, in: service)
    }

    /// Discovery starts at depth 0 from a user that an operator has named, even if it was discovered before.
    ///
    /// - Returns: whether a crawl goes on from the user's stored result.
    func markOrdered(for user: UserRow, in service: ServiceName) throws -> Bool {
        var goesOn = false
        if context.version.includes(.discoveryPasses) {
            goesOn =
                try steering.makeSeed(user.uid, in: service) && tasks.isMarked(user, for: service)
                && steering.takeUp(graph.ownerID(user.uid, service))
        } else {
            try OldLogDiscovery(stores: stores).lowerDepth(of: user.uid, in: service, to: 0)
        }
        try datasets.noteOrder(for: user, in: service)
        return goesOn
    }

    /// The task of a user that an operator has named also stays when the list that brought the user is reverted.
    func recheckOrdered(for user: UserRow, in service: ServiceName) throws {
        if graph.isInUse, context.version.includes(.roots) { try users.mark(user.uid, .rechecked) }
        try taskOrdered(for: user, in: service)
    }

    // MARK: A user is deleted

    /// What the other shards must forget.
    struct Deletion {
        let name: ScreenName
        let account: AccountID?
        /// The names that `account` has had.
        let allNames: [ScreenName]
    }

    /// A name that is no user can still stand in a list.
    var refusalOfUnknownName: CheckRefusal { graph.isInUse ? .possiblyListed : .unknownUser }

    /// Deletes the known answers of that name. Returns whether there were any.
    func nameWillBeDeleted(_ name: ScreenName) throws -> Bool { try knownAnswers.delete(name) }

    /// Reads the account's names while its observations still exist, and forgets the user's aliases.
    func userWillBeDeleted(_ user: UserRow, named name: ScreenName, as account: AccountID?) throws -> Deletion {
        let id: AccountID? = context.version.includes(.accounts) ? user.account ?? account : nil
        let names: [ScreenName] = try id == nil ? [] : [name] + currentName.allNames(of: user)
        try identities.forgetAliases(of: user)
        return Deletion(name: name, account: id, allNames: names)
    }

    func tasksErased(of user: UserRow) throws { try datasets.userDeleted(user.uid) }

    func userDeleted(_ user: UserRow) throws { try erasure.deleteLists(of: user.uid) }

    /// Tells the other shards, and returns the outcome of the command.
    func announce(_ deletion: Deletion) throws -> Outcome {
        guard let account = deletion.account else { return try erasure.nameDeleted(deletion.name) }
        let announced: AccountDeletion = try erasure.deletion(of: account, names: deletion.allNames)
        identities.announce(announced)
        return .accountDeleted(announced)
    }
}
