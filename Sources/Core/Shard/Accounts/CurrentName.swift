import HashRing
import ShardMessages
import Values

/// Chooses the name under which an account is shown: the last one that a check of the user, or of an alias, has found.
struct CurrentName: UsesIdentities {
    let stores: Stores

    private var nameObservations: NameObservationReader { NameObservationReader(stores: stores) }

    /// The last name that this user's own checks have found.
    func lastName(of user: UserRow, asOf: Timestamp? = nil) throws -> (found: ScreenName, at: Timestamp)? {
        try nameObservations.newest(of: user, counting: { $0.counts(for: user, asOf: asOf) }) {
            user.name(for: $0.name)
        }
    }

    /// The user's own name, and every other that a check has found. O(the user's tasks).
    func allNames(of user: UserRow) throws -> [ScreenName] {
        var names: [ScreenName] = [user.ownName].compactMap(\.self)
        let _: (found: Void, at: Timestamp)? = try nameObservations.newest(
            of: user, counting: { $0.counts(for: user, asOf: nil) }
        ) {
            if let name = $0.name?.other, !names.contains(name) { names.append(name) }
            return nil
        }
        return names
    }

    /// The account under the last name that is known, also from the user's aliases.
    ///
    /// - Parameter time: when the user was last seen. If it was never renamed, this saves reading its checks.
    func mention(of user: UserRow, asOf: Timestamp? = nil, orSeenAt time: Timestamp? = nil) throws -> Mention {
        var mention: Mention = Mention(name: user.ownName, account: user.account)
        if let time, asOf == nil, !mayHaveNewName(user) {
            mention.at = time
            return mention
        }
        if let (name, at) = try lastName(of: user, asOf: asOf) {
            mention.name = name
            mention.at = at
        }
        for (_, state) in try identities.aliases(of: user)
        where state.mention.at > mention.at && asOf.map({ state.mention.at <= $0 }) ?? true {
            mention = state.mention
        }
        return mention
    }

    func mayHaveNewName(_ user: UserRow) -> Bool {
        !user.marks.isDisjoint(with: [.renamed, .aliases]) || user.name?.isID == true
    }

    /// The screen name that the account was most recently seen with; `nil` if the user is stored under that name.
    func newName(of user: UserRow) throws -> ScreenName? {
        guard mayHaveNewName(user) else { return nil }
        let mention: Mention = try mention(of: user)
        guard mention.at.milliseconds > 0 else { return nil }
        return mention.name == user.name ? nil : mention.name
    }

    /// The name under which listings show the user; `nil` if it has none.
    func listedName(of user: UserRow) throws -> ScreenName? {
        try user.name?.isID == true ? newName(of: user) : user.name
    }

    /// Whether the user's name now belongs to a different account. `shard` is the user's shard.
    func isNameTaken(from user: UserRow, in shard: ShardID) throws -> Bool {
        guard let name = user.name, identities.isInUse else { return false }
        let own: [UserAddress] =
            try [UserAddress(shard: shard, uid: user.uid)] + identities.aliases(of: user).map(\.address)
        return try identities.pointers(from: name).contains { !own.contains($0) }
    }

    /// Whether an alias already shows the account under this name, so that listings must skip this user.
    func isListedByAlias(_ user: UserRow, as name: ScreenName) throws -> Bool {
        try identities.aliases(of: user).contains { _, state in
            state.key == name || state.key.isID && user.name.map { state.key < $0 } == true
        }
    }
}
