import HashRing
import ShardMessages
import Values

/// Reads a user. If the cluster has lists, it adds the newest relations from all shards.
package struct UserCall: OperatorCall {
    package typealias Answer = UserRecord
    enum Step { case found, searched(RelationQuery.Scope, ShardID) }

    package let name: ScreenName
    let asOf: Timestamp?
    /// Whether to answer without the relations of a shard that cannot be asked.
    let allowsPartial: Bool
    var record: UserRecord?
    var relations: [Relation] = []
    var searchEnd = Duration.zero
    var outstanding = 0

    package init(name: ScreenName, asOf: Timestamp? = nil, allowsPartial: Bool = false) {
        (self.name, self.asOf, self.allowsPartial) = (name, asOf, allowsPartial)
    }

    var delivery: DeliveryOutcome { .notApplied }

    func begin(in node: inout NodeContext) {
        node.ask(.user(name, asOf: asOf), of: node.shard(of: name), then(.found))
    }

    mutating func resume(at step: Step, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        switch step {
        case .found:
            guard case .answer(.user(let found)) = reply else { throw reply.failure }
            record = found
            guard found.mayHaveRelations else { break }
            searchEnd = node.now.monotonic + Limits.newestRelationsPatience
            search(.from(name), of: node.shard(of: name), in: &node)
            for shard in node.shards { search(.to(name), of: shard, in: &node) }
        case .searched(_, let shard) where allowsPartial && reply.loss != nil:
            record?.missingShards.insert(shard)
            outstanding -= 1
        case .searched(let scope, let shard):
            guard case .answer(.relations(let part)) = reply else { throw reply.failure }
            relations = (relations + part.listing.items).newest(Limits.relationsInUser)
            outstanding -= 1
            if let next = part.listing.next, node.now.monotonic < searchEnd {
                search(scope, of: shard, after: next, in: &node)
            }
        }
        guard var record, outstanding == 0 else { return }
        record.relations = relations
        finish(record, in: &node)
    }

    private mutating func search(
        _ scope: RelationQuery.Scope, of shard: ShardID, after cursor: [UInt8]? = nil, in node: inout NodeContext
    ) {
        let page = Page(after: cursor, limit: Limits.relationsInUser)
        let account: AccountID? = record?.user.accountID
        let query = RelationQuery(scope, RelationFilter(asOf: asOf), page, wantsNewest: true, account: account)
        outstanding += 1
        node.ask(.relations(query), of: shard, then(.searched(scope, shard)))
    }
}

/// Deletes a user, or a name that only lists contain. It answers when every shard hides the name.
///
/// The name's shard also tells the others through its outbox, so the deletion completes even if this operation fails.
package struct UserDeletionCall: OperatorCall {
    package typealias Answer = Void

    enum Step {
        case blocked, deleted
        /// The name is not a user. All shards are asked whether a list contains it.
        case searched
        /// All shards are told.
        case spread
    }

    let name: ScreenName
    /// Whether imports refuse the name from now on.
    let blocks: Bool
    /// The id of the account, if ``AccountCall`` has found one.
    let account: AccountID?
    var outstanding = 0
    var isKnown = true

    package init(name: ScreenName, blocks: Bool = false, account: AccountID? = nil) {
        (self.name, self.blocks, self.account) = (name, blocks, account)
    }

    private var deletion: Command { account.map { .deleteAccount(name, $0) } ?? .deleteUser(name) }

    var delivery: DeliveryOutcome { .unknown }
    /// A later step could undo the caller's next request.
    var endsIfAbandoned: Bool { true }

    func begin(in node: inout NodeContext) {
        guard blocks else { return send(deletion, in: &node) }
        node.admit(.graph(.block(name, true)), to: node.shard(of: name), then(.blocked))
    }

    mutating func resume(at step: Step, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        if case .outcome(.refused(.notConfigured)) = reply { throw Loss.deposed.refusal }
        let reply = blocks || step == .spread ? reply.ifLost(.unknown) : reply
        switch step {
        case .blocked:
            try reply.expect(outcome: .done)
            send(deletion, in: &node)
        case .deleted where reply.refusal == .unknownUser:
            isKnown = false
            try removeName(in: &node)
        case .deleted where reply.refusal == .possiblyListed:
            (outstanding, isKnown) = (node.shards.count, false)
            let query = RelationQuery(.to(name), RelationFilter(), Page(limit: 0))
            for shard in node.shards { node.ask(.relations(query), of: shard, then(.searched)) }
        case .deleted:
            if case .outcome(.done) = reply { return try conclude(in: &node) }
            let adoption: Command =
                switch reply {
                case .outcome(.nameDeleted(let deleted)): .graph(.adopt(deleted))
                case .outcome(.accountDeleted(let deleted)): .adoptDeletion(deleted)
                default: throw reply.failure
                }
            outstanding = node.shards.count
            for shard in node.shards { node.propose(adoption, to: shard, then(.spread)) }
        case .searched:
            guard case .answer(.relations(let part)) = reply else { throw reply.failure }
            isKnown = isKnown || part.knowsName
            outstanding -= 1
            if outstanding == 0 { try removeName(in: &node) }
        case .spread:
            try reply.expect(outcome: .done)
            outstanding -= 1
            if outstanding == 0 { try conclude(in: &node) }
        }
    }

    private func send(_ command: Command, in node: inout NodeContext) {
        node.admit(command, to: node.shard(of: name), then(.deleted))
    }

    private func removeName(in node: inout NodeContext) throws(Refusal) {
        guard isKnown || blocks else { return try conclude(in: &node) }
        send(.graph(.remove(name)), in: &node)
    }

    private func conclude(in node: inout NodeContext) throws(Refusal) {
        guard isKnown else {
            throw blocks ? .notFound("no such user; the name is blocked now") : Refusal(.unknownUser)
        }
        finish(in: &node)
    }
}
