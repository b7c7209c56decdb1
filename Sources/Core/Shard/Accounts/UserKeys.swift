import ShardMessages
import Values

/// Decides under which key an account is stored when its name is, or was, another user's.
struct UserKeys: UsesUsers, UsesGraph, UsesIdentities {
    let stores: Stores

    private var nameObservations: NameObservationReader { NameObservationReader(stores: stores) }
    private var currentName: CurrentName { CurrentName(stores: stores) }

    /// The user that a row of a dataset stands for. One name with two ids is two users.
    func user(forRow named: UserReference) throws -> UserReference {
        guard let (id, holder) = try conflict(of: named) else { return named }
        guard let holder else {
            // The name may be blocked because of an earlier owner. This account is then stored under its id.
            let isSpared: Bool =
                try context.version.includes(.jobs) && graph.isBlocked(UserReference(screenName: named.screenName))
                && graph.deleted.sparesIDs(graph.key(named.screenName))
            return try isSpared ? userHere(with: id) : named
        }
        let own: UserReference = try userHere(with: id)
        if try users.find(own.screenName) != nil { return own }
        let isFree: Bool = try currentName.newName(of: holder) != nil || nameObservations.isWithoutName(holder)
        return holder.account == nil || isFree ? named : own
    }

    /// A user, and its row if it is stored.
    typealias Found = (user: UserReference, row: UserRow?)

    /// The user that an entry of a list stands for. If another account holds the name, the entry is stored under its
    /// id.
    func find(listed: UserReference) throws -> Found {
        let holder = try users.find(listed.screenName)
        guard let id = idBesideName(of: listed), holder?.account?.isSameAccount(as: id) != true else {
            return (listed, holder)
        }
        let isOthers: Bool =
            try holder.map { try $0.account != nil || nameObservations.lastCheck(of: $0)?.found == false }
            ?? (!graph.deleted.isEmpty && graph.deleted.sparesIDs(graph.key(listed.screenName)))
        guard isOthers else { return (listed, holder) }
        let own = try userHere(with: id)
        return (own, try users.find(own.screenName))
    }

    /// The id of a reference and the user with its name, unless that user is known to be the same account.
    private func conflict(of named: UserReference) throws -> (id: AccountID, holder: UserRow?)? {
        guard let id = idBesideName(of: named) else { return nil }
        let holder: UserRow? = try users.find(named.screenName)
        return holder?.account?.isSameAccount(as: id) == true ? nil : (id, holder)
    }

    private func idBesideName(of named: UserReference) -> AccountID? {
        context.version.includes(.accounts) && !named.screenName.isID ? named.accountID : nil
    }

    /// Frees a name whose user was renamed or is gone, so that it can be looked up again. The user gets `id:ID` as its
    /// key, and keeps its rows in datasets.
    ///
    /// - Returns: whether the name was freed.
    func freeFormerName(for named: UserReference) throws -> Bool {
        guard context.version.includes(.accounts), !named.screenName.isID, var user = try users.find(named.screenName),
            let id = user.account, named.accountID?.isSameAccount(as: id) != true,
            try currentName.newName(of: user) != nil || nameObservations.isWithoutName(user)
        else { return false }
        try free(&user)
        return true
    }

    /// Changes a user's key from its name to `id:ID`.
    func free(_ user: inout UserRow) throws {
        guard let name = user.name, let id = user.account else { return }
        try identities.beginUse()
        user.past.formerName = name
        try setKey(key(for: id) { try users.find($0) == nil }, of: &user)
        identities.point(.name, from: name, to: user.uid)
    }

    private func userHere(with id: AccountID) throws -> UserReference {
        UserReference(screenName: try key(for: id) { _ in true }, accountID: id)
    }

    /// The first variant of the key `id:ID` that hashes to this shard and passes `isWanted`. O(shards) on average.
    private func key(for id: AccountID, where isWanted: (ScreenName) throws -> Bool) throws -> ScreenName {
        var variant: Int = 0
        while case let key = ScreenName(id: id, variant: variant),
            try context.shard(of: key) != context.shard || !isWanted(key)
        {
            variant += 1
        }
        return ScreenName(id: id, variant: variant)
    }
}
