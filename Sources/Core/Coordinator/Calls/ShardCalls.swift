import HashRing
import ShardMessages
import Values

// Calls that send a single command or query. Most endpoints need only these.
//
// Outcomes and query results come encoded from other nodes, so they are enums. Each is unwrapped once, here, beside the
// command or query that causes it.

/// Names a shard by something that it stores.
package enum Owner: Hashable, Sendable {
    /// The client's home shard.
    case client(ClientID)
    case user(ScreenName)
    case revert(RevertID)
    case shard(ShardID)

    /// An id from a caller may name a shard that the cluster does not have.
    func shard(by placement: (PlacementKey) -> ShardID) -> ShardID {
        switch self {
        case .client(let client): placement(.client(client))
        case .user(let name): placement(.user(name))
        case .revert(let revert): revert.home
        case .shard(let shard): shard
        }
    }
}

/// Sends one command to one shard.
package struct CommandCall<Answer: Sendable>: OperatorCall {
    enum Step { case drained, applied }

    package let command: Command
    private let owner: Owner
    private let answer: @Sendable (Outcome) -> Answer?

    fileprivate init(_ command: Command, to owner: Owner, answer: @escaping @Sendable (Outcome) -> Answer?) {
        (self.command, self.owner, self.answer) = (command, owner, answer)
    }

    /// Any command whose caller needs only to know that it is applied.
    package init(_ command: Command, to owner: Owner) where Answer == Void { self.init(command, to: owner) { _ in () } }

    var needs: Needs { command.needs }
    func refusal(in cluster: some ClusterFacts) -> Refusal? { cluster.unknownShardRefusal(of: owner) }
    var delivery: DeliveryOutcome { .unknown }

    func begin(in node: inout NodeContext) {
        guard command.needs.pendingEvents else { return send(in: &node) }
        node.drain(toward: owner.shard(by: node.identity.placement), then(.drained))
    }

    func resume(at step: Step, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        switch step {
        case .drained: send(in: &node)
        case .applied:
            guard let answer = answer(try reply.outcome()) else { throw .unexpectedReply }
            finish(answer, in: &node)
        }
    }

    private func send(in node: inout NodeContext) {
        node.admit(command, to: owner.shard(by: node.identity.placement), then(.applied))
    }
}

extension CommandCall {
    package static func revert(_ work: ClientWork) -> Self where Answer == RevertRecord {
        Self(.revert(work), to: .client(work.client)) { if case .revert(let record) = $0 { record } else { nil } }
    }

    package static func undoRevert(_ id: RevertID) -> Self where Answer == RevertRecord {
        Self(.undoRevert(id), to: .revert(id)) { if case .revert(let record) = $0 { record } else { nil } }
    }

    package static func dataset(_ command: DatasetCommand, at shard: ShardID = DatasetID.catalog) -> Self
    where Answer == DatasetStep {
        Self(.dataset(command), to: .shard(shard)) { if case .dataset(let step) = $0 { step } else { nil } }
    }
}

/// Sends one command to every shard, and answers when all have applied it.
package struct BroadcastCall: OperatorCall {
    package typealias Answer = Void

    private let command: Command
    private var applied: Int = 0

    package init(_ command: Command) { self.command = command }

    var needs: Needs { command.needs }
    var delivery: DeliveryOutcome { .unknown }

    func begin(in node: inout NodeContext) {
        for shard in node.shards { node.propose(command, to: shard, thenResume) }
    }

    mutating func resume(at _: Void, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        _ = try reply.ifLost(.unknown).outcome()
        applied += 1
        if applied == node.shards.count { finish(in: &node) }
    }
}

