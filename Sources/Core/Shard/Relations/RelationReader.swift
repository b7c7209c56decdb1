import Coding
import ShardMessages
import Values

/// Answers one ``RelationQuery``. The work is bounded, so a page can be short.
struct RelationReader {
    private let source: ListSource
    private let graph: Graph
    private let query: RelationQuery
    private var cursor: RelationCursor
    private var found: [Relation] = []
    private var rowsRead = 0

    init(_ query: RelationQuery, in source: ListSource) {
        self.source = source
        self.query = query
        graph = source.graph
        cursor = query.page.cursor(RelationCursor.self) ?? RelationCursor()
    }

    consuming func page() throws -> RelationPage {
        var isAtEnd = true
        var knowsName = true
        switch query.scope {
        case .all: isAtEnd = try readOwners(OwnerID(rawValue: 0)...OwnerID(rawValue: .max))
        case .from(let name):
            let user = try source.users.find(name)
            knowsName = user != nil
            if let user { isAtEnd = try OwnerID.all(of: user.uid).allSatisfy { try readOwners($0) } }
        case .to(let name):
            let search: RelationSearch = try RelationSearch(for: name, account: query.account, in: source)
            let isListed = try search.isListed()
            knowsName = try isListed || source.users.find(name) != nil
            if isListed, query.page.limit > 0 { isAtEnd = try readPlaces(of: search) }
        }
        return RelationPage(Listing(items: found, next: isAtEnd ? nil : cursor.encoded()), knowsName: knowsName)
    }

    // Each `read` function returns whether it came to its end. Otherwise `cursor` says where to go on.

    private mutating func readOwners(_ ids: ClosedRange<OwnerID>) throws -> Bool {
        if cursor.owner < ids.lowerBound { cursor = RelationCursor(owner: ids.lowerBound) }
        while let owner = try graph.lists.firstOwner(from: cursor.owner), ids.contains(owner.id) {
            if owner.id != cursor.owner { cursor = RelationCursor(owner: owner.id) }
            guard mayReadMore else { return false }
            if let history = try history(of: owner), try !readChunks(of: owner, history) { return false }
            cursor = RelationCursor(owner: owner.id.next)
        }
        return true
    }

    private mutating func readChunks(of owner: ListOwner, _ history: ListHistory) throws -> Bool {
        defer { rowsRead += history.checksRead * Limits.rowsPerListHistory }
        // A user that was asked for stands under its key.
        guard let shown = try query.scope == .all ? source.currentName.listedName(of: history.user) : history.user.name
        else { return true }
        while let chunk = try graph.relations.chunk(of: owner, from: cursor.chunk) {
            if chunk.number != cursor.chunk { cursor = RelationCursor(owner: owner.id, chunk: chunk.number) }
            for entry in chunk.entries.dropFirst(cursor.name) {
                guard try read(history.relations(of: entry, from: shown, in: graph)) else { return false }
                cursor.name += 1
                cursor.relation = 0
            }
            rowsRead += chunk.entries.count
            cursor = RelationCursor(owner: owner.id, chunk: chunk.number + 1)
            guard mayReadMore else { return false }
        }
        return true
    }

    private mutating func readPlaces(of search: RelationSearch) throws -> Bool {
        while cursor.pass < search.passes.count {
            let start: KeyPlace = KeyPlace(segment: cursor.segment, owner: cursor.owner, chunk: cursor.chunk)
            guard let place = try graph.relations.place(of: search.passes[cursor.pass].key, from: start) else {
                cursor = RelationCursor(pass: cursor.pass + 1)
                continue
            }
            // The owners of known answers are negative, and have no relations.
            guard place.owner.rawValue >= 0 else {
                cursor = RelationCursor(segment: place.segment, pass: cursor.pass)
                continue
            }
            if (place.segment, place.owner) != (start.segment, start.owner) { cursor.relation = 0 }
            (cursor.segment, cursor.owner, cursor.chunk) = (place.segment, place.owner, place.chunk)
            guard mayReadMore else { return false }
            if let history = try history(of: graph.lists.owner(place.owner)) {
                guard try read(search.relations(at: place, pass: cursor.pass, history)) else { return false }
                rowsRead += history.checksRead * Limits.rowsPerListHistory
            }
            (cursor.chunk, cursor.relation) = (place.chunk + 1, 0)
            // In segment 0, a cursor goes by the owner alone.
            if place.segment == 0 { (cursor.owner, cursor.chunk) = (place.owner.next, 0) }
        }
        return true
    }

    private mutating func read(_ relations: [Relation]) -> Bool {
        for relation in relations.dropFirst(cursor.relation) {
            if query.filter.includes(relation) {
                guard found.count < query.page.limit else { return false }
                found.append(relation)
            }
            cursor.relation += 1
        }
        return true
    }

    private var mayReadMore: Bool { rowsRead < Limits.relationsPerScan }

    private mutating func history(of owner: ListOwner?) throws -> ListHistory? {
        rowsRead += 1
        guard let owner, query.filter.service.map({ $0 == graph.service(of: owner.id)?.name }) ?? true else {
            return nil
        }
        return try ListHistory(owner, in: source, asOf: query.filter.asOf)
    }
}
