import Checks
import HashRing

/// Reads a user. If the cluster has lists, it adds the newest relations from all shards.
struct UserCall: Operation {
    let name: ScreenName
    let asOf: Timestamp?
    var record: UserRecord?
    var relations: [Relation] = []
    /// By step.
    var searches: [(scope: RelationQuery.Scope, shard: ShardID)] = []
    var searchEnd = Duration.zero
    var outstanding = 0

    var delivery: DeliveryOutcome { .notApplied }

    mutating func advance(_ event: Event, in node: inout NodeContext) throws(Refusal) -> Progress {
        switch event {
        case .begin: node.ask(.user(name, asOf: asOf), of: node.shard(of: name))
        case .answer(_, .success(.user(let found))):
            record = found
            guard found.mayHaveRelations else { break }
            searches = [(.from(name), node.shard(of: name))] + node.shards.map { (.to(name), $0) }
            searchEnd = node.now.monotonic + Limits.newestRelationsPatience
            for step in searches.indices { search(step, after: nil, in: &node) }
        case .answer(let step, .success(.relations(let part))):
            relations = (relations + part.listing.items).newest(Limits.relationsInUser)
            outstanding -= 1
            if let next = part.listing.next, node.now.monotonic < searchEnd { search(step, after: next, in: &node) }
        default: try event.refuseIfReply()
        }
        guard var record, outstanding == 0 else { return .running }
        record.relations = relations
        return node.finish(.user(record))
    }

    private mutating func search(_ step: Int, after cursor: [UInt8]?, in node: inout NodeContext) {
        let (scope, shard) = searches[step]
        let page = Page(after: cursor, limit: Limits.relationsInUser)
        outstanding += 1
        node.ask(
            .relations(RelationQuery(scope, RelationFilter(asOf: asOf), page, wantsNewest: true)), of: shard, step: step
        )
    }
}

/// Deletes a user, or a name that only lists contain. It answers when every shard hides the name.
///
/// The name's shard also tells the others through its outbox, so the deletion completes even if this operation fails.
struct UserDeletion: Operation {
    enum State: Sendable {
        case blocking, deleting
        /// The name is not a user. All shards are asked whether a list contains it.
        case searching
        /// All shards are told.
        case spreading
    }

    let name: ScreenName
    let blocks: Bool
    var state = State.deleting
    var outstanding = 0
    var isKnown = true

    var delivery: DeliveryOutcome { .unknown }

    mutating func advance(_ event: Event, in node: inout NodeContext) throws(Refusal) -> Progress {
        switch (state, event) {
        case (_, .begin) where blocks: send(.graph(.block(name, true)), as: .blocking, in: &node)
        case (_, .begin), (.blocking, .outcome(_, .success(.done))): send(.deleteUser(name), as: .deleting, in: &node)
        case (.deleting, .outcome(_, .success(.done))): return try finish(in: &node)
        case (.deleting, .outcome(_, .success(.refused(.unknownUser)))):
            isKnown = false
            return try removeName(in: &node)
        case (.deleting, .outcome(_, .success(.refused(.possiblyListed)))):
            (state, outstanding, isKnown) = (.searching, node.shards.count, false)
            let query = RelationQuery(.to(name), RelationFilter(), Page(limit: 0))
            for shard in node.shards { node.ask(.relations(query), of: shard) }
        case (.searching, .answer(_, .success(.relations(let part)))):
            isKnown = isKnown || part.knowsName
            outstanding -= 1
            if outstanding == 0 { return try removeName(in: &node) }
        case (.deleting, .outcome(_, .success(.nameDeleted(let deleted)))):
            (state, outstanding) = (.spreading, node.shards.count)
            for shard in node.shards { node.propose(.graph(.adopt(deleted)), to: shard, step: 0) }
        case (.spreading, .outcome(_, .success(.done))):
            outstanding -= 1
            if outstanding == 0 { return try finish(in: &node) }
        case (_, .outcome(_, .success(.refused(.notConfigured)))): throw Loss.deposed.refusal
        // A later step could undo the caller's next request.
        case (_, .abandoned): throw .timeout(.unknown)
        default: try event.refuseIfReply(outcome: blocks || state == .spreading ? .unknown : nil)
        }
        return .running
    }

    private mutating func send(_ command: Command, as next: State, in node: inout NodeContext) {
        state = next
        node.admit(command, to: node.shard(of: name))
    }

    private mutating func removeName(in node: inout NodeContext) throws(Refusal) -> Progress {
        guard isKnown || blocks else { return try finish(in: &node) }
        send(.graph(.remove(name)), as: .deleting, in: &node)
        return .running
    }

    private func finish(in node: inout NodeContext) throws(Refusal) -> Progress {
        guard isKnown else {
            throw blocks ? .notFound("no such user; the name is blocked now") : Refusal(.unknownUser)
        }
        return node.finish(.done)
    }
}
