import Coding
import ShardMessages
import Values

/// Reads one page of list entries as they are stored. Unlike ``RelationReader``, it also returns the entries and owners
/// without a name, and the entries of lists that do not count. The work is bounded, so a page can be short.
struct StoredListReader {
    private let source: ListSource
    private let limit: Int
    private var cursor: RelationCursor
    private var rowsRead: Int = 0
    private(set) var found: [StoredListEntry] = []

    private var graph: Graph { source.graph }
    private var isFull: Bool { found.count >= limit || rowsRead >= Limits.relationsPerScan }

    init(_ page: Page, in source: ListSource) {
        self.source = source
        limit = max(1, page.limit)
        cursor = page.cursor(RelationCursor.self) ?? RelationCursor()
    }

    /// Reads the lists of a user. Returns the cursor of the next page.
    mutating func readLists(of user: UserRow) throws -> [UInt8]? {
        guard graph.isInUse else { return nil }
        for owner in try graph.lists.owners(of: user.uid).sorted(by: { $0.id < $1.id }) where owner.id >= cursor.owner {
            if owner.id != cursor.owner { cursor = RelationCursor(owner: owner.id) }
            guard let history = try ListHistory(owner, in: source) else { continue }
            let mention: Mention = try source.currentName.mention(of: user)
            while let chunk = try graph.relations.chunk(of: owner, from: cursor.chunk) {
                if chunk.number != cursor.chunk { cursor = RelationCursor(owner: owner.id, chunk: chunk.number) }
                for entry in chunk.entries.dropFirst(cursor.name) {
                    guard !isFull else { return cursor.encoded() }
                    for listed in try history.accounts(in: entry, of: graph) {
                        try add(listed, in: history, of: mention)
                    }
                    cursor.name += 1
                    rowsRead += 1
                }
                cursor = RelationCursor(owner: owner.id, chunk: chunk.number + 1)
            }
        }
        return nil
    }

    /// Reads the entries that a deletion would erase, in one pass for each label. Returns the cursor of the next page.
    mutating func readEntries(naming labels: AccountLabels) throws -> [UInt8]? {
        guard graph.isInUse else { return nil }
        while let label = labels.all.dropFirst(cursor.pass).first {
            let start = KeyPlace(segment: cursor.segment, owner: cursor.owner, chunk: cursor.chunk)
            guard let place = try graph.relations.place(of: graph.key(label), from: start) else {
                cursor = RelationCursor(pass: cursor.pass + 1)
                continue
            }
            // The owners of known answers are negative, and a cursor cannot hold them.
            guard place.owner.rawValue >= 0 else {
                cursor = RelationCursor(segment: place.segment, pass: cursor.pass)
                continue
            }
            guard !isFull else { return cursor.encoded() }
            try readEntries(at: place, naming: label, hasID: labels.account != nil)
            cursor = RelationCursor(
                owner: place.owner, chunk: place.chunk + 1, segment: place.segment, pass: cursor.pass)
        }
        return nil
    }

    /// - Parameter hasID: whether the account's id is known. Its names then count only in entries without an id.
    private mutating func readEntries(at place: KeyPlace, naming label: ScreenName, hasID: Bool) throws {
        rowsRead += 1
        guard let owner = try graph.lists.owner(place.owner), let history = try ListHistory(owner, in: source) else {
            return
        }
        let mention: Mention = try source.currentName.mention(of: history.user)
        for entry in try graph.relations.entries(at: place, for: label)
        where entry.forms.contains(where: { $0.labels.contains(label) }) {
            for listed in try history.accounts(in: entry, of: graph)
            where listed.forms.contains(where: { $0.labels.contains(label) }) {
                let isFoundByID: Bool = hasID && listed.account != nil
                if label.isID == isFoundByID { try add(listed, in: history, of: mention) }
            }
        }
        rowsRead += history.checksRead * Limits.rowsPerListHistory
    }

    private mutating func add(_ listed: ListedAccount, in history: ListHistory, of owner: Mention) throws {
        let name: ScreenName? = try history.name(of: listed)?.name
        guard let label = name ?? listed.account.map({ ScreenName(id: $0) }) else { return }
        found.append(
            StoredListEntry(
                service: history.service.name, owner: owner, listed: Mention(name: name, account: listed.account),
                names: Set(listed.forms.compactMap(\.name)).sorted(),
                relations: try history.relations(to: listed, as: label)))
    }
}
