import Checks
import HashRing

/// One page of a listing: over all shards in their order, or of one shard.
struct ListingCall: Operation {
    enum Kind: Sendable {
        case clients
        case reverts(ClientID)
        case observations(ClientWork)
        case users(UserFilter)
        case export(ServiceName)
        case activity(ClientID, from: Timestamp?, to: Timestamp?)
        case events(ScreenName)
    }

    let request: RequestID
    let kind: Kind
    let page: PageRequest
    private var cursor: ListingCursor?
    private var queries = 0
    private var clients: [ClientRecord] = []
    private var reverts: [RevertRecord] = []
    private var observations: [ObservationItem] = []
    private var users: [UserListItem] = []
    private var rows: [ExportRow] = []
    private var records: [EventRecord] = []

    init(request: RequestID, kind: Kind, page: PageRequest) {
        self.request = request
        self.kind = kind
        self.page = page
    }

    var delivery: DeliveryOutcome { .notApplied }

    mutating func advance(_ event: Event, in node: inout NodeContext) -> Progress {
        switch event {
        case .begin: return begin(in: &node)
        case .drained, .answer(_, .success(.client)): askNext(in: &node)
        case .answer(_, .success(.clients(let part))):
            clients += part.items
            return step(part.next, in: &node)
        case .answer(_, .success(.audit(.reverts(let part)))):
            reverts += part.items
            return step(part.next, in: &node)
        case .answer(_, .success(.audit(.observations(let part)))):
            observations += part.items
            return step(part.next, in: &node)
        case .answer(_, .success(.users(let part))):
            users += part.items
            return step(part.next, in: &node)
        case .answer(_, .success(.export(let part))):
            rows += part.items
            return step(part.next, in: &node)
        case .answer(_, .success(.activity(let part))), .answer(_, .success(.events(let part))):
            records += part.items
            return step(part.next, in: &node)
        case .answer(_, .success(.refused(let refusal))):
            node.refuse(request, Refusal(refusal))
            return .finished
        case .answer(_, .success):
            node.refuse(request, .unexpectedReply)
            return .finished
        case .answer(_, .failure(let loss)):
            node.refuse(request, loss)
            return .finished
        default: break
        }
        return .running
    }

    /// The one shard that is listed; `nil`: all.
    private func onlyShard(in node: NodeContext) -> ShardID? {
        switch kind {
        case .clients, .users, .export, .observations: nil
        case .activity(let client, _, _), .reverts(let client): node.home(of: client)
        case .events(let name): node.shard(of: name)
        }
    }

    private var cursorKind: ListingCursor.Kind {
        switch kind {
        case .clients: .clients
        case .reverts: .reverts
        case .observations: .observations
        case .users: .users
        case .export: .export
        case .activity: .activity
        case .events: .events
        }
    }

    private mutating func begin(in node: inout NodeContext) -> Progress {
        let only = onlyShard(in: node)
        if let bytes = page.cursor {
            cursor = ListingCursor(bytes, of: cursorKind, shards: node.shards.count)
            guard let cursor, only == nil || only == cursor.shard else {
                node.refuse(request, .invalidRequest(field: "cursor", detail: "not a cursor of this listing"))
                return .finished
            }
        } else {
            cursor = ListingCursor(shard: only ?? node.shards[0], after: nil)
            if case .export = kind { node.noteAllShards() }
        }
        if case .activity(let client, _, _) = kind {
            node.drain(toward: node.home(of: client))
        } else if case .observations(let work) = kind, page.cursor == nil {
            // Only the home shard knows whether there is such a client.
            node.ask(.client(work.client), of: node.home(of: work.client), step: 0)
        } else {
            askNext(in: &node)
        }
        return .running
    }

    private var count: Int {
        clients.count + users.count + rows.count + records.count + reverts.count + observations.count
    }

    private mutating func askNext(in node: inout NodeContext) {
        guard let cursor else { return }
        queries += 1
        let part = Page(after: cursor.after, limit: page.limit - count)
        let query: Query =
            switch kind {
            case .clients: .clients(part)
            case .reverts(let client): .audit(.reverts(client, part))
            case .observations(let work): .audit(.observations(work, part))
            case .users(let filter): .users(filter, part)
            case .export(let service): .export(service, part)
            case .activity(let client, let from, let to): .activity(client, from: from, to: to, part)
            case .events(let name): .events(name, part)
            }
        node.ask(query, of: cursor.shard, step: 0)
    }

    private mutating func step(_ next: [UInt8]?, in node: inout NodeContext) -> Progress {
        guard let shard = cursor?.shard else { return .finished }
        if let next {
            cursor = ListingCursor(shard: shard, after: next)
        } else if onlyShard(in: node) == nil, shard.index + 1 < node.shards.count {
            cursor = ListingCursor(shard: node.shards[shard.index + 1], after: nil)
        } else {
            cursor = nil
        }
        guard cursor != nil, count < page.limit, queries < Limits.queriesPerPage else { return finish(in: &node) }
        askNext(in: &node)
        return .running
    }

    private func finish(in node: inout NodeContext) -> Progress {
        let next = cursor?.bytes(of: cursorKind)
        let response: Response =
            switch kind {
            case .clients: .clients(Listing(items: clients, next: next))
            case .reverts: .reverts(Listing(items: reverts, next: next))
            case .observations: .observations(Listing(items: observations, next: next))
            case .users: .users(Listing(items: users, next: next))
            case .export: .export(Listing(items: rows, next: next))
            case .activity, .events: .events(Listing(items: records, next: next))
            }
        node.reply(request, response)
        return .finished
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
