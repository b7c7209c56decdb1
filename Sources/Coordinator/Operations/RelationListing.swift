import Checks
import HashRing

/// One page of relations. A user's own lists are in its shard; the lists that name it can be in any shard.
struct RelationListing: Operation {
    enum Subject: Sendable {
        case everyone
        /// Without a direction: first `out`, then `in`.
        case user(ScreenName, RelationDirection?)
    }

    private typealias Stage = (kind: ListingCursor.Kind, scope: RelationQuery.Scope, shard: ShardID)

    let request: RequestID
    let subject: Subject
    let filter: RelationFilter
    let page: PageRequest
    /// What is left to read, and the cursor within the first of it.
    private var stages: ArraySlice<Stage> = []
    private var after: [UInt8]?
    private var found: [Relation] = []
    private var queries = 0
    private var isKnown: Bool

    init(request: RequestID, subject: Subject, filter: RelationFilter, page: PageRequest) {
        self.request = request
        self.subject = subject
        self.filter = filter
        self.page = page
        isKnown = page.cursor != nil
    }

    var delivery: DeliveryOutcome { .notApplied }

    mutating func advance(_ event: Event, in node: inout NodeContext) -> Progress {
        switch event {
        case .begin:
            stages = allStages(in: node)[...]
            if let bytes = page.cursor, !resume(at: bytes, shards: node.shards.count) {
                node.refuse(request, .invalidRequest(field: "cursor", detail: "not a cursor of this listing"))
                return .finished
            }
            if case .everyone = subject { node.noteAllShards() }
            return askNext(in: &node)
        case .answer(_, .success(.relations(let part))):
            found += part.listing.items
            isKnown = isKnown || part.knowsName
            after = part.listing.next
            if after == nil { stages.removeFirst() }
            return askNext(in: &node)
        case .answer(_, .success): node.refuse(request, .unexpectedReply)
        case .answer(_, .failure(let loss)): node.refuse(request, loss)
        default: return .running
        }
        return .finished
    }

    private func allStages(in node: NodeContext) -> [Stage] {
        guard case .user(let name, let direction) = subject else { return node.shards.map { (.edges, .all, $0) } }
        let own: [Stage] = direction == .in ? [] : [(.relationsOut, .from(name), node.shard(of: name))]
        return own + node.shards.map { (.relationsIn, .to(name), $0) }
    }

    private mutating func resume(at bytes: [UInt8], shards: Int) -> Bool {
        while let stage = stages.first {
            if let cursor = ListingCursor(bytes, of: stage.kind, shards: shards), cursor.shard == stage.shard {
                after = cursor.after
                return true
            }
            stages.removeFirst()
        }
        return false
    }

    /// Whether the remaining stages only serve to tell an unknown name from one that is known from lists alone.
    private var isOnlySearching: Bool {
        if case .user(_, .out) = subject { stages.first?.kind == .relationsIn } else { false }
    }

    private mutating func askNext(in node: inout NodeContext) -> Progress {
        if isKnown, isOnlySearching { stages = [] }
        if let stage = stages.first, found.count < page.limit, queries < Limits.queriesPerPage || !isKnown {
            queries += 1
            let part = Page(after: after, limit: isOnlySearching ? 0 : page.limit - found.count)
            node.ask(.relations(RelationQuery(stage.scope, filter, part)), of: stage.shard, step: 0)
            return .running
        }
        if isKnown {
            let next = stages.first.map { ListingCursor(shard: $0.shard, after: after).bytes(of: $0.kind) }
            node.reply(request, .relations(Listing(items: found, next: next)))
        } else {
            node.refuse(request, Refusal(.unknownUser))
        }
        return .finished
    }
}
