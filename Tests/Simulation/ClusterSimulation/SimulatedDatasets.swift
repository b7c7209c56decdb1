import Coordinator
import HashRing
import ShardMessages
import ShardStore
import Values

/// The workload for datasets: its operators, and the checks that look into the shards.
final class SimulatedDatasets {
    private let model = DatasetModel()
    private let caller: Caller
    private unowned let cluster: SimulatedCluster
    private let operators: [DatasetOperator]

    init(caller: Caller, cluster: SimulatedCluster) {
        self.caller = caller
        self.cluster = cluster
        operators = [.owner, .owner, .reader, .eraser].map { [model] in
            DatasetOperator($0, model: model, caller: caller, cluster: cluster)
        }
    }

    var everDeleted: Set<ScreenName> { model.everDeleted }

    private var published: [DatasetRecord] { model.entries.compactMap { $0.current?.record } }

    func start() { for actor in operators { cluster.add(actor) } }

    /// Lets the operators finish what they have begun.
    func finish(within limit: Duration) throws {
        for actor in operators { actor.isStopped = true }
        try wait(for: operators, within: limit)
    }

    /// For a cluster at rest: exports every name once more, compares the counts, and waits until all that was dropped
    /// is erased.
    func audit(within limit: Duration) throws {
        for entry in model.entries {
            let reader = DatasetOperator(.reader, model: model, caller: caller, cluster: cluster)
            reader.isStopped = true
            reader.export(entry)
            cluster.add(reader)
            try wait(for: [reader], within: limit)
        }
        try auditCounts()
        let end = cluster.time + .seconds(ShardMessages.Limits.uploadSeconds) + limit
        while cluster.findings.isEmpty, let remains = try remains() {
            guard cluster.time < end else { return report(remains) }
            try cluster.run(for: .seconds(20))
        }
    }

    private func wait(for actors: [DatasetOperator], within limit: Duration) throws {
        let isOver = try cluster.run(within: limit) { !cluster.findings.isEmpty || actors.allSatisfy(\.isIdle) }
        if !isOver { report("an operator's work does not end") }
    }

    private func report(_ finding: String) { cluster.findings.report("datasets: \(finding)") }

    // MARK: Counts

    private struct Counts: Equatable {
        var rows = 0
        var invalid = 0
        var done = 0
        var failed = 0
        var waiting = 0
        var byVerdict: [Verdict: Int] = [:]
    }

    /// The counts that each shard keeps must equal those of its rows and their users, at every moment.
    func auditCounts() throws {
        for record in published {
            for shard in cluster.allShards {
                guard let machine = cluster.machine(shard), let kept = try keptCounts(of: record, in: machine) else {
                    continue
                }
                let actual = try count(record, in: machine, kept: kept)
                if kept != actual { report("shard \(shard) counts \(kept) for \(record.name), and has \(actual)") }
            }
        }
    }

    /// `nil` if the replica is behind, or has dropped the dataset.
    private func keptCounts(of record: DatasetRecord, in machine: any SimulatedShard) throws -> Counts? {
        guard case .dataset(.progress(let parts)) = try machine.query(.dataset(.progress([record.id]))),
            case let kept?? = parts.first
        else { return nil }
        return Counts(
            rows: kept.rows, invalid: kept.invalid, done: kept.accounts(where: \.isDone),
            failed: kept.accounts(where: \.isFailed), waiting: kept.accounts(where: \.isWaiting),
            byVerdict: Dictionary(uniqueKeysWithValues: kept.byVerdict.map { ($0.verdict, $0.count) }))
    }

    /// An account with an answer and a waiting task is done if the task is another dataset's, so there `kept` decides.
    private func count(_ record: DatasetRecord, in machine: any SimulatedShard, kept: Counts) throws -> Counts {
        var mayBeDone = 0
        var (rows, next): ([AnsweredRow], Int?) = ([], 0)
        while let first = next,
            case .dataset(.rows(let page)) = try machine.query(
                .dataset(.rows(record.id, from: first, count: 500, asOf: nil)))
        {
            (rows, next) = (rows + page.rows, page.next)
        }
        var counts = Counts(rows: rows.count, invalid: rows.count { $0.answer == nil })
        let services = record.questions.map { $0.service(on: .x) }
        var seen: Set<ScreenName> = []
        for answer in rows.compactMap(\.answer) where seen.insert(answer.user.screenName).inserted {
            guard case .user(let user) = try machine.query(.user(answer.user.screenName, asOf: nil)) else {
                report("\(record.name) has a row of \(answer.user.screenName), who does not exist")
                continue
            }
            let states = services.map { service in user.tasks.first { $0.service == service }?.state }
            // A later task may be withdrawn or fail, while the dataset has the answer that it needs.
            let isAnswered = record.terms != nil && answer.flags.isDisjoint(with: [.failed, .notChecked])
            if states.contains(where: { [.pending, .bucketed, .leased].contains($0) }) {
                counts.waiting += 1
                if isAnswered { mayBeDone += 1 }
            } else if isAnswered || states.allSatisfy({ $0 == .done }) {
                counts.done += 1
            } else if states.contains(.failed) {
                counts.failed += 1
            } else {
                report("\(record.name) needs an answer about \(answer.user.screenName), and no task waits")
            }
            let verdict = user.verdicts.last { $0.validTo == nil }?.verdict
            if let verdict { counts.byVerdict[verdict, default: 0] += 1 }
            if answer.verdict != verdict { report("the row of \(answer.user.screenName) lacks its user's verdict") }
        }
        let done = min(mayBeDone, max(0, kept.done - counts.done))
        (counts.done, counts.waiting) = (counts.done + done, counts.waiting - done)
        return counts
    }

    // MARK: Erasure

    /// Something that a shard's file still holds of a dataset that is not published.
    private func remains() throws -> String? {
        let ids = published.map { "\($0.id.rawValue)" }.joined(separator: ",")
        let columns = [("catalog", "id"), ("rows", "key >> 32"), ("members", "key >> 32"), ("accounts", "dataset")]
        for shard in cluster.allShards {
            guard let machine = cluster.machine(shard) else { return "shard \(shard) does not run" }
            let file = try Connection(image: machine.contents())
            for (table, id) in columns {
                let left = try file.number("SELECT count(*) FROM dataset_\(table) WHERE \(id) NOT IN (\(ids))")
                if left > 0 { return "shard \(shard) keeps \(left) entries of dropped datasets in dataset_\(table)" }
            }
        }
        return nil
    }
}
