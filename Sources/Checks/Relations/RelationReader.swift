import Coding

/// Answers one ``RelationQuery``. The work is bounded, so a page can be short.
struct RelationReader {
    /// The next relation to read. It contains no name.
    struct Cursor: PackedRecord {
        var owner = OwnerID(rawValue: 0)
        var chunk = 0
        /// The position of the name in its chunk.
        var name = 0
        /// The position among the relations to that name.
        var relation = 0

        static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(
                owner: OwnerID(rawValue: Int64(coder.next { Int($0.owner.rawValue) })), chunk: coder.next(\.chunk),
                name: coder.next(\.name), relation: coder.next(\.relation))
        }
    }

    private let source: ListSource
    private let graph: Graph
    private let query: RelationQuery
    private var cursor: Cursor
    private var found: [Relation] = []
    private var rowsRead = 0

    init(_ query: RelationQuery, in source: ListSource) {
        self.source = source
        self.query = query
        graph = source.graph
        cursor = query.page.cursor(Cursor.self) ?? Cursor()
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
            let key = graph.key(name)
            let isListed = try !graph.deleted.hides(key) && graph.relations.row(key) != nil
            knowsName = try isListed || source.users.find(name) != nil
            if isListed, query.page.limit > 0 { isAtEnd = try readRows(of: name, key) }
        }
        return RelationPage(Listing(items: found, next: isAtEnd ? nil : cursor.encoded()), knowsName: knowsName)
    }

    // Each `read` function returns whether it came to its end. Otherwise `cursor` says where to go on.

    private mutating func readOwners(_ ids: ClosedRange<OwnerID>) throws -> Bool {
        if cursor.owner < ids.lowerBound { cursor = Cursor(owner: ids.lowerBound) }
        while let owner = try graph.lists.firstOwner(from: cursor.owner), ids.contains(owner.id) {
            if owner.id != cursor.owner { cursor = Cursor(owner: owner.id) }
            guard mayReadMore else { return false }
            if let history = try history(of: owner), try !readChunks(of: owner, history) { return false }
            cursor = Cursor(owner: owner.id.next)
        }
        return true
    }

    private mutating func readChunks(of owner: ListOwner, _ history: ListHistory) throws -> Bool {
        defer { rowsRead += history.checksRead * Limits.rowsPerListHistory }
        while let chunk = try graph.relations.chunk(of: owner.id, from: cursor.chunk) {
            if chunk.number != cursor.chunk { cursor = Cursor(owner: owner.id, chunk: chunk.number) }
            for name in chunk.names.dropFirst(cursor.name) {
                if let name, let lists = try graph.listNumbers(with: name, in: chunk, of: owner) {
                    guard try read(history.relations(to: name, in: lists)) else { return false }
                }
                cursor.name += 1
                cursor.relation = 0
            }
            rowsRead += chunk.names.count
            cursor = Cursor(owner: owner.id, chunk: chunk.number + 1)
            guard mayReadMore else { return false }
        }
        return true
    }

    private mutating func readRows(of name: ScreenName, _ key: NameKey) throws -> Bool {
        while let row = try graph.relations.row(key, from: cursor.owner) {
            if row.owner != cursor.owner { cursor = Cursor(owner: row.owner) }
            guard mayReadMore else { return false }
            if let history = try history(of: graph.lists.owner(row.owner)) {
                guard try read(history.relations(to: name, in: row.lists)) else { return false }
                rowsRead += history.checksRead * Limits.rowsPerListHistory
            }
            cursor = Cursor(owner: row.owner.next)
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
        return try ListHistory(owner, in: source)
    }
}

extension Graph {
    /// The owner's lists that contain a name of one of its chunks; `nil` if the name is deleted.
    func listNumbers(with name: ScreenName, in chunk: NameChunk, of owner: ListOwner) throws -> ListSet? {
        if try deleted.hides(key(name)) { return nil }
        // A name that came with the last list is in no other.
        if chunk.list == owner.lists { return ListSet(chunk.list) }
        return try relations.row(key(name), of: owner.id)?.lists
    }
}
