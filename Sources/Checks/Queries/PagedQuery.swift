import Coding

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
    case follows = 90, askedAccounts
}

extension PagedQuery<ClientRecord> {
    package static var clients: Self {
        Self(
            .clients, in: .allShards, cursor: UInt64.self, query: { .clients($0) },
            part: { if case .clients(let part) = $0 { part } else { nil } })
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
            .observations, in: .work(of: work.client), cursor: WorkReader.Cursor.self,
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
            .follows, in: .allShards, cursor: FollowReader.Cursor.self, query: { .dataset(.follows(filter, $0)) },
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

extension RelationQuery {
    /// Whether a shard can continue a listing of relations from these bytes.
    package static func isCursor(_ bytes: [UInt8]) -> Bool { RelationReader.Cursor.canDecode(bytes) }
}

extension Coded {
    fileprivate static func canDecode(_ bytes: [UInt8]) -> Bool { (try? Self(encoded: bytes)) != nil }
}
