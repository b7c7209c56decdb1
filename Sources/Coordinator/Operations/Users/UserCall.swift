import Checks
import HashRing

/// Reads a user. If the cluster has lists, it adds the newest relations from all shards.
struct UserCall: Operation {
    let request: RequestID
    let name: ScreenName
    let asOf: Timestamp?
    private var record: UserRecord?
    private var relations: [Relation] = []
    private var outstanding = 0

    init(request: RequestID, name: ScreenName, asOf: Timestamp?) {
        self.request = request
        self.name = name
        self.asOf = asOf
    }

    var delivery: DeliveryOutcome { .notApplied }

    mutating func advance(_ event: Event, in node: inout NodeState) -> Progress {
        switch event {
        case .begin: node.ask(.user(name, asOf: asOf), of: node.shard(of: name), step: 0)
        case .answer(_, .success(.user(let found))):
            record = found
            guard found.mayHaveRelations else { break }
            ask(.from(name), of: node.shard(of: name), in: &node)
            for shard in node.shards { ask(.to(name), of: shard, in: &node) }
        case .answer(_, .success(.relations(let part))):
            relations = (relations + part.listing.items).newest(Limits.relationsInUser)
            outstanding -= 1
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

    private mutating func ask(_ scope: RelationQuery.Scope, of shard: ShardID, in node: inout NodeState) {
        let page = Page(limit: Limits.relationsInUser)
        outstanding += 1
        node.ask(
            .relations(RelationQuery(scope, RelationFilter(asOf: asOf), page, wantsNewest: true)), of: shard, step: 0)
    }

    private func fail(_ refusal: Refusal, in node: inout NodeState) -> Progress {
        node.refuse(request, refusal)
        return .finished
    }
}
