import ShardMessages
import Values

/// The inputs from which relations are derived: the stored lists, their owners, and the verdicts that are based on the
/// lists.
struct ListSource: UsesUsers, UsesTasks, UsesLeases, UsesObservations, UsesGraph {
    let stores: Stores

    var nameObservations: NameObservationReader { NameObservationReader(stores: stores) }
    var currentName: CurrentName { CurrentName(stores: stores) }
}

/// Which list of an owner was valid when. It is derived from the verdicts, so relations follow every quorum and revert.
///
/// Unless one of the owner's lists was reverted, the valid lists follow each other without a gap, in the order of their
/// numbers. Then only the checks at which a relation begins or ends are read.
///
/// A list that is flagged `listShort` can begin relations, but never ends one. A relation to an account with an id ends
/// only with a list from a client that asks by id, because older clients leave out accounts with invalid handles.
final class ListHistory {
    private struct Period {
        let list: Int
        /// The relation that an account would have if it appeared only in this list.
        var relation: Relation
        /// The number of clients that agreed on the list.
        let witnesses: Int
        let isShort: Bool
        let isByID: Bool

        func endsRelations(withIDs: Bool) -> Bool { !isShort && (isByID || !withIDs) }

        /// Splits it at those of the sorted `moments` that fall into it. One at its start gives an empty part, because a
        /// revert can follow a report within a millisecond.
        func parts(at moments: [Timestamp]) -> [Period] {
            var parts: [Period] = [self]
            for moment in moments where moment >= relation.validFrom && relation.validTo.map({ moment < $0 }) ?? true {
                parts[parts.count - 1].relation.validTo = moment
                parts.append(self)
                parts[parts.count - 1].relation.validFrom = moment
            }
            return parts
        }
    }

    private struct ChainKey: Hashable {
        let list: Int
        let withIDs: Bool
        let moment: Timestamp?
    }

    private struct Membership: Hashable {
        let lists: ListSet
        let firstWithID: Int
    }

    let service: Service
    /// Whether an alias has a newer list. The open relations of the account are then the alias's.
    private(set) var isReplaced: Bool = false
    /// How many checks were read so far.
    private(set) var checksRead: Int = 0

    private let source: ListSource
    private let owner: ListOwner
    let user: UserRow
    private let name: ScreenName
    /// All periods, if they were derived from the whole history. Each revert and undo begins a new one, because it can
    /// change which relations a short list continues.
    private var whole: [Period]?
    /// Caches when each list became valid; `nil` for a list that never did. These periods have no end time.
    private var starts: [Int: Period?] = [:]
    private var relationsByLists: [Membership: [Relation]] = [:]
    /// The lists that are valid without the reverted observations. Set together with `whole`.
    private var counting: Set<Int> = []
    /// The same just after each revert and undo.
    private var countingAfter: [Timestamp: Set<Int>] = [:]
    private var chains: [ChainKey: [Int]] = [:]

    /// `nil` if the owner has no list or is deleted.
    ///
    /// - Parameter asOf: the time for which relations are read; `nil` for the present.
    init?(_ owner: ListOwner, in source: ListSource, asOf: Timestamp? = nil) throws {
        guard owner.lists > 0, let service = source.graph.service(of: owner.id),
            let user = try source.users.find(uid: owner.id.uid), let name = user.name
        else { return nil }
        self.service = service
        self.source = source
        self.owner = owner
        self.user = user
        self.name = name
        if try !source.observations.revertMarks.isEmpty && source.graph.lists.hasRevertedLease(owner.id) {
            try readWhole()
        }
        guard user.marks.contains(.aliases), let since = try currentList().flatMap(start),
            let newer = try source.nameObservations.aliasAnswer(about: user, from: service, after: since),
            newer.length != nil, !newer.flags.contains(.listShort), let replaced = newer.checkedAt
        else { return }
        isReplaced = asOf.map { replaced <= $0 } ?? true
    }

