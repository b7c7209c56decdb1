import Coding
import Values

/// A listing that callers read page by page, from one shard or from all.
///
/// To add one, add its ``Query``, a ``ListingKind`` and an extension like those below.
package struct PagedQuery<Item: Hashable & Sendable>: Sendable {
    package enum Scope: Sendable {
        case allShards
        /// All shards, after the client's home has confirmed that the client exists.
        case work(of: ClientID)
        case home(of: ClientID)
        case shard(of: ScreenName)
    }

    package let kind: ListingKind
    package let scope: Scope
    package let query: @Sendable (Page) -> Query
    /// A shard's part of a page; `nil` if the result has another type.
    package let part: @Sendable (QueryResult) -> Listing<Item>?
    /// Whether a shard can continue from these bytes.
    package let isCursor: @Sendable ([UInt8]) -> Bool

    package var needs: Needs { query(Page(limit: 1)).needs }

    /// - Parameter cursor: the type that the shard decodes its cursor as; `nil` if any bytes are a cursor.
    private init(
        _ kind: ListingKind, in scope: Scope, cursor: (any (Coded & Sendable).Type)?,
        query: @escaping @Sendable (Page) -> Query, part: @escaping @Sendable (QueryResult) -> Listing<Item>?
    ) {
        (self.kind, self.scope, self.query, self.part) = (kind, scope, query, part)
        isCursor = { cursor?.canDecode($0) ?? true }
    }
}

/// Part of each cursor, so that a listing refuses the cursors of others. A number is never reused.
package enum ListingKind: UInt8, Sendable {
    case clients = 1, users, export, activity, events
    case relationsOut = 60, relationsIn, edges
    case reverts = 80, observations
    case follows = 90, askedAccounts, askedLists
    case liveLeases = 170
}

extension PagedQuery<ClientRecord> {
    package static var clients: Self { clients(nil) }

    /// A page may also have clients that the filter does not include.
    package static func clients(_ filter: ClientFilter?) -> Self {
        Self(
            .clients, in: .allShards, cursor: UInt64.self, query: { .clients($0, filter) },
            part: { if case .clients(let part) = $0 { part } else { nil } })
    }
}

extension PagedQuery<LiveLeaseRecord> {
    package static func liveLeases(_ filter: LiveLeaseFilter) -> Self {
        Self(
            .liveLeases, in: .allShards, cursor: Int64.self, query: { .liveLeases(filter, $0) },
            part: { if case .liveLeases(let part) = $0 { part } else { nil } })
    }
}

extension PagedQuery<EventRecord> {
    package static func activity(of client: ClientID, from: Timestamp? = nil, to: Timestamp? = nil) -> Self {
        Self(
            .activity, in: .home(of: client), cursor: UInt64.self, query: { .activity(client, from: from, to: to, $0) },
            part: { if case .activity(let part) = $0 { part } else { nil } })
    }

    package static func events(of name: ScreenName) -> Self {
        Self(
            .events, in: .shard(of: name), cursor: Int.self, query: { .events(name, $0) },
            part: { if case .events(let part) = $0 { part } else { nil } })
    }
}

extension PagedQuery<RevertRecord> {
    package static func reverts(of client: ClientID) -> Self {
        Self(
            .reverts, in: .home(of: client), cursor: Int.self, query: { .audit(.reverts(client, $0)) },
            part: { if case .audit(.reverts(let part)) = $0 { part } else { nil } })
    }
}

extension PagedQuery<ObservationItem> {
    package static func observations(_ work: ClientWork) -> Self {
        Self(
            .observations, in: .work(of: work.client), cursor: WorkCursor.self,
            query: { .audit(.observations(work, $0)) },
            part: { if case .audit(.observations(let part)) = $0 { part } else { nil } })
    }
}

extension PagedQuery<UserListItem> {
    package static func users(_ filter: UserFilter) -> Self {
        Self(
            .users, in: .allShards, cursor: filter.prefix == nil ? Int64.self : nil, query: { .users(filter, $0) },
            part: { if case .users(let part) = $0 { part } else { nil } })
    }
}