/// Sends one query to one shard or to all, and answers when all have answered.
package struct QueryCall<Answer: Sendable>: OperatorCall {
    enum Step { case drained, answered(ShardID) }

    package let query: Query
    /// `nil` asks all shards.
    private let owner: Owner?
    /// Makes the answer from the results, in the order of the shards, and the time; `nil` if they are unexpected.
    private let answer: @Sendable ([QueryResult], Timestamp) -> Answer?
    private var shards: [ShardID] = []
    private var results: [ShardID: QueryResult] = [:]

    fileprivate init(_ query: Query, of owner: Owner, answer: @escaping @Sendable (QueryResult) -> Answer?) {
        (self.query, self.owner) = (query, owner)
        self.answer = { results, _ in answer(results[0]) }
    }

    fileprivate init<Part>(
        ofAll query: Query, part: @escaping @Sendable (QueryResult) -> Part?,
        sum: @escaping @Sendable ([Part], Timestamp) -> Answer?
    ) {
        (self.query, owner) = (query, nil)
        answer = { results, now in
            let parts: [Part] = results.compactMap(part)
            return parts.count == results.count ? sum(parts, now) : nil
        }
    }

    var needs: Needs { query.needs }
    func refusal(in cluster: some ClusterFacts) -> Refusal? { owner.flatMap(cluster.unknownShardRefusal) }
    var delivery: DeliveryOutcome { .notApplied }

    mutating func begin(in node: inout NodeContext) {
        shards = owner.map { [$0.shard(by: node.identity.placement)] } ?? node.shards
        guard query.needs.pendingEvents, shards.count == 1 else { return ask(in: &node) }
        node.drain(toward: shards[0], then(.drained))
    }

    mutating func resume(at step: Step, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        switch step {
        case .drained: ask(in: &node)
        case .answered(let shard):
            results[shard] = try reply.answer()
            guard results.count == shards.count else { return }
            guard let answer = answer(shards.compactMap { results[$0] }, node.now.wall) else { throw .unexpectedReply }
            finish(answer, in: &node)
        }
    }

    private func ask(in node: inout NodeContext) {
        for shard in shards { node.ask(query, of: shard, then(.answered(shard))) }
    }
}

extension QueryCall {
    static func client(_ client: ClientID) -> Self where Answer == ClientRecord {
        Self(.client(client), of: .client(client)) { if case .client(let record) = $0 { record } else { nil } }
    }

    /// Every shard knows them all. The home of `client` is the first to learn of that one's changes.
    package static func nodeVolunteers(asKnownTo client: ClientID) -> Self where Answer == [NodeVolunteer] {
        Self(.statistics, of: .client(client)) {
            if case .statistics(let part) = $0 { part.confirmations.nodes } else { nil }
        }
    }

    /// A user without its relations. ``UserCall`` adds those.
    package static func user(_ name: ScreenName) -> Self where Answer == UserRecord {
        Self(.user(name, asOf: nil), of: .user(name)) { if case .user(let record) = $0 { record } else { nil } }
    }

    package static func isSeed(_ key: ScreenName, of service: ServiceName) -> Self where Answer == Bool {
        Self(.account(.seed(key, service)), of: .user(key)) {
            if case .account(let matches) = $0 { !matches.keys.isEmpty } else { nil }
        }
    }

    package static func revert(_ id: RevertID) -> Self where Answer == RevertRecord {
        Self(.audit(.revert(id)), of: .revert(id)) { if case .audit(.revert(let record)) = $0 { record } else { nil } }
    }

    package static func origin(of name: ScreenName, in service: ServiceName, asOf: Timestamp?) -> Self
    where Answer == VerdictOrigin {
        Self(.audit(.origin(name, service, asOf: asOf)), of: .user(name)) {
            if case .audit(.origin(let origin)) = $0 { origin } else { nil }
        }
    }

    package static func statistics() -> Self where Answer == ClusterStatistics {
        Self(ofAll: .statistics) {
            if case .statistics(let part) = $0 { part } else { nil }
        } sum: { (parts: [ShardStatistics], now) in
            var totals: ShardStatistics = parts.reduce(into: ShardStatistics()) { $0.add($1) }
            // An idle shard's time stands still, so it may report restrictions that have ended.
            totals.restrictions.removeAll { $0.until <= now }
            return ClusterStatistics(totals: totals, at: now, shards: parts.map(\.tasks))
        }
    }

    /// The answers are in the order of the shards.
    package static func lateLeases(at now: Timestamp, oldest: Int) -> Self where Answer == [LateLeases] {
        Self(ofAll: .lateLeases(at: now, oldest: oldest)) {
            if case .lateLeases(let part) = $0 { part } else { nil }
        } sum: { (parts: [LateLeases], _) in
            parts
        }
    }

