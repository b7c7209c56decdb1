import Checks
import HashRing

/// Reads a user. If the cluster has lists, it adds the newest relations from all shards.
struct UserCall: Operation {
    let request: RequestID
    let name: ScreenName
    let asOf: Timestamp?
    private var record: UserRecord?
    private var relations: [Relation] = []
    /// By step.
    private var searches: [(scope: RelationQuery.Scope, shard: ShardID)] = []
    private var searchEnd = Duration.zero
    private var outstanding = 0

    init(request: RequestID, name: ScreenName, asOf: Timestamp?) {
        self.request = request
        self.name = name
        self.asOf = asOf
    }

    var delivery: DeliveryOutcome { .notApplied }

    mutating func advance(_ event: Event, in node: inout NodeContext) -> Progress {
        switch event {
        case .begin: node.ask(.user(name, asOf: asOf), of: node.shard(of: name), step: 0)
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
        case .answer(_, .success(.refused(let refusal))): return fail(Refusal(refusal), in: &node)
        case .answer(_, .success): return fail(.unexpectedReply, in: &node)
        case .answer(_, .failure(let loss)): return fail(loss.refusal, in: &node)
        default: break
        }
        guard var record, outstanding == 0 else { return .running }
        record.relations = relations
        node.reply(request, .user(record))
        return .finished
    }

    private mutating func search(_ step: Int, after cursor: [UInt8]?, in node: inout NodeContext) {
        let (scope, shard) = searches[step]
        let page = Page(after: cursor, limit: Limits.relationsInUser)
        outstanding += 1
        node.ask(
            .relations(RelationQuery(scope, RelationFilter(asOf: asOf), page, wantsNewest: true)), of: shard, step: step
        )
    }

    private func fail(_ refusal: Refusal, in node: inout NodeContext) -> Progress {
        node.refuse(request, refusal)
        return .finished
    }
}

/// Deletes a user, or a name that only lists contain. It answers when every shard hides the name.
///
/// The name's shard also tells the others through its outbox, so the deletion completes even if this operation fails.
struct UserDeletion: Operation {
    private enum State: Sendable {
        case blocking, deleting
        /// The name is not a user. All shards are asked whether a list contains it.
        case searching
        /// All shards are told.
        case spreading
    }

    let request: RequestID
    let name: ScreenName
    let blocks: Bool
    private var state = State.deleting
    private var outstanding = 0
    private var isKnown = true

    init(request: RequestID, name: ScreenName, blocks: Bool) {
        self.request = request
        self.name = name
        self.blocks = blocks
    }

    var delivery: DeliveryOutcome { .unknown }

    mutating func advance(_ event: Event, in node: inout NodeContext) -> Progress {
        switch (state, event) {
        case (_, .begin) where blocks: send(.graph(.block(name, true)), as: .blocking, in: &node)
        case (_, .begin), (.blocking, .outcome(_, .success(.done))): send(.deleteUser(name), as: .deleting, in: &node)
        case (.deleting, .outcome(_, .success(.done))): return finish(in: &node)
        case (.deleting, .outcome(_, .success(.refused(.unknownUser)))):
            isKnown = false
            return removeName(in: &node)
        case (.deleting, .outcome(_, .success(.refused(.possiblyListed)))):
            (state, outstanding, isKnown) = (.searching, node.shards.count, false)
            let query = RelationQuery(.to(name), RelationFilter(), Page(limit: 0))
            for shard in node.shards { node.ask(.relations(query), of: shard, step: 0) }
        case (.searching, .answer(_, .success(.relations(let part)))):
            isKnown = isKnown || part.knowsName
            outstanding -= 1
            if outstanding == 0 { return removeName(in: &node) }
        case (.deleting, .outcome(_, .success(.nameDeleted(let deleted)))):
            (state, outstanding) = (.spreading, node.shards.count)
            for shard in node.shards { node.propose(.graph(.adopt(deleted)), to: shard, step: 0) }
        case (.spreading, .outcome(_, .success(.done))):
            outstanding -= 1
            if outstanding == 0 { return finish(in: &node) }
        case (_, .outcome(_, .success(.refused(.notConfigured)))): return fail(Loss.deposed.refusal, in: &node)
        case (_, .outcome(_, .success)), (_, .answer(_, .success)): return fail(.unexpectedReply, in: &node)
        case (_, .outcome(_, .failure(let loss))), (_, .answer(_, .failure(let loss))):
            let outcome = blocks || state == .spreading ? .unknown : loss.outcome
            return fail(Loss(reason: loss.reason, outcome: outcome).refusal, in: &node)
        // A later step could undo the caller's next request.
        case (_, .abandoned): return fail(.timeout(.unknown), in: &node)
        default: break
        }
        return .running
    }

    private mutating func send(_ command: Command, as next: State, in node: inout NodeContext) {
        state = next
        node.admit(command, to: node.shard(of: name), step: 0)
    }

    private mutating func removeName(in node: inout NodeContext) -> Progress {
        guard isKnown || blocks else { return finish(in: &node) }
        send(.graph(.remove(name)), as: .deleting, in: &node)
        return .running
    }

    private func finish(in node: inout NodeContext) -> Progress {
        guard isKnown else {
            return fail(blocks ? .notFound("no such user; the name is blocked now") : Refusal(.unknownUser), in: &node)
        }
        node.reply(request, .done)
        return .finished
    }

    private func fail(_ refusal: Refusal, in node: inout NodeContext) -> Progress {
        node.refuse(request, refusal)
        return .finished
    }
}
