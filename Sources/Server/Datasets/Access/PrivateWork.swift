import Coordinator
import HashRing
import ShardMessages
import Tables
import Values

/// Finds work on senders, ties and groups for a vouched client, and passes its reports on to the shards. The shards
/// decide who is vouched for.
package struct PrivateWork: Sendable {
    /// The node's own access, because a client may not read datasets.
    package let access: DatasetAccess
    /// The caller, who must be authenticated.
    package let client: ClientID

    package init(access: DatasetAccess, client: ClientID) {
        self.access = access
        self.client = client
    }

    /// Gets a private lease. Senders and groups come first, because other work waits for them.
    ///
    /// - Parameter allGroups: whether the client can read several groups, and a post's audience.
    package func take(allGroups: Bool) async throws -> (lease: PrivateLeaseRecord?, isVouched: Bool) {
        func lease(at shard: ShardID) async throws -> PrivateLeaseRecord? {
            try await access.perform(.lease(client, allGroups: allGroups), at: shard, patiently: false).lease
        }
        let query: ReachQuery = .offer(client, allGroups: allGroups)
        let offer: PrivateOffer = try await access.ask(query, patiently: false).offer
        guard offer == .work || offer == .nothingNow else { return (nil, offer != .notVouched) }
        if offer == .work, let granted = try await lease(at: DatasetID.catalog) { return (granted, true) }
        let offers: [ReachAnswer] = try await access.run(QueryCall.reachOfAll(query), patiently: false)
        for index in offers.indices.shuffled() where offers[index].offer == .work {
            if let granted = try await lease(at: ShardID(index: index)) { return (granted, true) }
        }
        return (nil, true)
    }

    package func end(_ lease: PrivateLeaseID, with report: PrivateReport) async throws {
        guard try await access.shards().contains(lease.shard) else { throw Refusal.leaseGone }
        try await requireVouching(at: lease.shard)
        try await access.perform(.report(lease, client, report), at: lease.shard, patiently: false)
    }

    /// Refuses a client that is not vouched for. The shard would refuse its report too, but only after writing it to
    /// the log.
    private func requireVouching(at shard: ShardID) async throws {
        let offer: PrivateOffer = try await access.ask(.offer(client), of: shard, patiently: false).offer
        if offer == .notVouched { throw Refusal.leaseGone }
    }

    /// Takes a page of a group, and renews the lease. Members that the dataset lacks get a row at its end.
    ///
    /// - Parameter position: the place of that group among those of the lease, if it has several.
    package func take(_ members: [NamedAccount], ofGroupAt position: Int?, under lease: PrivateLeaseID) async throws {
        try await requireVouching(at: DatasetID.catalog)
        let renewal: ReachAnswer = try await access.perform(.continueReading(lease, client, newRows: 0))
        guard !members.isEmpty else { return }
        let reading: Timestamp = renewal.reading
        let group: Int? = position.flatMap { renewal.groupKeys.dropFirst($0).first }
        guard group != nil || renewal.groupKeys.isEmpty else {
            throw Refusal.conflict(
                "the lease has \(renewal.groupKeys.count) sources, and group must be the position of one")
        }
        let users: [[UserAddress]] = try await access.users(withIDs: members.compactMap(\.accountID))
        let present: Set<UserAddress> = try await access.members(among: users.flatMap(\.self)) { shard, uids in
            try await access.perform(
                .seeMembers(lease.dataset, client, reading: reading, uids: uids, group: group), at: shard)
        }
        let new: [NamedAccount] = zip(members, users).filter { present.isDisjoint(with: $1) }.map(\.0)
        if !new.isEmpty { try await add(new, of: group, under: lease, reading: reading) }
    }

    private func add(_ members: [NamedAccount], of group: Int?, under lease: PrivateLeaseID, reading: Timestamp)
        async throws
    {
        guard let record = try await access.allRecords().first(where: { $0.id == lease.dataset }),
            let terms = record.terms
        else { throw Refusal.leaseGone }
        let first: Int = try await access.perform(.continueReading(lease, client, newRows: members.count)).firstRow
        guard first + members.count < UInt32.max else {
            throw Refusal.conflict("the dataset has no row numbers left; add it again with --replace")
        }
        var rows: [DatasetRow] = zip(first..., members).map { number, member in
            var cells: [Cell] = record.headings.map { _ in Cell("") }
            cells[record.accountColumn] = Cell(member.screenName.id?.text ?? member.screenName.folded)
            return DatasetRow(number: number, user: member, cells: StoredCells(cells: cells).bytes)
        }
        try await RowOwners(under: terms, replacing: nil, with: access).assign(&rows)
        try await access.run(
            DatasetRowsCall(dataset: record.id, rows: rows, asMembersIn: (reading, client), group: group))
    }
}

extension DatasetAccess {
    @discardableResult
    package func perform(_ command: ReachCommand, at shard: ShardID = DatasetID.catalog, patiently: Bool = true)
        async throws
        -> ReachAnswer
    {
        guard let answer = try await step(.reach(command), at: shard, patiently: patiently).reach else {
            throw Refusal.internalError("a shard gave no result for a command about senders, groups or notes")
        }
        return answer
    }

    package func ask(_ query: ReachQuery, of shard: ShardID = DatasetID.catalog, patiently: Bool = true) async throws
        -> ReachAnswer
    {
        try await run(QueryCall.reach(query, of: shard), patiently: patiently)
    }

    /// The users of each account.
    package func users(withIDs accounts: [AccountID]) async throws -> [[UserAddress]] {
        let finder = AccountFinder(access: self)
        try await finder.catchUp()
        return try await zip(accounts, finder.find(accounts.map { ScreenName(id: $0) })).map { account, found in
            found.users.filter { $0.state.mention.account == account }.map(\.address)
        }
    }

    /// Asks the shards of these users at the same time which of them a dataset has.
    package func members(
        among users: [UserAddress], asking ask: @escaping @Sendable (ShardID, [Int64]) async throws -> ReachAnswer
    ) async throws -> Set<UserAddress> {
        try await withThrowingTaskGroup(of: [UserAddress].self) { group in
            for (shard, users) in Dictionary(grouping: users, by: \.shard) {
                group.addTask {
                    try await ask(shard, users.map(\.uid)).members.map { UserAddress(shard: shard, uid: $0) }
                }
            }
            var found: Set<UserAddress> = []
            for try await part in group { found.formUnion(part) }
            return found
        }
    }
}