    /// The number of networks whose clients get no more users, because they have not reported `budget` of them.
    package static func networksAtLimit(of budget: Int) -> Self where Answer == Int {
        Self(ofAll: .openWork) {
            if case .openWork(let work) = $0 { work.sources } else { nil }
        } sum: { (parts: [[SourceRecord]], now) in
            parts.joined().count { $0.use.room(in: budget, at: now) <= 0 }
        }
    }

    /// The last applied entry of each shard.
    package static func appliedIndexes() -> Self where Answer == [UInt64] {
        Self(ofAll: .appliedIndex) {
            if case .appliedIndex(let index) = $0 { index } else { nil }
        } sum: { (indexes: [UInt64], _) in
            indexes
        }
    }

    /// One reading of the counts. ``CountsCall`` also waits for discovery.
    package static func counts(of service: ServiceName) -> Self where Answer == ShardCounts {
        Self(ofAll: .counts(service)) {
            if case .counts(let part) = $0 { part } else { nil }
        } sum: { (parts: [ShardCounts], _) in
            parts.reduce(into: ShardCounts()) { $0.add($1) }
        }
    }

    /// Answered with `nil` if a shard does not know the job.
    package static func job(_ id: JobID) -> Self where Answer == JobProgress? {
        Self(ofAll: .job(id)) { result -> JobProgress?? in
            if case .job(let part) = result { .some(part) } else { .none }
        } sum: { (parts: [JobProgress?], _) in
            let known: [JobProgress] = parts.compactMap(\.self)
            return .some(known.count == parts.count ? known.reduce(into: JobProgress()) { $0.add($1) } : nil)
        }
    }

    /// Answered with `nil` if there is no such dataset.
    package static func dataset(named name: DatasetName) -> Self where Answer == DatasetRecord? {
        Self(.dataset(.named(name)), of: .shard(DatasetID.catalog)) {
            if case .dataset(.records(let records, _)) = $0 { .some(records.first) } else { .none }
        }
    }

    /// The datasets whose names follow `name`.
    package static func datasets(after name: String, limit: Int) -> Self
    where Answer == (records: [DatasetRecord], hasMore: Bool) {
        Self(.dataset(.all(after: name, limit: limit)), of: .shard(DatasetID.catalog)) {
            if case .dataset(.records(let records, let hasMore)) = $0 { (records, hasMore) } else { nil }
        }
    }

    /// The sum of all shards' counts for each dataset; `nil` for one that was dropped.
    package static func progress(of datasets: [DatasetID]) -> Self where Answer == [DatasetProgress?] {
        Self(ofAll: .dataset(.progress(datasets))) {
            if case .dataset(.progress(let parts)) = $0, parts.count == datasets.count { parts } else { nil }
        } sum: { (shards: [[DatasetProgress?]], _) in
            shards.reduce(into: datasets.map { _ in DatasetProgress() as DatasetProgress? }) { sums, parts in
                for (index, part) in parts.enumerated() {
                    if let part { sums[index]?.add(part) } else { sums[index] = nil }
                }
            }
        }
    }

    /// Up to `count` rows of a dataset, merged from all shards.
    package static func rows(of dataset: DatasetID, from row: Int, count: Int, asOf: Timestamp?) -> Self
    where Answer == AnsweredPage {
        mergedRows(.rows(dataset, from: row, count: count, asOf: asOf))
    }

    /// The rows with these numbers, which are in ascending order, merged from all shards.
    package static func rows(of dataset: DatasetID, numbered numbers: [Int]) -> Self where Answer == AnsweredPage {
        mergedRows(.chosenRows(dataset, numbers))
    }

    /// The next rows whose contacts the catalog does not have, merged from all shards.
    package static func rowsWithWaitingContacts(of dataset: DatasetID, from row: Int) -> Self
    where Answer == AnsweredPage {
        mergedRows(.rowsWithWaitingContacts(dataset, from: row))
    }

    private static func mergedRows(_ query: DatasetQuery) -> Self where Answer == AnsweredPage {
        Self(ofAll: .dataset(query)) {
            if case .dataset(.rows(let page)) = $0 { page } else { nil }
        } sum: { (pages: [AnsweredPage], _) in
            AnsweredPage(merging: pages)
        }
    }