    /// Derives all periods from the history of verdicts. O(the user's tasks), for each revert and undo.
    func readWhole() throws {
        guard whole == nil else { return }
        let numbers: [Int64: Int] = try source.graph.lists.numbers(of: owner.id)
        let verdicts: [VerdictRecord] = try source.observations.history(of: user, service: service.name, only: .listed)
        let periods: [Period] = try verdicts.compactMap { verdict in
            guard let id = verdict.leases.last, let lease = try source.leases.find(id), let list = numbers[lease.number]
            else { return nil }
            let relation = Relation(
                service: service.name, from: name, to: name, validFrom: verdict.validFrom, validTo: verdict.validTo,
                client: lease.client, lease: id)
            return Period(
                list: list, relation: relation, witnesses: verdict.leases.count, isShort: verdict.details.isListShort,
                isByID: lease.isByID)
        }
        var reader = CheckReader(
            upTo: try source.tasks.latest(of: user, service: service.name), in: source.observations)
        var checks: [Check] = []
        while let check = try reader.next() { checks.append(check) }
        func lists(counting counts: (Observation) -> Bool) -> Set<Int> {
            Set(checks.flatMap { $0.decisions(counting: counts) }.compactMap(\.last?.row.list?.number))
        }
        counting = lists { !$0.isReverted }
        let reverts: [RevertPeriod] = checks.flatMap(\.tasks).flatMap(\.observations).flatMap(\.reverts)
        let moments: [Timestamp] = Set(reverts.flatMap { [$0.since, $0.until ?? $0.since] }).sorted()
        for moment in moments { countingAfter[moment] = lists { !$0.isReverted(at: moment) } }
        whole = periods.flatMap { $0.parts(at: moments) }
        checksRead += owner.lists
    }

    func currentList() throws -> Int? { try (whole?.last { $0.relation.validTo == nil } ?? openPeriod())?.list }

    /// The current list, and the earlier ones whose relations it continues. Those that it continues only for accounts with
    /// ids are included after a revert, because with older clients they can be the whole history.
    func presentLists() throws -> [Int] { try currentList().map { try chain(to: $0, withIDs: whole != nil) } ?? [] }

    /// The number of clients that agreed on the latest list.
    func witnesses() throws -> Int { try (whole?.last ?? openPeriod())?.witnesses ?? 1 }

    /// When the last list that passes the filter became valid. No relation that passes it is newer.
    func lastStart(_ filter: RelationFilter) throws -> Timestamp? {
        if filter.asOf != nil { try readWhole() }
        return try (whole ?? openPeriod().map { [$0] })?.last { filter.includes($0.relation) }?.relation.validFrom
    }

    /// Whether the list became valid, and is not reverted.
    func counts(_ list: Int) throws -> Bool { try whole == nil ? period(of: list) != nil : counting.contains(list) }

    /// When the list first became valid.
    func start(of list: Int) throws -> Timestamp? { try period(of: list)?.relation.validFrom }

    /// The last list up to `list` that is not short: when it became valid, and whether it ends relations with ids.
    func lastWhole(upTo list: Int) throws -> (at: Timestamp, isByID: Bool)? {
        guard let period = try chain(to: list, withIDs: false).last.flatMap(period), !period.isShort else { return nil }
        return (period.relation.validFrom, period.isByID)
    }

    /// Whether the owner is related to the account while `list` is valid.
    ///
    /// - Parameter moment: the time of a revert or an undo, to leave out the lists that were reverted then instead of now.
    func isRelated(to other: ListedAccount, while list: Int, after moment: Timestamp? = nil) throws -> Bool {
        try other.lists.contains(list)
            || chain(to: list, withIDs: false, after: moment).contains(where: other.lists.contains)
            || other.account != nil
                && chain(to: list, withIDs: true, after: moment).contains {
                    $0 >= other.firstWithID && other.lists.contains($0)
                }
    }

    /// Returns `list` and the valid lists before it, back to the last one that is complete enough to end relations.
    private func chain(to list: Int, withIDs: Bool, after moment: Timestamp? = nil) throws -> [Int] {
        let key: ChainKey = ChainKey(list: list, withIDs: withIDs, moment: moment)
        if let known = chains[key] { return known }
        let countingThen: Set<Int>? = moment.flatMap { countingAfter[$0] }
        var numbers: [Int] = []
        for number in stride(from: list, through: 1, by: -1) {
            guard try number == list || countingThen?.contains(number) ?? counts(number) else { continue }
            numbers.append(number)
            if try period(of: number)?.endsRelations(withIDs: withIDs) != false { break }
        }
        chains[key] = numbers
        return numbers
    }

    private func period(of list: Int) throws -> Period? {
        try whole.map { $0.first { $0.list == list } } ?? firstPeriod(among: [list])
    }

