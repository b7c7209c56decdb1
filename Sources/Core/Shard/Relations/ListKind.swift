import Coding
import ShardMessages
import Values

/// What an observation keeps of its list. The quorum needs nothing else to compare two lists.
struct ListSummary: Hashable, PackedRecord {
    var number: Int
    /// The owner's earlier lists that are nearly the same as this one.
    var similar: ListSet

    func agrees(with other: ListSummary) -> Bool {
        number == other.number || similar.contains(other.number) || other.similar.contains(number)
    }

    static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(number: coder.next(\.number), similar: ListSet(bytes: coder.next(\.similar.bytes)))
    }
}

/// The schema `users`: stores the parts of lists as they arrive. The last part makes the observation.
///
/// Names are written at once, so completing a list takes constant time. They stay invisible until a verdict rests on
/// their list.
final class ListKind: ResultKind {
    static func accepts(_ row: ReportedResult) -> Bool { row.hasList }

    static func agree(_ first: ObservationRow, _ second: ObservationRow) -> Bool {
        guard let list = first.list, let other = second.list else { return true }
        return list.agrees(with: other)
    }

    private let lease: Lease
    private let context: ShardContext
    private let graph: Graph
    private let service: ServiceName
    private let settings: ServiceSettings
    private let isPreview: Bool
    /// The lists as a preview would have stored them, by uid.
    private var previewed: [Int64: StoredList] = [:]

    init(_ lease: Lease, for service: ServiceName, context: ShardContext, graph: Graph, isPreview: Bool) {
        self.lease = lease
        self.context = context
        self.isPreview = isPreview
        self.graph = graph
        self.service = service
        settings = context.settings(service)
    }

    func take(_ result: ReportedResult, uid: Int64, observation: inout ObservationRow) throws -> RowOutcome {
        // Any other outcome is a whole result. Parts that came before it are dropped when the lease ends.
        let id = graph.ownerID(uid, service)
        if !isPreview { try graph.recordResult(for: id, isSkipped: result.verdict == .skipped) }
        let limit: Int = try graph.limits.limit(for: uid, under: lease) ?? settings.maxConnections
        defer {
            if observation.verdict == .skipped, context.version.includes(.jobs) {
                observation.details.maxConnections = limit
            }
        }
        guard result.verdict == .listed, let part = result.list else { return .whole }
        var owner = try graph.lists.owner(id) ?? ListOwner(id: id)
        var list = try list(of: uid) ?? beginList(of: &owner)
        if let refusal = count(part, in: &list) { return refusal }
        if !isPreview { try add(result, to: &list, of: &owner, upTo: limit) }
        if part.isLastPiece, try isEndless(list) {
            list.isTooLong = true
            list.state = .dropped
        } else if part.endsList {
            list.state = list.isTooLong ? .dropped : .complete
        }
        if list.state == .dropped { observation.verdict = .skipped }
        if list.state == .complete {
            observation.list = ListSummary(number: list.id.number, similar: try similarLists(to: list))
            list.overlaps = []
        }
        if isPreview { previewed[uid] = list } else { try graph.save(list, of: owner, under: lease) }
        if list.state != .open, !isPreview { graph.relations.noteEndOfList(of: id) }
        return list.state == .open ? .partial : .whole
    }

    func isRepeated(_ result: ReportedResult, uid: Int64, taken: ObservationRow?) throws -> Bool {
        guard result.verdict == .listed, let part = result.list else { return taken?.verdict == result.verdict }
        guard let list = try list(of: uid) else { return false }
        guard part.number < list.parts.count else { return list.isTooLong && taken?.verdict == .skipped }
        return list.parts[part.number] == checksum(of: part)
    }

    private func list(of uid: Int64) throws -> StoredList? {
        try previewed[uid] ?? graph.lists.list(of: graph.ownerID(uid, service), lease: lease.number)
    }

    private func beginList(of owner: inout ListOwner) -> StoredList {
        let compared = min(owner.lists, settings.redundancy + Limits.comparedLists)
        owner.lists += 1
        return StoredList(
            id: ListID(owner: owner.id, number: owner.lists), lease: lease.number, firstChunk: owner.chunks,
            overlaps: [Int](repeating: 0, count: compared))
    }