extension PagedQuery<ExportRow> {
    package static func export(_ service: ServiceName) -> Self {
        Self(
            .export, in: .allShards, cursor: Int64.self, query: { .export(service, $0) },
            part: { if case .export(let part) = $0 { part } else { nil } })
    }
}

extension PagedQuery<FollowPiece> {
    package static func follows(_ filter: FollowFilter) -> Self {
        Self(
            .follows, in: .allShards, cursor: FollowCursor.self, query: { .dataset(.follows(filter, $0)) },
            part: { if case .dataset(.follows(let part)) = $0 { part } else { nil } })
    }
}

extension PagedQuery<AccountAnswer> {
    package static func askedAccounts(_ service: ServiceName?, asOf: Timestamp?) -> Self {
        Self(
            .askedAccounts, in: .allShards, cursor: Int64.self, query: { .dataset(.asked(service, asOf: asOf, $0)) },
            part: { if case .dataset(.asked(let part)) = $0 { part } else { nil } })
    }
}

extension PagedQuery<AskedList> {
    package static func askedLists(_ service: ServiceName?, asOf: Timestamp?) -> Self {
        Self(
            .askedLists, in: .allShards, cursor: Int64.self, query: { .dataset(.askedLists(service, asOf: asOf, $0)) },
            part: { if case .dataset(.askedLists(let part)) = $0 { part } else { nil } })
    }
}

extension RelationQuery {
    /// Whether a shard can continue a listing of relations from these bytes.
    package static func isCursor(_ bytes: [UInt8]) -> Bool { RelationCursor.canDecode(bytes) }
}

extension Coded {
    fileprivate static func canDecode(_ bytes: [UInt8]) -> Bool { (try? Self(encoded: bytes)) != nil }
}

/// Where a listing of a client's observations goes on.
package struct WorkCursor: PackedRecord {
    /// A lease's number.
    package var after: Int64
    /// The first position to show in the lease after it.
    package var start = 0

    package init(after: Int64, start: Int = 0) {
        self.after = after
        self.start = start
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(after: coder.next(\.after), start: coder.next(\.start))
    }
}

/// Where a listing of follows goes on.
package struct FollowCursor: PackedRecord {
    package var owner = OwnerID(rawValue: 0)
    /// The list that is being read, or 0. It is read to its end, even if a newer one arrives meanwhile.
    package var list: Int = 0
    package var at = Timestamp(milliseconds: 0)
    package var chunk: Int = 0

    package init(
        owner: OwnerID = OwnerID(rawValue: 0), list: Int = 0, at: Timestamp = Timestamp(milliseconds: 0), chunk: Int = 0
    ) {
        self.owner = owner
        self.list = list
        self.at = at
        self.chunk = chunk
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            owner: OwnerID(rawValue: Int64(coder.next { Int($0.owner.rawValue) })), list: coder.next(\.list),
            at: coder.next(\.at), chunk: coder.next(\.chunk))
    }
}

/// The next relation to read. It contains no name.
package struct RelationCursor: PackedRecord {
    package var owner = OwnerID(rawValue: 0)
    package var chunk = 0
    /// The position of the name in its chunk.
    package var name = 0
    /// The position among the relations to that name.
    package var relation = 0
    /// For a ``RelationSearch``: the segment and the pass. The first of each takes no byte.
    package var segment: Int = 0
    package var pass: Int = 0

    package init(
        owner: OwnerID = OwnerID(rawValue: 0), chunk: Int = 0, name: Int = 0, relation: Int = 0, segment: Int = 0,
        pass: Int = 0
    ) {
        self.owner = owner
        self.chunk = chunk
        self.name = name
        self.relation = relation
        self.segment = segment
        self.pass = pass
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var cursor: Self = try Self(
            owner: OwnerID(rawValue: Int64(coder.next { Int($0.owner.rawValue) })), chunk: coder.next(\.chunk),
            name: coder.next(\.name), relation: coder.next(\.relation))
        cursor.segment = try coder.trailing { $0.segment + $0.pass > 0 ? $0.segment : nil } ?? 0
        cursor.pass = try coder.trailing { $0.pass > 0 ? $0.pass : nil } ?? 0
        try coder.require(max(cursor.segment, cursor.pass, cursor.chunk) < Int32.max, "cursor")
        return cursor
    }
}