    /// The sum of all shards' figures for each dataset.
    package static func figures(of datasets: [DatasetID]) -> Self where Answer == [DatasetFigures] {
        Self(ofAll: .dataset(.figures(datasets))) {
            if case .dataset(.figures(let parts)) = $0, parts.count == datasets.count { parts } else { nil }
        } sum: { (shards: [[DatasetFigures]], _) in
            shards.reduce(into: datasets.map { _ in DatasetFigures() }) { sums, parts in
                for (index, part) in parts.enumerated() { sums[index].add(part) }
            }
        }
    }

    package static func reach(_ query: ReachQuery, of shard: ShardID) -> Self where Answer == ReachAnswer {
        Self(.dataset(.reach(query)), of: .shard(shard)) {
            if case .dataset(.reach(let answer)) = $0 { answer } else { nil }
        }
    }

    /// The answers are in the order of the shards.
    package static func reachOfAll(_ query: ReachQuery) -> Self where Answer == [ReachAnswer] {
        Self(ofAll: .dataset(.reach(query))) {
            if case .dataset(.reach(let answer)) = $0 { answer } else { nil }
        } sum: { (answers: [ReachAnswer], _) in
            answers
        }
    }

    package static func contacts(of accounts: [AccountID], in name: DatasetName?, _ options: ContactQuery.Options)
        -> Self where Answer == [Contact]
    {
        Self(.dataset(.contacts(.contacts(accounts, in: name, options))), of: .shard(DatasetID.catalog)) {
            if case .dataset(.contacts(.contacts(let contacts))) = $0 { contacts } else { nil }
        }
    }

    package static func marks(before number: Int, limit: Int) -> Self where Answer == [ContactMark] {
        Self(.dataset(.contacts(.marks(before: number, limit: limit))), of: .shard(DatasetID.catalog)) {
            if case .dataset(.contacts(.marks(let marks))) = $0 { marks } else { nil }
        }
    }

    package static func contactChanges(after version: Int) -> Self where Answer == ContactChanges {
        Self(.dataset(.contacts(.changes(after: version))), of: .shard(DatasetID.catalog)) {
            if case .dataset(.contacts(.changes(let changes))) = $0 { changes } else { nil }
        }
    }

    /// The sum of all shards' tallies for each dataset.
    package static func tallies(of datasets: [DatasetID]) -> Self where Answer == [DatasetTally] {
        Self(ofAll: .dataset(.contacts(.tallies(datasets)))) {
            if case .dataset(.contacts(.tallies(let parts))) = $0, parts.count == datasets.count { parts } else { nil }
        } sum: { (shards: [[DatasetTally]], _) in
            shards.reduce(into: datasets.map { _ in DatasetTally() }) { sums, parts in
                for (index, part) in parts.enumerated() { sums[index].add(part) }
            }
        }
    }

    /// The counts of each dataset, for these accounts alone.
    package static func standings(of candidates: [ContactQuery.Candidate], in datasets: [DatasetID]) -> Self
    where Answer == [DatasetProgress] {
        Self(ofAll: .dataset(.contacts(.standings(of: candidates, in: datasets)))) {
            if case .dataset(.contacts(.standings(let parts))) = $0, parts.count == datasets.count {
                parts
            } else {
                nil
            }
        } sum: { (shards: [[DatasetProgress]], _) in
            shards.reduce(into: datasets.map { _ in DatasetProgress() }) { sums, parts in
                for (index, part) in parts.enumerated() { sums[index].add(part) }
            }
        }
    }

    package static func personalData(_ query: PersonalDataQuery, of owner: Owner) -> Self
    where Answer == PersonalDataResult {
        Self(.personalData(query), of: owner) { if case .personalData(let result) = $0 { result } else { nil } }
    }

    /// The results are in the order of the shards.
    package static func personalDataOfAll(_ query: PersonalDataQuery) -> Self where Answer == [PersonalDataResult] {
        Self(ofAll: .personalData(query)) {
            if case .personalData(let result) = $0 { result } else { nil }
        } sum: { (results: [PersonalDataResult], _) in
            results
        }
    }

    package static func past(_ query: PastQuery, of shard: ShardID) -> Self where Answer == PastResult {
        Self(.past(query), of: .shard(shard)) { if case .past(let result) = $0 { result } else { nil } }
    }
}
