import Coding
import HashRing
import ShardMessages
import Values

/// A request for one page of a listing over all shards. `cursor` comes from the previous page and is opaque.
package struct PageRequest: Hashable, Sendable {
    /// `nil`: from the beginning.
    package var cursor: [UInt8]?
    /// 1 to 1000.
    package var limit: Int

    package init(cursor: [UInt8]? = nil, limit: Int = CommonLimits.usualPageItems) {
        self.cursor = cursor
        self.limit = limit
    }
}

/// One page of a listing: over all shards in their order, or of one shard.
///
/// On a busy node every read waits, so a page must not ask many shards in turn. If the shards have few items, it asks
/// several at once, each for an equal share of the page.
package struct ListingCall<Item: Hashable & Sendable>: OperatorCall {
    package typealias Answer = Listing<Item>
    enum Step {
        case drained, foundClient
        case listed(ShardID)
    }

    package let listing: PagedQuery<Item>
    package let page: PageRequest
    /// The shards that are left to read, and the cursor within the first of them.
    var shards: ArraySlice<ShardID> = []
    var after: [UInt8]?
    var items: [Item] = []
    var queries: Int = 0
    /// The first of `shards`, which were asked together, and their replies so far.
    var asked: ArraySlice<ShardID> = []
    var replies: [ShardID: Reply] = [:]
    /// Probably more items than the next shard has; `nil` unless the last one has given all of its own in one answer.
    var roomPerShard: Int?

    package init(_ listing: PagedQuery<Item>, _ page: PageRequest) { (self.listing, self.page) = (listing, page) }

    var needs: Needs { listing.needs }
    var delivery: DeliveryOutcome { .notApplied }

    mutating func begin(in node: inout NodeContext) throws(Refusal) {
        switch listing.scope {
        case .allShards, .work: shards = node.shards[...]
        case .home(let client): shards = [node.home(of: client)]
        case .shard(let name): shards = [node.shard(of: name)]
        }
        if let bytes = page.cursor {
            guard let cursor = ListingCursor(bytes, isValid: listing.isCursor), cursor.kind == listing.kind,
                let start = shards.firstIndex(of: cursor.shard)
            else { throw .invalidCursor }
            (shards, after) = (shards[start...], cursor.after)
        } else if listing.kind == .export {
            // An export reports the bound of its first page for all pages. Later reads are at least as fresh.
            node.noteStaleness(of: node.shards.map(GroupKey.shard))
        }
        if listing.needs.pendingEvents, let shard = shards.first {
            node.drain(toward: shard, then(.drained))
        } else if case .work(let client) = listing.scope, page.cursor == nil {
            node.ask(.client(client), of: node.home(of: client), then(.foundClient))
        } else {
            askNext(in: &node)
        }
    }

    mutating func resume(at step: Step, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        switch step {
        case .drained: break
        case .foundClient: guard case .answer(.client) = reply else { throw reply.failure }
        case .listed(let shard):
            replies[shard] = reply
            guard replies.count == asked.count else { return }
            try takeReplies()
        }
        askNext(in: &node)
    }

    /// The replies behind a shard that has more items are dropped, because those items come first.
    private mutating func takeReplies() throws(Refusal) {
        for reply in asked.compactMap({ replies[$0] }) {
            guard let part = listing.part(try reply.answer()) else { throw .unexpectedReply }
            queries += 1
            items += part.items
            roomPerShard = after == nil && part.next == nil ? 2 * part.items.count + 4 : nil
            after = part.next
            guard after == nil else { break }
            shards.removeFirst()
        }
        replies = [:]
    }

    private mutating func askNext(in node: inout NodeContext) {
        guard !shards.isEmpty, items.count < page.limit, queries < Limits.queriesPerPage else {
            let next = shards.first.map { ListingCursor(kind: listing.kind, shard: $0, after: after).encoded() }
            return finish(Listing(items: items, next: next), in: &node)
        }

        let room = page.limit - items.count
        asked = shards.prefix(max(1, min(room / (roomPerShard ?? room), Limits.shardsListedAtOnce)))
        let query = listing.query(Page(after: after, limit: room / asked.count))
        for shard in asked { node.ask(query, of: shard, then(.listed(shard))) }
    }
}

/// The position of a listing across shards. Callers treat it as opaque. It includes a version and the kind of listing.
private struct ListingCursor {
    let kind: ListingKind
    let shard: ShardID
    /// The shard's own cursor; `nil`: from its beginning.
    let after: [UInt8]?
}

extension ListingCursor: FixedLayout {
    private static let version: UInt8 = 1
    /// The maximum length in bytes. Real cursors are far shorter.
    private static let longest = 1024

