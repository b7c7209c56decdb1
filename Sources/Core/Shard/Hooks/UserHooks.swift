import ShardMessages
import Values

/// The points at which datasets, lists, aliases and trust take part when users are added, marked or deleted.
struct UserHooks: UsesUsers, UsesDatasets, UsesGraph, UsesIdentities {
    let stores: Stores

    private var erasure: Erasure { Erasure(stores: stores) }
    private var steering: CrawlSteering { CrawlSteering(stores: stores) }
    private var oldLog: OldLogCrawlSteering { OldLogCrawlSteering(stores: stores) }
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
    func markingBegins(in service: ServiceName) throws -> Bool {
        guard context.version.includes(.taskReasons) else { return try oldLog.beginSeeds(in: service) }
        return try steering.beginSeeds(in: service)
    }

    func newUserMarked(_ uid: Int64, in service: ServiceName) throws {
        guard context.version.includes(.taskReasons) else { return _ = try oldLog.makeSeed(uid, in: service) }
        try steering.saveSeed(uid, in: service)
    }

    /// A user that an operator has named is a seed, even if it was discovered before.
    ///
    /// - Returns: whether a crawl goes on from the user's stored result.
    func markOrdered(for user: UserRow, in service: ServiceName) throws -> Bool {
        guard context.version.includes(.taskReasons) else { return try oldLog.markOrdered(for: user, in: service) }
        return try steering.makeSeed(user, in: service)
    }

    /// An operator marks all unmarked users, and the job has come to this user.
    func markOfAllOrdered(for user: UserRow, isUnmarked: Bool, in service: ServiceName) throws {
        guard context.version.includes(.taskReasons) else { return try oldLog.taskOrdered(for: user, in: service) }
        guard isUnmarked else { return }
        _ = try steering.beginSeeds(in: service)
        _ = try steering.makeSeed(user, in: service)
    }

    /// A recheck makes no seed. Only old logs have something to do here.
    func recheckOrdered(for user: UserRow, isNamed: Bool, in service: ServiceName) throws {
        guard !context.version.includes(.taskReasons) else { return }
        if isNamed, graph.isInUse, context.version.includes(.roots) { try users.mark(user.uid, .rechecked) }
        try oldLog.taskOrdered(for: user, in: service)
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

    func tasksErased(of user: UserRow) throws {
        try TaskReview(stores: stores).uncount(user)
        try datasets.userDeleted(user.uid)
    }

    func userDeleted(_ user: UserRow) throws { try erasure.deleteLists(of: user.uid) }

    /// Tells the other shards, and returns the outcome of the command.
    func announce(_ deletion: Deletion) throws -> Outcome {
        guard let account = deletion.account else { return try erasure.nameDeleted(deletion.name) }
        let announced: AccountDeletion = try erasure.deletion(of: account, names: deletion.allNames)
        identities.announce(announced)
        return .accountDeleted(announced)
    }
}
