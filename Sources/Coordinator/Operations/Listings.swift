import Checks
import HashRing

/// One page of a listing: over all shards in their order, or of one shard.
struct ListingCall<Item: Hashable & Sendable>: Operation {
    let kind: ListingCursor.Kind
    let page: PageRequest
    /// The one shard that is listed; `nil`: all.
    var shard: ShardID?
    /// A client that must exist. Only its home shard knows that.
    var client: ClientID?
    let response: @Sendable (Listing<Item>) -> Response
    let query: @Sendable (Page) -> Query
    /// A shard's part of the page; `nil` if the result has another type.
    let part: @Sendable (QueryResult) -> Listing<Item>?
    var cursor: ListingCursor?
    var items: [Item] = []
    var queries = 0

    var delivery: DeliveryOutcome { .notApplied }

    mutating func advance(_ event: Event, in node: inout NodeContext) throws(Refusal) -> Progress {
        switch event {
        case .begin: try begin(in: &node)
        case .drained, .answer(_, .success(.client)): askNext(in: &node)
        case .answer(_, .success(let result)):
            guard let part = part(result) else { fallthrough }
            return take(part, in: &node)
        default: try event.refuseIfReply()
        }
        return .running
    }

    private mutating func begin(in node: inout NodeContext) throws(Refusal) {
        if let bytes = page.cursor {
            cursor = ListingCursor(bytes, of: kind, shards: node.shards.count)
            guard let cursor, shard == nil || shard == cursor.shard else { throw .invalidCursor }
        } else {
            cursor = ListingCursor(shard: shard ?? node.shards[0], after: nil)
            // An export reports the bound of its first page for all pages. Later reads are at least as fresh.
            if kind == .export { node.noteStaleness(of: node.shards.map(GroupKey.shard)) }
        }
        if let shard, needs.pendingEvents {
            node.drain(toward: shard)
        } else if let client, page.cursor == nil {
            node.ask(.client(client), of: node.home(of: client))
        } else {
            askNext(in: &node)
        }
    }

    var needs: Needs { query(Page(limit: page.limit)).needs }

    private mutating func askNext(in node: inout NodeContext) {
        guard let cursor else { return }
        queries += 1
        node.ask(query(Page(after: cursor.after, limit: page.limit - items.count)), of: cursor.shard)
    }

    private mutating func take(_ part: Listing<Item>, in node: inout NodeContext) -> Progress {
        items += part.items
        if let next = part.next {
            cursor?.after = next
        } else if shard == nil, let index = cursor?.shard.index, index + 1 < node.shards.count {
            cursor = ListingCursor(shard: node.shards[index + 1], after: nil)
        } else {
            cursor = nil
        }
        guard cursor != nil, items.count < page.limit, queries < Limits.queriesPerPage else {
            return node.finish(response(Listing(items: items, next: cursor?.bytes(of: kind))))
        }
        askNext(in: &node)
        return .running
    }
}

/// The position of a listing across shards. Callers treat it as opaque. It includes a version and the kind of listing.
struct ListingCursor: Hashable, Sendable {
    enum Kind: UInt8, Sendable {
        case clients = 1, users, export, activity, events
        case relationsOut = 60, relationsIn, edges
        case reverts = 80, observations
    }

    var shard: ShardID
    /// The shard's own cursor; `nil`: from its beginning.
    var after: [UInt8]?

    private static let version: UInt8 = 1
    /// The maximum length in bytes. Real cursors are far shorter.
    private static let longest = 1024

    init(shard: ShardID, after: [UInt8]?) {
        self.shard = shard
        self.after = after
    }

    /// Returns `nil` if the bytes are not a cursor of this kind of listing.
    init?(_ bytes: [UInt8], of kind: Kind, shards: Int) {
        guard (5...Self.longest).contains(bytes.count), bytes[0] == Self.version, bytes[1] == kind.rawValue,
            let shard = ShardID(rawValue: UInt16(bytes[2]) << 8 | UInt16(bytes[3])), shard.index < shards
        else { return nil }
        self.shard = shard
        switch bytes[4] {
        case 0 where bytes.count == 5: after = nil
        case 1: after = Array(bytes[5...])
        default: return nil
        }
    }

    func bytes(of kind: Kind) -> [UInt8] {
        let head = [
            Self.version, kind.rawValue, UInt8(shard.rawValue >> 8), UInt8(shard.rawValue & 255), after == nil ? 0 : 1,
        ]
        return head + (after ?? [])
    }
}

/// One page of relations. A user's own lists are in its shard; the lists that name it can be in any shard.
struct RelationListing: Operation {
    enum Subject: Sendable {
        case everyone
        /// Without a direction: first `out`, then `in`.
        case user(ScreenName, RelationDirection?)
    }

    private typealias Stage = (kind: ListingCursor.Kind, scope: RelationQuery.Scope, shard: ShardID)

    let subject: Subject
    let filter: RelationFilter
    let page: PageRequest
    /// What is left to read, and the cursor within the first of it.
    private var stages: ArraySlice<Stage> = []
    private var after: [UInt8]?
    private var found: [Relation] = []
    private var queries = 0
    private var isKnown: Bool

    init(subject: Subject, filter: RelationFilter, page: PageRequest) {
        self.subject = subject
        self.filter = filter
        self.page = page
        isKnown = page.cursor != nil
    }

    var delivery: DeliveryOutcome { .notApplied }

    mutating func advance(_ event: Event, in node: inout NodeContext) throws(Refusal) -> Progress {
        switch event {
        case .begin:
            stages = allStages(in: node)[...]
            if let bytes = page.cursor, !resume(at: bytes, shards: node.shards.count) {
                throw .invalidCursor
            }
            if case .everyone = subject { node.noteStaleness(of: node.shards.map(GroupKey.shard)) }
            return try askNext(in: &node)
        case .answer(_, .success(.relations(let part))):
            found += part.listing.items
            isKnown = isKnown || part.knowsName
            after = part.listing.next
            if after == nil { stages.removeFirst() }
            return try askNext(in: &node)
        default: try event.refuseIfReply()
        }
        return .running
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

    private mutating func askNext(in node: inout NodeContext) throws(Refusal) -> Progress {
        if isKnown, isOnlySearching { stages = [] }
        if let stage = stages.first, found.count < page.limit, queries < Limits.queriesPerPage || !isKnown {
            queries += 1
            let part = Page(after: after, limit: isOnlySearching ? 0 : page.limit - found.count)
            node.ask(.relations(RelationQuery(stage.scope, filter, part)), of: stage.shard)
            return .running
        }
        guard isKnown else { throw Refusal(.unknownUser) }
        let next = stages.first.map { ListingCursor(shard: $0.shard, after: after).bytes(of: $0.kind) }
        return node.finish(.relations(Listing(items: found, next: next)))
    }
}
