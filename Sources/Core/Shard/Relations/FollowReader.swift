import Coding
import ShardMessages
import Values

/// Reads one page of the valid lists. The work is bounded, so a page can be short.
struct FollowReader {
    private let source: ListSource
    private let datasets: Datasets
    private let filter: FollowFilter
    private let limit: Int
    private var cursor: FollowCursor
    private var pieces: [FollowPiece] = []
    private var rowsRead: Int = 0
    private var directions: [ServiceName: Question?] = [:]

    init(_ filter: FollowFilter, _ page: Page, in source: ListSource, datasets: Datasets) {
        self.datasets = datasets
        self.source = source
        self.filter = filter
        limit = max(1, page.limit)
        cursor = page.cursor(FollowCursor.self) ?? FollowCursor()
    }

    consuming func page() throws -> Listing<FollowPiece> {
        while let owner = try source.graph.lists.firstOwner(from: cursor.owner) {
            if owner.id != cursor.owner { cursor = FollowCursor(owner: owner.id) }
            guard mayReadMore, try read(owner) else { return Listing(items: pieces, next: cursor.encoded()) }
            cursor = FollowCursor(owner: owner.id.next)
        }
        return Listing(items: pieces, next: nil)
    }

    /// Finding it in a service's name takes longer than reading a short list.
    private mutating func direction(of service: Service) -> Question? {
        if let known = directions[service.name] { return known }
        directions[service.name] = .some(service.direction)
        return service.direction
    }

    private var mayReadMore: Bool { rowsRead < Limits.relationsPerScan && pieces.count < limit }

    /// Returns whether it came to the end of the owner's list.
    private mutating func read(_ owner: ListOwner) throws -> Bool {
        rowsRead += 1
        guard owner.lists > 0, let service = source.graph.service(of: owner.id), let direction = direction(of: service),
            filter.service.map({ $0 == service.name }) ?? true,
            try filter.dataset.map({ try isAsked(owner, of: service, in: $0) }) ?? true,
            let history = try ListHistory(owner, in: source)
        else { return true }
        let findings = try Findings(of: history.user, for: service.name, asOf: filter.asOf, in: source.observations)
        if cursor.list == 0 {
            // The cluster's graph keeps the last readable list of an account until the account no longer exists. A
            // dataset's graph uses only the latest result, as a new check would.
            let latest = try findings.lastDecision {
                filter.dataset == nil
                    ? $0.row.list != nil || $0.row.verdict == .nonexistent : $0.row.verdict != .unknown
            }
            guard let latest, let list = latest.row.list else { return true }
            cursor.list = list.number
            cursor.at = latest.at
        }
        // An incomplete list gets the time of the last complete one, so that its gaps do not override newer lists of
        // other accounts.
        let whole: (at: Timestamp, isByID: Bool)? = try history.lastWhole(upTo: cursor.list)
        // If the account's handle is broken, this check does not confirm its name. Another account may have that name
        // by now.
        let isNameless: Bool = findings.decision.map { $0.isByID && $0.row.foundName == nil } ?? false
        var piece: FollowPiece = try FollowPiece(
            owner: source.currentName.mention(
                of: history.user, asOf: filter.asOf, orSeenAt: isNameless ? nil : cursor.at),
            direction: direction, at: whole?.at ?? Timestamp(milliseconds: 0), isByID: whole?.isByID ?? false)
        // Results of older clients have no names. Assume that the alias that was added later has the newer name.
        if piece.owner.at.milliseconds == 0 { piece.owner.at = history.user.added }
        defer {
            pieces.append(piece)
            rowsRead += (1 + history.checksRead) * Limits.rowsPerListHistory
        }
        while cursor.chunk < owner.chunks, let chunk = try source.graph.relations.chunk(of: owner, from: cursor.chunk) {
            guard mayReadMore else { return false }
            for entry in chunk.entries { try add(entry, to: &piece, history) }
            rowsRead += chunk.entries.count
            cursor.chunk = chunk.number + 1
        }
        return true
    }

    /// Whether the dataset has the owner's account, and asks the service's question.
    private func isAsked(_ owner: ListOwner, of service: Service, in dataset: DatasetID) throws -> Bool {
        guard let question = Question(answeredBy: service),
            datasets.whole(dataset)?.questions.contains(question) == true
        else { return false }
        guard let user = try source.users.find(uid: owner.id.uid) else { return false }
        // A row that waits for its name to be confirmed may be about somebody else.
        let unbound: [Int] = try datasets.tables.unboundRows(of: user).filter { $0.dataset == dataset }.map(\.number)
        let hasRow: Bool =
            try unbound.isEmpty
            ? datasets.tables.contains(user.uid, in: dataset)
            : datasets.tables.rows(ofUser: user.uid).contains { $0.dataset == dataset && !unbound.contains($0.number) }
        return try hasRow || source.nameObservations.hasAlias(user, in: dataset)
    }

    private func add(_ entry: ListEntry, to piece: inout FollowPiece, _ history: ListHistory) throws {
        for other in try history.accounts(in: entry, of: source.graph)
        where try history.isRelated(to: other, while: cursor.list) {
            var mention: Mention = Mention(name: nil, account: other.account)
            // List number 0 means that the name is from a reverted or a later list. Such a name is used only for
            // entries without an id.
            if let (name, list) = try history.name(of: other, upTo: cursor.list), list > 0 || other.account == nil {
                mention.name = name
                mention.at = try list == cursor.list ? cursor.at : history.start(of: list) ?? mention.at
            }
            // An incomplete list gets the time of the last complete list, so entries from that list do not count as
            // carried over.
            let isOwn: Bool = other.lists.contains(cursor.list) || mention.at >= piece.at
            if isOwn { piece.entries.append(mention) } else { piece.carried.append(mention) }
        }
    }
}
