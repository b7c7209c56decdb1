import ShardMessages
import Values

/// Carries out the commands and queries about datasets.
struct DatasetCalls: UsesUsers, UsesDatasets, UsesIdentities {
    let stores: Stores

    private var marking: DatasetMarking { DatasetMarking(stores: stores) }
    private var passes: DatasetPasses { DatasetPasses(stores: stores) }
    private var needs: DatasetNeeds { DatasetNeeds(stores: stores) }
    private var answers: AnswerReader { AnswerReader(stores: stores) }
    private var reach: ReachCalls { ReachCalls(stores: stores) }
    private var contacts: ContactCalls { ContactCalls(stores: stores) }
    private var lists: ListSource { ListSource(stores: stores) }

    func apply(_ command: DatasetCommand) throws -> Outcome {
        guard context.version.includes(number: command.stateVersion) else { return .refused(.notConfigured) }
        guard !context.areDatasetsInDoubt else { return .refused(.notConfigured) }
        let catalog: DatasetCatalog = datasets.catalog
        do {
            let step: DatasetStep =
                switch command {
                case .begin(let name, let replacing): DatasetStep(begun: try catalog.begin(name, replacing: replacing))
                case .keep(let id): try catalog.keep(id)
                case .publish(let record, let replacing):
                    try datasets.dropEverywhere(catalog.publish(record, replacing: replacing))
                case .abandon(let id): try datasets.dropEverywhere(catalog.abandon(id))
                case .remove(let name): try datasets.dropEverywhere(catalog.remove(name))
                case .store(let id, let rows): try datasets.store(rows, in: id)
                case .adopt(let id, let questions, let lane):
                    try marking.adoptNextRows(of: id, asking: questions, lane: lane)
                case .recheck(let id, let moment, let row):
                    try marking.recheck(id, olderThan: moment, from: row)
                case .erase(let id): try DatasetErasure(stores: stores).progress(of: id)
                case .change(let name, let change): try self.change(name, by: change)
                case .storeKnown(let id, let rows, let uids):
                    try datasets.store(zip(rows, uids).map { $0.known(as: $1) }, in: id)
                case .storeAliases(let id, let rows, let names):
                    try datasets.store(zip(rows, names).map { $0.written(as: $1) }, in: id)
                case .adoptUnder(let terms, let id, let lane):
                    try marking.adoptNextRows(of: id, asking: terms.questions, under: terms, lane: lane)
                case .pass(let id, let terms): try pass(through: id, under: terms)
                case .reach(let command): DatasetStep(reach: try reach.apply(command))
                }
            return .dataset(step)
        } catch let refusal as CheckRefusal {
            // Every step validates before it writes, so a refusal leaves nothing half done. The tests check that
            // for every command (`RefusalCheck`).
            return .refused(refusal)
        }
    }

    private func change(_ name: DatasetName, by change: DatasetChange) throws -> DatasetStep {
        try datasets.change(name, by: change)
        return DatasetStep()
    }

    private func pass(through id: DatasetID, under terms: DatasetTerms) throws -> DatasetStep {
        passes.adopt(terms, of: id)
        return try passes.progress(of: id)
    }

    func answer(_ query: DatasetQuery) throws -> QueryResult {
        switch query {
        case .named(let name):
            guard let record = try datasets.catalog.record(named: name) else { return .refused(.unknownDataset) }
            return .dataset(.records([record], hasMore: false))
        case .all(let after, let limit):
            let (records, hasMore) = try datasets.catalog.records(after: after, limit: limit)
            return .dataset(.records(records, hasMore: hasMore))
        case .progress(let ids): return .dataset(.progress(ids.map { datasets.whole($0)?.progress }))
        case .rows(let id, let from, let count, let asOf):
            guard let part = datasets.whole(id) else { return .refused(.unknownDataset) }
            let (rows, next) = try datasets.tables.rows(of: id, from: from, before: from + max(1, count))
            return .dataset(.rows(try answer(to: rows, of: part, next: next, asOf: asOf)))
        case .chosenRows(let id, let numbers):
            guard let part = datasets.whole(id) else { return .refused(.unknownDataset) }
            let (rows, next) = try datasets.tables.rows(of: id, numbered: numbers)
            return .dataset(.rows(try answer(to: rows, of: part, next: next, asOf: nil)))
        case .rowsWithWaitingContacts(let id, let from):
            guard let part = datasets.whole(id) else { return .refused(.unknownDataset) }
            return .dataset(.rows(try rowsWithWaitingContacts(of: part, from: from)))
        case .contacts(let query):
            return context.version.includes(.contacts)
                ? .dataset(.contacts(try contacts.answer(query))) : .refused(.notConfigured)
        case .follows(let filter, let page):
            if let id = filter.dataset, datasets.whole(id) == nil { return .refused(.unknownDataset) }
            return .dataset(.follows(try FollowReader(filter, page, in: lists, datasets: datasets).page()))
        case .figures(let ids): return .dataset(.figures(try ids.map(figures)))
        case .asked(let service, let asOf, let page):
            return .dataset(.asked(try answers.askedAccounts(service, asOf: asOf, page)))
        case .askedLists(let service, let asOf, let page):
            return .dataset(.askedLists(try CrawlReader(stores: stores).askedLists(of: service, asOf: asOf, page)))
        case .reach(let query):
            return context.version.includes(.reach)
                ? .dataset(.reach(try reach.answer(query))) : .refused(.notConfigured)
        }
    }