    /// The relations to an account, oldest first. Lists that follow each other make one relation.
    func relations(to other: ListedAccount, from shown: ScreenName? = nil, as name: ScreenName) throws -> [Relation] {
        let key: Membership = Membership(lists: other.lists, firstWithID: other.firstWithID)
        var relations: [Relation] =
            try relationsByLists[key] ?? whole.map { try self.relations(to: other, among: $0) } ?? relations(to: other)
        relationsByLists[key] = relations
        if isReplaced { relations.removeAll { $0.validTo == nil } }
        for index in relations.indices { (relations[index].from, relations[index].to) = (shown ?? self.name, name) }
        return relations
    }

    private func relations(to other: ListedAccount, among periods: [Period]) throws -> [Relation] {
        var relations: [Relation] = []
        var wasListed: Bool = false
        var newest: Int = 0
        for period in periods {
            let continues: Bool = wasListed && relations.last?.validTo == period.relation.validFrom
            // After a revert or an undo, a list continues the relations of the lists before it that count from then on.
            let isListed: Bool =
                try period.list <= newest
                ? isRelated(to: other, while: period.list, after: period.relation.validFrom)
                : other.lists.contains(period.list)
                    || continues && !period.endsRelations(withIDs: period.list > other.firstWithID)
            wasListed = isListed
            newest = max(newest, period.list)
            guard isListed else { continue }
            if continues {
                relations[relations.count - 1].validTo = period.relation.validTo
            } else {
                relations.append(try relation(to: other, from: period))
            }
        }
        return relations
    }

    /// The relation that begins with a period. If its list only continues it, it names the list that has the account.
    private func relation(to other: ListedAccount, from start: Period) throws -> Relation {
        var relation: Relation = start.relation
        if !other.lists.contains(start.list),
            let list = try chain(to: start.list, withIDs: true, after: relation.validFrom)
                .first(where: other.lists.contains), let origin = try period(of: list)?.relation
        {
            (relation.client, relation.lease) = (origin.client, origin.lease)
        }
        return relation
    }

    // MARK: Without the whole history

    private func relations(to other: ListedAccount) throws -> [Relation] {
        var relations: [Relation] = []
        /// The first valid list after the previous run of lists that is complete enough to end the relation.
        var following: Period?
        for run in other.lists.runs {
            guard let start = try firstPeriod(among: run) else { continue }
            if relations.isEmpty || start.list > following?.list ?? .max { relations.append(start.relation) }
            following = try firstPeriod(among: stride(from: run.upperBound, through: owner.lists, by: 1)) {
                $0.endsRelations(withIDs: $0.list > other.firstWithID)
            }
            relations[relations.count - 1].validTo = following?.relation.validFrom
        }
        return relations
    }

    /// The last period; `nil` if the whole history was read.
    private func openPeriod() throws -> Period? {
        whole == nil ? try firstPeriod(among: (1...owner.lists).reversed()) : nil
    }

    private func firstPeriod(among lists: some Sequence<Int>, where isWanted: (Period) -> Bool = { _ in true }) throws
        -> Period?
    {
        for list in lists {
            let period: Period? = try starts[list] ?? readPeriod(of: list)
            starts[list] = .some(period)
            if let period, isWanted(period) { return period }
        }
        return nil
    }

    /// Reads the check that reported a list. Returns `nil` unless this list became the check's verdict.
    private func readPeriod(of number: Int) throws -> Period? {
        checksRead += 1
        guard let list = try source.graph.lists.list(ListID(owner: owner.id, number: number)) else { return nil }
        let lease: Lease = try source.leases.lease(numbered: list.lease)
        for task in try source.tasks.tasks(of: user, in: lease) {
            var checks = CheckReader(upTo: task, in: source.observations)
            for agreeing in try checks.next()?.decisions() ?? [] {
                guard let deciding = agreeing.last, deciding.lease == lease.id, deciding.row.verdict == .listed else {
                    continue
                }
                let relation = Relation(
                    service: service.name, from: name, to: name, validFrom: deciding.at, validTo: nil,
                    client: lease.client, lease: lease.id)
                return Period(
                    list: number, relation: relation, witnesses: agreeing.count,
                    isShort: deciding.row.details.isListShort, isByID: lease.isByID)
            }
        }
        return nil
    }
}
