import HashRing
import Shard
import ShardMessages
import ShardStore
import Testing
import Values

/// What a node does with datasets, run directly on the shards.
extension Shards {
    @discardableResult
    func step(_ command: DatasetCommand, at shard: ShardID = DatasetID.catalog) throws -> DatasetStep {
        let outcome = try apply(.dataset(command), to: shard)
        if case .refused(let refusal) = outcome { throw refusal }
        guard case .dataset(let step) = outcome else { throw CheckRefusal.notFinished }
        return step
    }

    /// Begins an upload and stores its rows. A row is `name`, `name=id`, or empty for an invalid one; its cells are
    /// that text.
    func store(_ rows: [String], as dataset: String = "people", replacing: Bool = false) throws -> DatasetRecord {
        let datasetName = try #require(DatasetName(dataset))
        let id = try #require(try step(.begin(datasetName, replacing: replacing)).begun)
        for (number, text) in rows.enumerated() {
            let parts = text.split(separator: "=").map(String.init)
            let user = parts.first.map {
                UserReference(screenName: name($0), accountID: parts.dropFirst().first.flatMap { AccountID($0) })
            }
            let row = DatasetRow(number: number, user: user, cells: Array(text.utf8))
            try step(.store(id, [row]), at: user.map { shard(of: $0.screenName) } ?? ids[number % ids.count])
        }
        return DatasetRecord(id: id, name: datasetName)
    }

    @discardableResult
    func addDataset(
        _ rows: [String], as dataset: String = "people", ask questions: [Question] = [.dm], replacing: Bool = false
    ) throws -> DatasetID {
        let record = try store(rows, as: dataset, replacing: replacing)
        for shard in ids { while try step(.adopt(record.id, questions, .normal), at: shard).next != nil {} }
        try step(.publish(record, replacing: replacing))
        return record.id
    }

    /// The same for a dataset with terms.
    @discardableResult
    func addDataset(_ rows: [String], under change: DatasetChange) throws -> DatasetID {
        try addDataset(rows, as: "people", under: change, replacing: nil).id
    }

    func addDataset(_ rows: [String], as dataset: String, under change: DatasetChange, replacing old: DatasetRecord?)
        throws -> DatasetRecord
    {
        var record = try store(rows, as: dataset, replacing: old != nil)
        let terms = old?.terms?.replaced(by: change, of: old?.id, at: now) ?? DatasetTerms(change, at: now)
        (record.terms, record.questions) = (terms, terms.questions)
        for shard in ids { while try step(.adoptUnder(terms, record.id, .normal), at: shard).next != nil {} }
        try step(.publish(record, replacing: old != nil))
        return record
    }

    @discardableResult
    func recheck(_ id: DatasetID, olderThan moment: Timestamp = Timestamp(milliseconds: .max)) throws -> Int {
        var requeued = 0
        for shard in ids {
            var next: Int? = 0
            while let row = next {
                let done = try step(.recheck(id, olderThan: moment, from: row), at: shard)
                (next, requeued) = (done.next, requeued + done.requeued)
            }
        }
        return requeued
    }

    func table(_ id: DatasetID, width: Int = 700, asOf: Timestamp? = nil) throws -> [AnsweredRow] {
        var (rows, next): ([AnsweredRow], Int?) = ([], 0)
        while let first = next {
            let pages = try ids.map { shard in
                let result = try query(.dataset(.rows(id, from: first, count: width, asOf: asOf)), of: shard)
                guard case .dataset(.rows(let page)) = result else { throw CheckRefusal.unknownDataset }
                return page
            }
            let page = AnsweredPage(merging: pages)
            (rows, next) = (rows + page.rows, page.next)
        }
        return try rows.map(joiningAliases)
    }

    /// Gives a row the history of all users of its account, as a node does.
    private func joiningAliases(_ row: AnsweredRow) throws -> AnsweredRow {
        guard row.users.count > 1, var answer = row.answer else { return row }
        let checks = try row.users.map { user in
            let past = PastQuery.checks(uids: [user.uid], since: Timestamp(milliseconds: 0), asOf: nil)
            guard case .past(let result) = try query(.past(past), of: user.shard) else {
                throw CheckRefusal.unknownDataset
            }
            return result.checks[0]
        }
        AccountHistory(checks).setLastChange(of: &answer)
        var joined = row
        joined.answer = answer
        return joined
    }

    func cells(_ id: DatasetID, width: Int = 700) throws -> [String] {
        try table(id, width: width).map { String(decoding: $0.cells, as: UTF8.self) }
    }

    func answer(_ id: DatasetID, row: Int = 0) throws -> AccountAnswer { try #require(try table(id)[row].answer) }

    func progress(of id: DatasetID) throws -> DatasetProgress {
        try ids.reduce(into: DatasetProgress()) { sum, shard in
            guard case .dataset(.progress(let parts)) = try query(.dataset(.progress([id])), of: shard),
                let part = parts[0]
            else { throw CheckRefusal.unknownDataset }
            sum.add(part)
        }
    }

    /// Done, failed and waiting accounts.
    func standings(_ id: DatasetID) throws -> [Int] {
        let progress = try progress(of: id)
        return [\.isDone, \.isFailed, \Standing.isWaiting].map { path in progress.accounts { $0[keyPath: path] } }
    }

    func datasetNames() throws -> [String] {
        let result = try query(.dataset(.all(after: "", limit: 100)), of: DatasetID.catalog)
        guard case .dataset(.records(let records, _)) = result else { return [] }
        return records.map(\.name.text)
    }

    /// The stored rows of all datasets, with the entries that lead to them.
    func datasetRowsLeft() throws -> Int64 {
        try ids.reduce(0) { sum, id in
            let file = try Connection(image: machine(id).snapshot())
            return try ["rows", "members", "accounts"].reduce(sum) {
                try $0 + file.number("SELECT count(*) FROM dataset_\($1)")
            }
        }
    }

    /// The lists that count, as `owner: names`.
    func follows(_ filter: FollowFilter = FollowFilter()) throws -> [String] {
        var lists: [String: [String]] = [:]
        for shard in ids {
            var page = Page(limit: 2)
            while case .dataset(.follows(let part)) = try query(.dataset(.follows(filter, page)), of: shard) {
                for piece in part.items {
                    lists[piece.owner.shown, default: []] += (piece.entries + piece.carried).map(\.shown)
                }
                guard let next = part.next else { break }
                page.after = next
            }
        }
        return lists.map { "\($0): \($1.sorted().joined(separator: " "))" }.sorted()
    }
}

extension Mention {
    var shown: String { (name ?? account.map { ScreenName(id: $0) })?.folded ?? "" }
}
