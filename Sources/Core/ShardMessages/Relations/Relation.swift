import Coding
import Values

/// One period in which `to` was in the list of `from`.
package struct Relation: Hashable, Sendable, PackedRecord {
    package var service: ServiceName
    package var from: ScreenName
    package var to: ScreenName
    package var validFrom: Timestamp
    /// `nil` while the relation is current.
    package var validTo: Timestamp?
    /// The client whose list opened the relation.
    package var client: ClientID
    package var lease: LeaseID

    package init(
        service: ServiceName, from: ScreenName, to: ScreenName, validFrom: Timestamp, validTo: Timestamp?,
        client: ClientID, lease: LeaseID
    ) {
        self.service = service
        self.from = from
        self.to = to
        self.validFrom = validFrom
        self.validTo = validTo
        self.client = client
        self.lease = lease
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            service: coder.next(\.service), from: coder.next(\.from), to: coder.next(\.to),
            validFrom: coder.next(\.validFrom), validTo: coder.next(\.validTo), client: coder.next(\.client),
            lease: coder.next(\.lease))
    }
}

extension [Relation] {
    /// The relations that were opened last, newest first.
    package func newest(_ count: Int) -> [Relation] {
        let all = sorted { ($1.validFrom, $0.from, $0.to, $0.service) < ($0.validFrom, $1.from, $1.to, $1.service) }
        return Array(all.prefix(count))
    }
}

package struct RelationFilter: Hashable, Sendable {
    /// `nil`: all services.
    package var service: ServiceName?
    /// Only relations that were valid at this time. `nil`: all, including closed ones.
    package var asOf: Timestamp?

    package init(service: ServiceName? = nil, asOf: Timestamp? = nil) {
        self.service = service
        self.asOf = asOf
    }

    package func includes(_ relation: Relation) -> Bool {
        guard service == nil || service == relation.service else { return false }
        guard let asOf else { return true }
        return relation.validFrom <= asOf && relation.validTo.map { asOf < $0 } ?? true
    }
}

/// Asks one shard for relations from the lists of its users.
package struct RelationQuery: Hashable, Sendable, PackedRecord {
    package enum Scope: Hashable, Sendable, Coded {
        case all
        case from(ScreenName)
        case to(ScreenName)

        private enum Tag: UInt8, CaseTag { case all = 0, from = 1, to = 2 }

        package func write(to writer: inout ByteWriter) {
            switch self {
            case .all: writer.put(Tag.all)
            case .from(let name): writer.put(Tag.from, name)
            case .to(let name): writer.put(Tag.to, name)
            }
        }

        package init(from reader: inout ByteReader) throws(CodingError) {
            switch try reader.take(Tag.self) {
            case .all: self = .all
            case .from: self = try .from(reader.take())
            case .to: self = try .to(reader.take())
            }
        }
    }

    package var scope: Scope
    package var filter: RelationFilter
    package var page: Page
    /// Each page has only the newest relations of the stretch that it covers. Not for ``Scope/all``.
    package var wantsNewest: Bool
    /// For ``Scope/to(_:)``: the id of the account. Its name then counts only for entries without an id.
    package var account: AccountID?

    package init(
        _ scope: Scope, _ filter: RelationFilter = RelationFilter(), _ page: Page, wantsNewest: Bool = false,
        account: AccountID? = nil
    ) {
        self.account = account
        self.scope = scope
        self.filter = filter
        self.page = page
        self.wantsNewest = wantsNewest
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            coder.next(\.scope), RelationFilter(service: coder.next(\.filter.service), asOf: coder.next(\.filter.asOf)),
            Page(after: coder.next(\.page.after), limit: coder.next(\.page.limit)),
            wantsNewest: coder.next(\.wantsNewest), account: coder.trailing(\.account))
    }
}

package struct RelationPage: Hashable, Sendable, PackedRecord {
    package var listing: Listing<Relation>
    /// Whether the shard has the name that was asked for, as a user or in a list.
    package var knowsName: Bool

    package init(_ listing: Listing<Relation>, knowsName: Bool) {
        self.listing = listing
        self.knowsName = knowsName
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(coder.next(\.listing), knowsName: coder.next(\.knowsName))
    }
}

/// Why discovery did not follow an entry of a list. The raw values are stored: never renumber them.
package enum DiscoveryStop: UInt8, Hashable, Sendable, CaseIterable, CodedByProxy {
    case maxDepth, dailyBudget, alreadyMarked, deleted

    /// The name in the interface.
    package var name: String { "\(self)" }
}

/// What became of the entries in the lists of one service.
package struct DiscoveryCounts: Hashable, Sendable, PackedRecord {
    /// Lists and names that discovery has not finished, over all services.
    package var underWay = 0
    /// Users that were added or marked.
    package var discovered = 0
    /// The entries of the lists that `maxConnections` has skipped. ``ShardCounts`` encodes it.
    package var skippedRelations: Int = 0
    /// ``ShardCounts`` encodes it.
    package var crawl: CrawlCounts?
    private var leftOut = DiscoveryStop.allCases.map { _ in 0 }

    package init() {}

    /// The part of `underWay` that may change the service's tasks, or all of it if the shards do not tell.
    package var ownUnderWay: Int { crawl?.underWay ?? underWay }

    package subscript(reason: DiscoveryStop) -> Int {
        get { leftOut[Int(reason.rawValue)] }
        set { leftOut[Int(reason.rawValue)] = newValue }
    }

    /// What a sum over all shards shows for a reason.
    package func shown(_ reason: DiscoveryStop) -> Int {
        guard reason == .alreadyMarked else { return self[reason] }
        return max(0, self[reason] - (crawl?.reasons?.reachedAgain ?? 0))
    }

    package mutating func add(_ other: DiscoveryCounts) {
        underWay += other.underWay
        discovered += other.discovered
        skippedRelations += other.skippedRelations
        if var sum = other.crawl {
            if let crawl { sum.add(crawl) }
            crawl = sum
        }
        for reason in DiscoveryStop.allCases { self[reason] += other[reason] }
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var counts = Self()
        counts.underWay = try coder.next(\.underWay)
        counts.discovered = try coder.next(\.discovered)
        for reason in DiscoveryStop.allCases { counts[reason] = try coder.next { $0[reason] } }
        return counts
    }
}
