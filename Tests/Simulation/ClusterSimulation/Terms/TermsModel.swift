import ShardMessages
import Values

/// What an operator has asked for, and so what a shard owes. It judges a shard only by the answers to its queries.
struct TermsModel {
    struct Dataset {
        let record: DatasetRecord
        /// One for each account.
        let rows: [DatasetRow]
        /// Answers up to this time are too old.
        var staleUpTo: Timestamp
    }

    struct Order {
        let name: ScreenName
        /// The leases whose verdicts do not carry it out, because the user had those before.
        var earlierLeases: Set<LeaseID> = []
    }

    static let service: ServiceName = Question.dm.service(on: .bluesky)
    /// To save time, older orders are looked for only at the end.
    private static let recentOrders: Int = 12

    var datasets: [Dataset] = []
    var orders: [Order] = []

    static func verdict(of user: UserRecord) -> VerdictRecord? {
        user.verdicts.last { $0.service == service && $0.validTo == nil }
    }

    /// - Parameter isFinished: whether the volunteers have done all that they could get.
    func faults(in shard: any SimulatedShard, isFinished: Bool) throws -> [String] {
        try datasets.compactMap { try fault(of: $0, in: shard, isFinished: isFinished) }
            + orders.suffix(isFinished ? .max : Self.recentOrders).compactMap {
                try fault(of: $0, in: shard, isFinished: isFinished)
            }
    }

    // MARK: Datasets

    /// I14: a dataset counts no more accounts as done than have an answer that meets its terms.
    private func fault(of dataset: Dataset, in shard: any SimulatedShard, isFinished: Bool) throws -> String? {
        let (id, name) = (dataset.record.id, dataset.record.name)
        guard case .dataset(.progress(let parts)) = try shard.query(.dataset(.progress([id]))),
            case let progress?? = parts.first,
            case .dataset(.rows(let page)) = try shard.query(.dataset(.rows(id, from: 0, count: 500, asOf: nil)))
        else { return "datasets: \(name) is missing in a shard" }

        let done = progress.accounts(where: \.isDone)
        let answered = page.rows.count { meetsTerms($0, of: dataset) }
        if done > answered {
            return "I14: \(name) has \(done) accounts done, and \(answered) answers that meet its terms"
        }
        return isFinished && done < page.rows.count ? "I14: \(name) never gets done" : nil
    }

    private func meetsTerms(_ row: AnsweredRow, of dataset: Dataset) -> Bool {
        guard let answer = row.answer, let checkedAt = answer.checkedAt, checkedAt > dataset.staleUpTo else {
            return false
        }
        // Every account is found by its id.
        let isMissed = answer.verdict == .nonexistent && dataset.rows[row.number].user?.accountID != nil
        return !isMissed && answer.flags.isDisjoint(with: [.unconfirmed, .notChecked])
    }

    // MARK: Orders

    /// I26: an order has a valid verdict that is not older than it, or a task that waits.
    private func fault(of order: Order, in shard: any SimulatedShard, isFinished: Bool) throws -> String? {
        guard case .user(let user) = try shard.query(.user(order.name, asOf: nil)) else { return nil }
        if let lease = Self.verdict(of: user)?.leases.last, !order.earlierLeases.contains(lease) { return nil }

        let state = user.tasks.first { $0.service == Self.service }?.state ?? .unmarked
        let isUnderWay = !isFinished && [.pending, .bucketed, .leased].contains(state)
        return isUnderWay ? nil : "I26: the order for \(order.name) is not carried out, and its task is \(state)"
    }
}
