import Coordinator
import HashRing
import ShardMessages
import Values

/// Finds the users of many accounts at once, wherever they are stored, and reads what their checks have found.
struct AccountFinder: Sendable {
    /// The users of one name or id.
    struct Found: Sendable {
        var users: [(address: UserAddress, state: UserState)]
        /// The user that the name has in the dataset which is being replaced.
        var kept: UserAddress?
    }

    /// What the checks of all users with one id have last found.
    struct Account: Sendable {
        let users: [UserAddress]
        /// The last name that each user was seen under. An older one still shows that its previous owner has lost it.
        let mentions: [Mention]
        /// The time of the last check, if that found it gone or opted out.
        let absentAt: Timestamp?
    }

    let access: DatasetAccess

    /// Waits for the pointers that are on their way between shards, so that what was just checked is found.
    func catchUp() async throws {
        for shard in try await access.shards() { _ = try await past(.users([], keptIn: nil), of: shard) }
    }

    func past(_ query: PastQuery, of shard: ShardID) async throws -> PastResult {
        try await access.run(QueryCall.past(query, of: shard))
    }

    /// The users that may have each name or `id:ID`. Pointers are only hints, so the caller looks at their states.
    func find(_ names: [ScreenName], keptIn dataset: DatasetID? = nil, asOf: Timestamp? = nil) async throws -> [Found] {
        var named: [NamedUsers] = []
        for start in stride(from: 0, to: names.count, by: CommonLimits.rowsPerEntry) {
            let some = Array(names[start...].prefix(CommonLimits.rowsPerEntry))
            named += try await access.run(NamedUsersCall(some, keptIn: dataset))
        }
        let states: [UserAddress: UserState?] = try await read(named.flatMap(\.candidates), \.states) {
            .states(uids: $0, asOf: asOf)
        }
        return named.map { one in
            Found(users: one.candidates.compactMap { user in states[user]?.map { (user, $0) } }, kept: one.kept)
        }
    }

    /// Looks accounts up by id. Ids without a user are missing from the result.
    func accounts(_ ids: [AccountID], asOf: Timestamp? = nil) async throws -> [AccountID: Account] {
        var accounts: [AccountID: Account] = [:]
        for (id, found) in try await zip(ids, find(ids.map { ScreenName(id: $0) }, asOf: asOf)) {
            let users: [(address: UserAddress, state: UserState)] = found.users.filter {
                $0.state.mention.account == id
            }
            guard let last = users.map(\.state).max(by: { $0.checkedAt ?? .never < $1.checkedAt ?? .never })
            else { continue }
            accounts[id] = Account(
                users: users.map(\.address), mentions: users.map(\.state.mention),
                absentAt: last.isAbsent ? last.checkedAt : nil)
        }
        return accounts
    }

    /// The history of each account, far enough back to find its changes since a time. An account is given as the list
    /// of its users.
    func histories(of accounts: [[UserAddress]], since: Timestamp, asOf: Timestamp? = nil) async throws
        -> [AccountHistory]
    {
        let checks: [UserAddress: [PastCheck]] = try await checks(
            of: accounts.flatMap(\.self), since: since, asOf: asOf)
        return accounts.map { users in AccountHistory(users.map { checks[$0] ?? [] }) }
    }

    /// Each user's checks since a time, with enough earlier ones to compare them with.
    func checks(of users: [UserAddress], since: Timestamp, asOf: Timestamp? = nil) async throws -> [UserAddress:
        [PastCheck]]
    {
        try await read(users, \.checks) { .checks(uids: $0, since: since, asOf: asOf) }
    }

    /// Asks each user's shard. An answer may end after some of the users, and the others are then asked again.
    private func read<Value>(
        _ users: [UserAddress], _ values: KeyPath<PastResult, [Value]>, by query: ([Int64]) -> PastQuery
    ) async throws -> [UserAddress: Value] {
        var found: [UserAddress: Value] = [:]
        for (shard, users) in Dictionary(grouping: Set(users).sorted(), by: \.shard) {
            var rest: ArraySlice<UserAddress> = users[...]
            while !rest.isEmpty {
                let uids: [Int64] = rest.prefix(CommonLimits.rowsPerEntry).map(\.uid)
                let part: [Value] = try await past(query(uids), of: shard)[keyPath: values]
                guard !part.isEmpty else {
                    throw Refusal.internalError("a shard's answer has none of the requested users")
                }
                for (user, value) in zip(rest, part) { found.updateValue(value, forKey: user) }
                rest = rest.dropFirst(part.count)
            }
        }
        return found
    }
}

extension DatasetAccess {
    /// Gives each user that has only an id the key under which its account is stored, so that it is not checked twice.
    package func underStoredKeys(_ users: [UserReference]) async throws -> [UserReference] {
        let places = users.indices.filter { users[$0].screenName.isID }
        guard !places.isEmpty else { return users }

        var users = users
        for (place, found) in try await zip(
            places, AccountFinder(access: self).find(places.map { users[$0].screenName }))
        {
            let id = users[place].screenName.id
            let own = found.users.map(\.state).filter { $0.mention.account == id }
            guard let key = own.max(by: { $0.mention.at < $1.mention.at })?.key else { continue }
            // A name that the account has lost would be taken for a new user's.
            guard key.isID || own.contains(where: { $0.key == key && $0.mention.name == key }) else { continue }
            users[place] = UserReference(screenName: key, accountID: id)
        }
        return users
    }
}
