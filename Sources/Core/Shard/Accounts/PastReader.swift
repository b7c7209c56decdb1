import ShardMessages
import Values

/// Answers a ``PastQuery``. The work for one answer is bounded.
struct PastReader: UsesUsers, UsesTasks, UsesObservations, UsesDatasets, UsesGraph, UsesIdentities {
    let stores: Stores

    private var lists: ListSource { ListSource(stores: stores) }
    private var currentName: CurrentName { CurrentName(stores: stores) }
    private var answers: AnswerReader { AnswerReader(stores: stores) }
    private var needs: DatasetNeeds { DatasetNeeds(stores: stores) }

    func answer(_ query: PastQuery) throws -> PastResult {
        var result = PastResult()
        switch query {
        case .users(let names, let dataset): result.users = try names.map { try users(named: $0, keptIn: dataset) }
        case .states(let uids, let asOf): result.states = try uids.map { try state(of: $0, asOf: asOf) }
        case .checks(let uids, let since, let asOf):
            var count: Int = 0
            for uid in uids where count < Limits.relationsPerScan {
                result.checks.append(try users.find(uid: uid).map { try checks(of: $0, since, asOf) } ?? [])
                count += result.checks.last?.count ?? 0
            }
        case .periods(let uid, let question, let after, let onlyChanged, let chunk):
            (result.periods, result.next) = try periods(of: uid, question, from: chunk) { times in
                times.last ?? after > after || !onlyChanged && !times.count.isMultiple(of: 2)
            }
        case .movedRows(let id, let first):
            let (rows, next) = try datasets.tables.rows(of: id, from: first)
            result.movedRows = try rows.compactMap(moved)
            result.next = next
        }
        return result
    }

    private func users(named name: ScreenName, keptIn dataset: DatasetID?) throws -> NamedUsers {
        var found = NamedUsers(candidates: try identities.pointers(from: name))
        guard dataset != nil || !found.candidates.isEmpty, let holder = try users.find(name) else { return found }
        let address = UserAddress(shard: context.shard, uid: holder.uid)
        if !found.candidates.isEmpty, !found.candidates.contains(address) { found.candidates.append(address) }
        for (id, number) in try datasets.tables.rows(ofUser: holder.uid) where id == dataset {
            guard let row = try datasets.tables.rowUser(number, of: id) else { continue }
            if row.writtenName == nil, row.binding == .bound { found.kept = address }
        }
        return found
    }

    private func moved(_ row: DatasetRow) throws -> MovedRow? {
        guard let name = row.writtenName, row.binding == .bound, let key = row.user?.screenName,
            let user = try users.find(key),
            try !needs.isLost(RowUser(user: row.user, writtenName: name), at: user),
            // A row that has only a name is known to mean this user only if a check has seen the user under that name.
            try row.user?.accountID == nil || currentName.allNames(of: user).contains(name)
        else { return nil }
        return MovedRow(writtenName: name, uid: user.uid)
    }

    private func state(of uid: Int64, asOf: Timestamp?) throws -> UserState? {
        guard let user = try users.find(uid: uid), let key = user.name else { return nil }
        let last: Observation? = try answers.lastOwnCheck(of: user, asOf: asOf)
        var mention = Mention(name: nil, account: user.account)
        if let (name, at) = try currentName.lastName(of: user, asOf: asOf) {
            mention.name = name
            mention.at = at
        }
        if let asOf, try answers.isUnidentified(user, at: asOf) { mention.account = nil }
        let isAbsent: Bool = last.map { QuestionAnswer(presenceIn: $0).isAbsent } ?? false
        let isNameless: Bool = last.map { $0.at > mention.at && ($0.isByID || isAbsent) } ?? true
        let isRenamedSince: Bool = try identities.aliases(of: user).contains {
            $0.state.mention.at > mention.at && $0.state.mention.name != mention.name
        }
        // The graph reads `checkedAt` and `isAbsent`, and an upload reads `hasName`.
        let absence = try answers.absenceByOwnChecker(of: user, after: last?.at, asOf: asOf)
        return UserState(
            key: key, mention: mention, checkedAt: (absence ?? last)?.at, isAbsent: isAbsent || absence != nil,
            hasName: !isNameless && !isRenamedSince
        )
    }

    /// The user's checks since a time, oldest first for each question.
    private func checks(of user: UserRow, _ since: Timestamp, _ asOf: Timestamp?) throws -> [PastCheck] {
        var all: [PastCheck] = try Question.allCases.flatMap { question -> [PastCheck] in
            guard let service = needs.service(for: question, about: user) else { return [] }
            var reader = CheckReader(
                upTo: try tasks.latest(of: user, service: service.name), in: observations)
            var found: [PastCheck] = []
            func isEnough(_ check: PastCheck) -> Bool {
                check.at < since && check.name != nil && (question == .dm || check.isWholeList)
            }
            while found.last.map(isEnough) != true, let check = try reader.next() {
                for agreeing in check.decisions(counting: { $0.counts(for: user, asOf: asOf) }).reversed() {
                    guard let last = agreeing.last else { continue }
                    let observed = NameObservation(agreeing.map(\.row), lease: last.leaseNumber)
                    found.append(
                        PastCheck(
                            at: last.at, question: question, verdict: last.row.verdict,
                            name: user.name(for: observed.name),
                            isWholeList: last.row.list != nil && !last.row.details.isListShort,
                            isAbsent: QuestionAnswer(presenceIn: last).isAbsent))
                }
            }
            return found.reversed()
        }
        if user.marks.contains(.foundID) {
            // With `asOf`, it is possible that no check had found the account yet.
            let first: Timestamp? = all.filter { $0.verdict != .nonexistent }.map(\.at).min()
            for index in all.indices where first.map({ all[index].at < $0 }) ?? true { all[index].isAboutName = true }
        }
        return all
    }

    private func periods(of uid: Int64, _ question: Question, from first: Int, where isWanted: ([Timestamp]) -> Bool)
        throws -> ([ListedPeriods], next: Int?)
    {
        // Read the history as of time 0. That gives the user's own lists, because no alias had a newer list at that
        // time.
        guard let user = try users.find(uid: uid), let key = user.name,
            let service = needs.service(for: question, about: user), graph.listServices.contains(service.name),
            let owner = try graph.lists.owner(graph.ownerID(uid, service.name)),
            let history = try ListHistory(owner, in: lists, asOf: Timestamp(milliseconds: 0))
        else { return ([], nil) }
        var found: [ListedPeriods] = []
        var next: Int = first
        var read: Int = 0
        while let chunk = try graph.relations.chunk(of: owner, from: next) {
            guard read < Limits.relationsPerScan else { return (found, next) }
            for other in try chunk.entries.flatMap({ try history.accounts(in: $0, of: graph) }) {
                let times: [Timestamp] = try history.relations(to: other, as: key)
                    .flatMap { [$0.validFrom, $0.validTo] }.compactMap(\.self)
                guard isWanted(times) else { continue }
                var mention = Mention(name: nil, account: other.account)
                if let (name, list) = try history.name(of: other) {
                    mention.name = name
                    mention.at = try history.start(of: list) ?? .never
                }
                found.append(ListedPeriods(other: mention, times: times))
            }
            next = chunk.number + 1
            read = read + chunk.entries.count
        }
        return (found, nil)
    }
}
