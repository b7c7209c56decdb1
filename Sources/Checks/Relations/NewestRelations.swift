import Coding

/// Searches a bounded stretch of a user's relations for the newest ones. The caller merges the stretches.
///
/// No index orders relations by time, and an old name can open a new relation. So the search continues to the end, but
/// backward: the names and owners that were added last are the most likely ones.
struct NewestRelations {
    /// The highest owner, and its highest chunk, that are still to be searched.
    private struct Cursor: PackedRecord {
        var owner = OwnerID(rawValue: .max)
        var chunk = Int.max

        static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(owner: coder.next(\.owner), chunk: Int(coder.next { Int64($0.chunk) }))
        }
    }

    private let source: ListSource
    private let graph: Graph
    private let query: RelationQuery
    private var cursor: Cursor
    /// Newest first.
    private var found: [Relation] = []
    private var rowsRead = 0

    init(_ query: RelationQuery, in source: ListSource) {
        self.source = source
        self.query = query
        graph = source.graph
        cursor = query.page.cursor(Cursor.self) ?? Cursor()
    }

    consuming func page() throws -> RelationPage {
        switch query.scope {
        case .all: break
        case .from(let name): try searchLists(of: name)
        case .to(let name): try searchLists(naming: name)
        }
        return RelationPage(
            Listing(items: found, next: mayReadMore ? nil : cursor.encoded()), knowsName: !found.isEmpty)
    }

    private var mayReadMore: Bool { rowsRead < Limits.relationsPerScan }

    private mutating func searchLists(of name: ScreenName) throws {
        guard let user = try source.users.find(name) else { return }
        for owner in try graph.lists.owners(of: user.uid).reversed() where owner.id <= cursor.owner {
            if owner.id != cursor.owner { cursor = Cursor(owner: owner.id) }
            guard let history = try ListHistory(owner, in: source), let latest = try history.lastStart(query.filter)
            else { continue }
            while isAmongNewest(latest), let chunk = try graph.relations.chunk(of: owner.id, upTo: cursor.chunk) {
                for case let other? in chunk.names {
                    guard let lists = try graph.listNumbers(with: other, in: chunk, of: owner) else { continue }
                    keepNewest(try history.relations(to: other, in: lists))
                }
                cursor.chunk = chunk.number - 1
                rowsRead += chunk.names.count
                guard mayReadMore else { return }
            }
        }
    }

    private mutating func searchLists(naming name: ScreenName) throws {
        let key = graph.key(name)
        guard try !graph.deleted.hides(key) else { return }
        while mayReadMore, let row = try graph.relations.row(key, upTo: cursor.owner) {
            cursor.owner = OwnerID(rawValue: row.owner.rawValue - 1)
            rowsRead += 1
            guard let owner = try graph.lists.owner(row.owner), let history = try ListHistory(owner, in: source) else {
                continue
            }
            keepNewest(try history.relations(to: name, in: row.lists))
            rowsRead += history.checksRead * Limits.rowsPerListHistory
        }
    }

    private func isAmongNewest(_ start: Timestamp) -> Bool {
        found.count < query.page.limit || found.last.map { $0.validFrom < start } == true
    }

    private mutating func keepNewest(_ relations: [Relation]) {
        for relation in relations where isAmongNewest(relation.validFrom) && query.filter.includes(relation) {
            found.insert(relation, at: (found.lastIndex { $0.validFrom >= relation.validFrom } ?? -1) + 1)
            if found.count > query.page.limit { found.removeLast() }
        }
    }
}