    /// Keyed, because the checksum of a short part could identify a name that is deleted later.
    private func checksum(of part: ListPart) -> Int {
        Int(graph.tombstones.shortHash(part.checksum.encoded()) & 0xFFF_FFFF)
    }

    /// Counts the part if it is the next one. Otherwise returns why it is not taken.
    private func count(_ part: ListPart, in list: inout StoredList) -> RowOutcome? {
        let checksum = checksum(of: part)
        if part.number < list.parts.count { return list.parts[part.number] == checksum ? .replayed : .conflicting }
        guard list.state == .open, part.number == list.parts.count else { return .conflicting }
        // An incomplete part was never acknowledged, so the client may send different names under the same part number.
        if list.pieces.first != checksum { list.pieces = [] }
        guard part.piece == list.pieces.count else { return part.piece < list.pieces.count ? .replayed : .conflicting }
        list.received += max(part.related.count, 1)
        list.pieces.append(checksum)
        if part.isLastPiece {
            list.parts.append(checksum)
            list.pieces = []
        }
        return nil
    }

    /// Whether the client has sent far more than any allowed list needs. This limits what one lease can have logged.
    private func isEndless(_ list: StoredList) throws -> Bool {
        let limit: Int = try graph.limits.highest(under: lease) ?? settings.maxConnections
        return list.received > 4 * limit + Limits.surplusNames
            || list.parts.count > min(Limits.partsPerList, limit + Limits.surplusParts)
    }

    /// Adds the names of a part. The owner's own account is left out.
    private func add(_ result: ReportedResult, to list: inout StoredList, of owner: inout ListOwner, upTo limit: Int)
        throws
    {
        guard !list.isTooLong else { return }
        var editor = try ListEditor(list, of: owner, in: graph)
        let keepsIDs = context.version.includes(.accounts)
        let keepsIDsApart: Bool = !keepsIDs && owner.depth < settings.maxDepth
        let ownID: AccountID? = keepsIDs ? result.accountID ?? result.screenName.id : nil
        var forms: [ListEntry.Form] = []
        // One for each form, if ids are kept apart.
        var users: [UserReference] = []
        forms.reserveCapacity(result.list?.related.count ?? 0)
        for user in result.list?.related ?? [] {
            let name: ScreenName? = user.screenName.isID ? nil : user.screenName
            let account: AccountID? = keepsIDs ? user.screenName.id ?? user.accountID : nil
            let isOwner: Bool = account != nil && ownID != nil ? account == ownID : name == result.screenName
            guard !isOwner, name != nil || account != nil, try !graph.hides(name, account) else { continue }
            forms.append(editor.form(name, account))
            if keepsIDsApart { users.append(user) }
        }

        let isReadAgain = list.id.number > 1
        let fitsLimit = list.size + forms.count <= limit
        let unchanged = isReadAgain && fitsLimit ? try editor.addUnchanged(forms) : 0
        var hasAccounts: Bool = list.hasAccounts
        var isTooLong: Bool = false
        for index in unchanged..<forms.count where !isTooLong {
            guard try editor.add(forms[index]) else { continue }
            isTooLong = editor.list.size > limit
            if keepsIDsApart, let account = users[index].accountID {
                try graph.relations.named.keep(account, of: graph.key(users[index].screenName), in: list.id)
                hasAccounts = true
            }
        }
        try editor.save()
        (list, owner) = (editor.list, editor.owner)
        (list.hasAccounts, list.isTooLong) = (hasAccounts, isTooLong)
    }

    private func similarLists(to list: StoredList) throws -> ListSet {
        var similar = ListSet()
        for (back, common) in list.overlaps.enumerated().reversed() {
            let id = ListID(owner: list.id.owner, number: list.id.number - 1 - back)
            guard let other = try graph.lists.list(id) else { continue }
            let union = list.size + other.size - common
            let isNearlyEqual: Bool = common * 100 >= union * Limits.listAgreementPercent
            // In a short list, one new follow exceeds the allowed percentage. So allow one difference, or up to three
            // if twice as many entries are shared.
            let isOrdinaryChange: Bool =
                context.version.includes(.jobs) && union - common <= max(1, min(Limits.ordinaryChanges, common / 2))
            if isNearlyEqual || isOrdinaryChange { similar.append(id.number) }
        }
        return similar
    }
}
