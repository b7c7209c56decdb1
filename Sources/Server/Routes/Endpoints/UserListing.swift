import Coordinator
import Cryptography
import HTTPServer
import ShardMessages
import Values

/// Lists users, each with its state in the service of its own platform. A shard lists for one service at a time.
struct UserListing {
    let call: Call
    let services: TargetServices
    /// Its service is replaced by each of ``services``.
    let filter: UserFilter

    /// The first byte of a cursor into any service but the first; the service's index follows. It cannot be confused
    /// with a coordinator's cursor, which begins with a small version number.
    private static let laterService: UInt8 = 0xFF

    func page(_ page: PageRequest) async throws -> Listing<UserListItem> {
        if services.all.count == 1 { return try await list(services.all[0], page) }
        return try await filter.state == nil && filter.lane == nil ? mergedPage(page) : concatenatedPage(page)
    }

    private func list(_ service: ServiceName, _ page: PageRequest) async throws -> Listing<UserListItem> {
        var filter = filter
        filter.service = service
        return try await call.run(ListingCall(.users(filter), page))
    }

    /// Without a filter on tasks every service lists the same users. Each row is taken from its own service's page.
    private func mergedPage(_ page: PageRequest) async throws -> Listing<UserListItem> {
        let likely: ServiceName = try await likelyService(of: page)
        var listing = try await list(likely, page)
        for service in services.all where service != likely {
            let places = listing.items.indices.filter {
                services.service(on: listing.items[$0].user.screenName.platform) == service
            }
            guard !places.isEmpty else { continue }
            let own = Dictionary(try await list(service, page).items.map { ($0.user.screenName, $0) }) { $1 }
            for place in places.reversed() {
                let name = listing.items[place].user.screenName
                let item = if let listed = own[name] { listed } else { try await lookUp(name, in: service) }
                if let item { listing.items[place] = item } else { listing.items.remove(at: place) }
            }
        }
        return listing
    }

    /// The service of the page's first user. Most pages have only one platform, and are then read only once.
    private func likelyService(of page: PageRequest) async throws -> ServiceName {
        // With these filters, the search for the first user may cost as much as the page.
        guard filter.prefix == nil, !filter.possiblyRenamed,
            let first = try await list(services.all[0], PageRequest(cursor: page.cursor, limit: 1)).items.first
        else { return services.all[0] }
        return services.service(on: first.user.screenName.platform)
    }

    /// Reads one user that an import or a deletion has moved off the page between two reads; `nil` if it is deleted.
    private func lookUp(_ name: ScreenName, in service: ServiceName) async throws -> UserListItem? {
        let record: UserRecord
        do {
            record = try await call.run(QueryCall.user(name))
        } catch Refusal.notFound {
            return nil
        }
        let task = record.tasks.first { $0.service == service }
        return UserListItem(
            user: record.user, state: task?.state ?? .unmarked, lane: task?.lane, attempt: task?.attempt ?? 0,
            failure: task?.failure)
    }

    /// With a filter on tasks a service lists only users of its platform. The listings follow each other.
    private func concatenatedPage(_ page: PageRequest) async throws -> Listing<UserListItem> {
        var (position, cursor) = (0, page.cursor)
        if let bytes = page.cursor, bytes.count >= 2, bytes[0] == Self.laterService, bytes[1] < services.all.count {
            (position, cursor) = (Int(bytes[1]), bytes.count == 2 ? nil : Array(bytes.dropFirst(2)))
        }
        var items: [UserListItem] = []
        repeat {
            let part = try await list(
                services.all[position], PageRequest(cursor: cursor, limit: page.limit - items.count))
            items += part.items
            cursor = part.next
            guard cursor == nil else { break }
            guard let next = try await firstWithUsers(after: position) else { return Listing(items: items, next: nil) }
            position = next
        } while items.count < page.limit
        return Listing(
            items: items, next: (position == 0 ? [] : [Self.laterService, UInt8(position)]) + (cursor ?? []))
    }

    /// The next service whose counts say that it may list somebody. That saves a scan of all users.
    private func firstWithUsers(after position: Int) async throws -> Int? {
        for next in services.all.indices.dropFirst(position + 1) {
            let counts: ShardCounts = try await call.run(QueryCall.counts(of: services.all[next]))
            let states = filter.state.map { [$0] } ?? TaskState.allCases.filter { $0 != .unmarked }
            if states.contains(where: { counts.byState[$0.rawValue] != 0 }) { return next }
        }
        return nil
    }
}

extension Answer {
    /// A page of `UserRow`. It is written directly, because encoding a model takes longer than reading its user.
    package static func page(of users: Listing<UserListItem>) -> Answer {
        .json(capacity: 512 + 128 * users.items.count) { json in
            json.array("items") { json in
                for item in users.items { json.object { $0.members(of: item) } }
            }
            json.field("nextCursor", orNull: users.next.map { Base64URL.encode($0) })
        }
    }
}

extension JSONWriter {
    fileprivate mutating func members(of item: UserListItem) {
        members(
            of: ShardMessages.UserReference(
                screenName: item.user.screenName.withoutVariant, accountID: item.user.accountID))
        field("state", item.state.rawValue)
        field("priority", (item.lane ?? .normal).name)
        field("attempt", item.attempt)
        field("reason", ifPresent: item.failure?.name)
    }
}
