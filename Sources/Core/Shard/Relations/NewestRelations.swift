import Coding
import ShardMessages
import Values

/// Searches a bounded stretch of a user's relations for the newest ones. The caller merges the stretches.
///
/// No index orders relations by time, and an old name can open a new relation. So the search continues to the end, but
/// backward: the names and owners that were added last are the most likely ones.
struct NewestRelations {
    /// The highest owner, and its highest chunk, that are still to be searched.
    private struct Cursor: PackedRecord {
        var owner = OwnerID(rawValue: .max)
        var chunk = Int.max
        /// For a ``RelationSearch``: the segment, once it is known, and the pass.
        var segment: Int?
        var pass: Int = 0

        static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            var cursor: Self = try Self(owner: coder.next(\.owner), chunk: Int(coder.next { Int64($0.chunk) }))
            // A cursor omits the first pass, and segment 0.
            let isUsual: (Self) -> Bool = { $0.pass == 0 && $0.segment ?? 0 == 0 }
            cursor.pass = try coder.trailing { isUsual($0) ? nil : $0.pass } ?? 0
            cursor.segment = try coder.trailing { isUsual($0) ? nil : $0.segment } ?? (cursor.pass == 0 ? 0 : nil)
            return cursor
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
            guard let history = try ListHistory(owner, in: source, asOf: query.filter.asOf),
                let latest = try history.lastStart(query.filter)
            else { continue }
            while isAmongNewest(latest), cursor.chunk >= 0,
                let chunk = try graph.relations.chunk(
                    of: owner.id, in: 0...cursor.chunk, isLast: true, lastList: owner.lists)
            {
                for entry in chunk.entries { keepNewest(try history.relations(of: entry, from: name, in: graph)) }
                cursor.chunk = chunk.number - 1
                rowsRead += chunk.entries.count
                guard mayReadMore else { return }
            }
        }
    }

    private mutating func searchLists(naming name: ScreenName) throws {
        let search: RelationSearch = try RelationSearch(for: name, account: query.account, in: source)
        while mayReadMore, cursor.pass < search.passes.count {
            let end: KeyPlace = KeyPlace(segment: cursor.segment ?? .max, owner: cursor.owner, chunk: cursor.chunk)
            guard let place = try graph.relations.place(of: search.passes[cursor.pass].key, from: end, backward: true)
            else {
                cursor = Cursor(pass: cursor.pass + 1)
                continue
            }
            // In segment 0, a cursor goes by the owner alone.
            let next: KeyPlace = place.segment == 0 ? KeyPlace(owner: place.owner, chunk: 0).previous : place.previous
            (cursor.segment, cursor.owner, cursor.chunk) = (next.segment, next.owner, next.chunk)
            rowsRead += 1
            guard let owner = try graph.lists.owner(place.owner),
                let history = try ListHistory(owner, in: source, asOf: query.filter.asOf)
            else { continue }
            keepNewest(try search.relations(at: place, pass: cursor.pass, history))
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