    /// Decodes a caller's bytes. `isValid` checks the shard's own cursor.
    init?(_ bytes: [UInt8], isValid: ([UInt8]) -> Bool) {
        guard bytes.count <= Self.longest, let cursor = try? Self(encoded: bytes), cursor.after.map(isValid) ?? true
        else { return nil }
        self = cursor
    }

    func write(to writer: inout ByteWriter) {
        writer.put(Self.version, kind.rawValue, shard, after != nil)
        writer.raw(after ?? [])
    }

    init(from reader: inout ByteReader) throws(CodingError) {
        guard try reader.byte() == Self.version else { throw .malformed("version") }
        kind = try ListingKind(rawValue: reader.byte()).orMalformed()
        shard = try reader.take()
        after = try reader.take(Bool.self) ? reader.rest() : nil
    }
}

/// One page of relations. A user's own lists are in its shard; the lists that name it can be in any shard.
package struct RelationsCall: OperatorCall {
    package typealias Answer = Listing<Relation>

    package enum Subject: Sendable {
        case everyone
        /// Without a direction: first `out`, then `in`.
        case account(AccountLocation, RelationDirection?)

        /// A name that means nothing but itself.
        package static func user(_ name: ScreenName, _ direction: RelationDirection?) -> Self {
            .account(AccountLocation(name), direction)
        }
    }

    private typealias Stage = (kind: ListingKind, scope: RelationQuery.Scope, shard: ShardID)

    let subject: Subject
    let filter: RelationFilter
    let page: PageRequest
    /// What is left to read, and the cursor within the first of it.
    private var stages: ArraySlice<Stage> = []
    private var after: [UInt8]?
    private var found: [Relation] = []
    private var queries = 0
    private var isKnown: Bool
    private var account: AccountID?

    package init(of subject: Subject, filter: RelationFilter, page: PageRequest) {
        self.subject = subject
        self.filter = filter
        self.page = page
        if case .account(let found, _) = subject { account = found.account }
        isKnown = page.cursor != nil || account != nil
    }

    var needs: Needs { Needs(service: filter.service) }
    var delivery: DeliveryOutcome { .notApplied }

    mutating func begin(in node: inout NodeContext) throws(Refusal) {
        stages = allStages(in: node)[...]
        if let bytes = page.cursor { try skip(to: bytes) }
        if case .everyone = subject { node.noteStaleness(of: node.shards.map(GroupKey.shard)) }
        try askNext(in: &node)
    }

    mutating func resume(at _: Void, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        guard case .answer(.relations(let part)) = reply else { throw reply.failure }
        found += part.listing.items
        isKnown = isKnown || part.knowsName
        after = part.listing.next
        if after == nil { stages.removeFirst() }
        try askNext(in: &node)
    }

    private func allStages(in node: NodeContext) -> [Stage] {
        guard case .account(let found, let direction) = subject else { return node.shards.map { (.edges, .all, $0) } }
        let owner: ScreenName = found.listOwner
        let own: [Stage] = direction == .in ? [] : [(.relationsOut, .from(owner), node.shard(of: owner))]
        return own + node.shards.map { (.relationsIn, .to(found.name), $0) }
    }

    private mutating func skip(to bytes: [UInt8]) throws(Refusal) {
        guard let cursor = ListingCursor(bytes, isValid: RelationQuery.isCursor),
            let start = stages.firstIndex(where: { $0.kind == cursor.kind && $0.shard == cursor.shard })
        else { throw .invalidCursor }
        (stages, after) = (stages[start...], cursor.after)
    }

    /// Whether the remaining stages only serve to tell an unknown name from one that is known from lists alone.
    private var isOnlySearching: Bool {
        if case .account(_, .out) = subject { stages.first?.kind == .relationsIn } else { false }
    }

    private mutating func askNext(in node: inout NodeContext) throws(Refusal) {
        if isKnown, isOnlySearching { stages = [] }
        if let stage = stages.first, found.count < page.limit, queries < Limits.queriesPerPage || !isKnown {
            queries += 1
            let part = Page(after: after, limit: isOnlySearching ? 0 : page.limit - found.count)
            return node.ask(
                .relations(RelationQuery(stage.scope, filter, part, account: account)), of: stage.shard, thenResume)
        }
        guard isKnown else { throw Refusal(.unknownUser) }
        let next = stages.first.map { ListingCursor(kind: $0.kind, shard: $0.shard, after: after).encoded() }
        finish(Listing(items: found, next: next), in: &node)
    }
}
