/// Carries out the commands and queries about datasets.
final class DatasetCalls {
    private let context: ShardContext
    private let users: UsersTable
    private let datasets: Datasets
    private let marking: DatasetMarking
    private let answers: AnswerReader
    private let lists: ListSource

    init(
        context: ShardContext, users: UsersTable, datasets: Datasets, marking: DatasetMarking, answers: AnswerReader,
        lists: ListSource
    ) {
        self.context = context
        self.users = users
        self.datasets = datasets
        self.marking = marking
        self.answers = answers
        self.lists = lists
    }

    func apply(_ command: DatasetCommand) throws -> Outcome {
        guard context.hasDatasets else { return .refused(.notConfigured) }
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
                case .erase(let id): try datasets.erase(id)
                }
            return .dataset(step)
        } catch let refusal as CheckRefusal {
            // Every step refuses before it writes.
            return .refused(refusal)
        }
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
            return .dataset(.rows(try answeredRows(of: part, from: from, count: count, asOf: asOf)))
        case .follows(let filter, let page):
            if let id = filter.dataset, datasets.whole(id) == nil { return .refused(.unknownDataset) }
            return .dataset(.follows(try FollowReader(filter, page, in: lists, datasets: datasets.tables).page()))
        case .asked(let service, let asOf, let page):
            return .dataset(.asked(try answers.askedAccounts(service, asOf: asOf, page)))
        }
    }

    private func answeredRows(of part: DatasetPart, from first: Int, count: Int, asOf: Timestamp?) throws
        -> AnsweredPage
    {
        let (rows, next) = try datasets.tables.rows(of: part.id, from: first, before: first + max(1, count))
        let answered: [AnsweredRow] = try rows.map { row in
            let answer: AccountAnswer? = try row.user.map {
                try self.answer(toRowOf: $0, writtenAs: row.writtenName, part.questions, asOf: asOf)
            }
            return AnsweredRow(number: row.number, cells: row.cells, answer: answer)
        }
        return AnsweredPage(rows: answered, next: next)
    }

    private func answer(
        toRowOf named: UserReference, writtenAs written: ScreenName?, _ questions: [Question], asOf: Timestamp?
    ) throws -> AccountAnswer {
        guard let user = try users.find(named.screenName),
            let answer = try answers.answer(about: user, to: questions, writtenAs: written, asOf: asOf)
        else { return AccountAnswer(user: named, flags: [.notChecked]) }
        // The answer about one account is never given for another account of the same name.
        if let own = named.accountID, let stored = user.account, !own.isSameAccount(as: stored) {
            return AccountAnswer(user: named, flags: [.failed])
        }
        return answer
    }
}