    private func figures(of id: DatasetID) throws -> DatasetFigures {
        let part: DatasetPart? = datasets.whole(id)
        var figures = DatasetFigures(accounts: part?.figures ?? AccountFigures(), scheduledAt: part?.scheduledAt)
        figures.accounts.oldestReused = try datasets.figures.oldestReused(in: id)
        return figures
    }

    /// A contact that was handed over waits again if its row shows another id now, so those rows are read too.
    private func rowsWithWaitingContacts(of part: DatasetPart, from first: Int) throws -> AnsweredPage {
        guard part.hasFiledContacts else { return AnsweredPage(rows: [], next: nil) }
        let limit: Int = Limits.rowsPerEntry
        let numbers: [Int] = try datasets.filed.rows(of: part.id, from: first, limit: limit + 1)
        let (rows, next) = try datasets.tables.rows(of: part.id, numbered: Array(numbers.prefix(limit)))
        var page: AnsweredPage = try answer(to: rows, of: part, next: next ?? numbers.dropFirst(limit).first, asOf: nil)
        page.rows.removeAll { $0.facts.filed == nil }
        return page
    }

    private func answer(to rows: [DatasetRow], of part: DatasetPart, next: Int?, asOf: Timestamp?) throws
        -> AnsweredPage
    {
        var (page, addedBytes): (AnsweredPage, Int) = (AnsweredPage(rows: [], next: next), 0)
        page.rows.reserveCapacity(rows.count)
        let rowUsers: [UserRow?] = try users.find(rows.map { $0.user?.screenName })
        let waiting: [Int64: Contact] = try contacts.waitingContacts(of: rowUsers, seenFrom: part)
        for (row, user) in zip(rows, rowUsers) {
            if let asOf, let addedAt = row.addedAt, asOf < addedAt { continue }
            guard addedBytes < Limits.datasetBytesPerStep else {
                return AnsweredPage(rows: page.rows, next: row.number)
            }
            var answered: AnsweredRow = try answer(to: row, at: user, of: part, asOf: asOf)
            try contacts.complete(&answered, in: part)
            if !waiting.isEmpty, let user { answered.facts.waiting = waiting[user.uid] }
            addedBytes += answered.profile.utf8.count + (answered.facts.filed?.note.text.utf8.count ?? 0)
            page.rows.append(answered)
        }
        return page
    }

    private func answer(to row: DatasetRow, at user: UserRow?, of part: DatasetPart, asOf: Timestamp?) throws
        -> AnsweredRow
    {
        var answered = AnsweredRow(number: row.number, cells: row.cells, answer: nil)
        guard var named = row.user else { return answered }
        named.screenName = row.writtenName ?? named.screenName
        answered.answer = AccountAnswer(user: named, flags: [.notChecked])
        let questions: [Question] = asOf.flatMap { part.terms?.questions(asOf: $0) } ?? part.questions
        guard let user,
            var answer = try answers.answer(about: user, to: questions, writtenAs: named.screenName, asOf: asOf)
        else { return answered }
        if answer.flags.contains(.failed), part.terms != nil,
            try !needs.ownCount(of: user, in: part, firstRow: row.number).0.hasAnyFailed
        {
            answer.flags.remove(.failed)
        }
        // The answer about one account is never given for another account of the same name.
        if try needs.isLost(RowUser(user: row.user, writtenName: row.writtenName), at: user)
            || row.binding == .unbound && answer.flags.contains(.failed)
        {
            answered.answer?.flags = [.failed]
        } else if row.binding == .bound {
            answered.answer = answer
            if part.detailsSince != nil, answer.showsProfile {
                answered.profile = try datasets.profiles.profile(of: user.uid) ?? ""
                // A check of an alias updates the verdict but not this profile, so `checkedAt` must not be later than
                // the profile.
                if !answered.profile.isEmpty, let savedAt = try datasets.profiles.savedAt(user.uid) {
                    answered.answer?.checkedAt = answer.checkedAt.map { min($0, savedAt) }
                }
            }
            let aliases: [UserAddress] =
                try answer.user.accountID == nil ? [] : identities.aliases(of: user).map(\.address)
            answered.users = [UserAddress(shard: context.shard, uid: user.uid)] + aliases
            // Only the latest ties are kept, so the past has none.
            if asOf == nil { try reach.complete(&answered, of: user, in: part) }
            if answer.flags.contains(.conditional) {
                answered.facts.isOwnCheck = try answers.isOwnCheck(of: user, asOf: asOf)
            }
        }
        return answered
    }
}
