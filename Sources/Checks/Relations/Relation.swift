/// One period in which `to` was in the list of `from`.
package struct Relation: Hashable, Sendable {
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
}

extension [Relation] {
    /// The relations that were opened last, newest first.
    package func newest(_ count: Int) -> [Relation] {
        let all = sorted { ($1.validFrom, $0.from, $0.to, $0.service) < ($0.validFrom, $1.from, $1.to, $1.service) }
        return Array(all.prefix(count))
    }
}

/// `out`: the names in a user's lists. `in`: the lists that name the user.
package enum RelationDirection: String, Hashable, Sendable, CaseIterable { case out, `in` }

package struct RelationFilter: Hashable, Sendable {
    /// `nil`: all services.
    package var service: ServiceName?
    /// Only relations that were valid at this time. `nil`: all, including closed ones.
    package var asOf: Timestamp?

    package init(service: ServiceName? = nil, asOf: Timestamp? = nil) {
        self.service = service
        self.asOf = asOf
    }

    func includes(_ relation: Relation) -> Bool {
        guard service == nil || service == relation.service else { return false }
        guard let asOf else { return true }
        return relation.validFrom <= asOf && relation.validTo.map { asOf < $0 } ?? true
    }
}

/// Asks one shard for relations from the lists of its users.
package struct RelationQuery: Hashable, Sendable {
    package enum Scope: Hashable, Sendable { case all, from(ScreenName), to(ScreenName) }

    var scope: Scope
    var filter: RelationFilter
    var page: Page
    /// Each page has only the newest relations of the stretch that it covers. Not for ``Scope/all``.
    var wantsNewest: Bool

    package init(_ scope: Scope, _ filter: RelationFilter = RelationFilter(), _ page: Page, wantsNewest: Bool = false) {
        self.scope = scope
        self.filter = filter
        self.page = page
        self.wantsNewest = wantsNewest
    }
}

package struct RelationPage: Hashable, Sendable {
    package var listing: Listing<Relation>
    /// Whether the shard has the name that was asked for, as a user or in a list.
    package var knowsName: Bool

    package init(_ listing: Listing<Relation>, knowsName: Bool) {
        self.listing = listing
        self.knowsName = knowsName
    }
}

/// Why discovery did not follow an entry of a list. The raw values are stored: never renumber them.
package enum DiscoveryStop: UInt8, Hashable, Sendable, CaseIterable, PackedCode {
    case maxDepth, dailyBudget, alreadyMarked, deleted

    /// The name in the interface.
    package var name: String { "\(self)" }
}

/// What became of the entries in the lists of one service.
package struct DiscoveryCounts: Hashable, Sendable {
    /// Lists and names that discovery has not finished, over all services.
    package var underWay = 0
    /// Users that were added or marked.
    package var discovered = 0
    private var leftOut = DiscoveryStop.allCases.map { _ in 0 }

    package init() {}

    package subscript(reason: DiscoveryStop) -> Int {
        get { leftOut[Int(reason.rawValue)] }
        set { leftOut[Int(reason.rawValue)] = newValue }
    }

    package mutating func add(_ other: DiscoveryCounts) {
        underWay += other.underWay
        discovered += other.discovered
        for reason in DiscoveryStop.allCases { self[reason] += other[reason] }
    }
}

// MARK: Layouts: the fields in order

extension Relation: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        service.pack(into: &writer)
        from.pack(into: &writer)
        to.pack(into: &writer)
        writer.time(validFrom)
        writer.optionalTime(validTo)
        client.pack(into: &writer)
        writer.lease(lease)
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        self.init(
            service: try reader.service(), from: try reader.screenName(), to: try reader.screenName(),
            validFrom: reader.time(), validTo: reader.optionalTime(), client: reader.client(),
            lease: try reader.heldLease())
    }
}

extension RelationQuery: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        switch scope {
        case .all: writer.byte(0)
        case .from(let name):
            writer.byte(1)
            name.pack(into: &writer)
        case .to(let name):
            writer.byte(2)
            name.pack(into: &writer)
        }
        filter.service.pack(into: &writer)
        writer.optionalTime(filter.asOf)
        writer.flag(page.after != nil)
        if let after = page.after { writer.blob(after) }
        writer.count(page.limit)
        writer.flag(wantsNewest)
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        switch reader.byte() {
        case 0: scope = .all
        case 1: scope = .from(try reader.screenName())
        case 2: scope = .to(try reader.screenName())
        case let code: throw .malformed("scope \(code)")
        }
        filter = RelationFilter(service: try ServiceName?(from: &reader), asOf: reader.optionalTime())
        page = Page(after: reader.flag() ? reader.blob() : nil, limit: try reader.tally())
        wantsNewest = reader.flag()
    }
}

extension RelationPage: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        listing.pack(into: &writer)
        writer.flag(knowsName)
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        self.init(try Listing(from: &reader), knowsName: reader.flag())
    }
}

extension DiscoveryCounts: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        for count in [underWay, discovered] + leftOut { writer.count(count) }
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        underWay = try reader.tally()
        discovered = try reader.tally()
        for index in leftOut.indices { leftOut[index] = try reader.tally() }
    }
}
