import HashRing
import ShardMessages
import Values

/// One client's result for one user, with its lease.
struct Observation {
    var client: ClientID
    var lease: LeaseID
    var home: ShardID
    var at: Timestamp
    var row: ObservationRow
    /// Orders the leases of a shard. Not set before the observation is stored.
    var leaseNumber: Int64 = 0
    var reverts: [RevertPeriod] = []
    /// Whether its client asks by id. Only such a client is known to see that an account has opted out.
    var isByID: Bool = false

    /// Whether `other` found that the account has opted out, which this observation's client is too old to detect.
    func yields(to other: Observation) -> Bool { !isByID && other.isByID && other.row.details.isOptedOut }

    /// Whether the two contradict each other.
    func differs(from other: Observation) -> Bool {
        !row.agrees(with: other.row) && !yields(to: other) && !other.yields(to: self)
    }

    var isReverted: Bool { reverts.contains { $0.until == nil } }

    func isReverted(at moment: Timestamp) -> Bool {
        reverts.contains { period in period.since <= moment && (period.until.map { moment < $0 } ?? true) }
    }
}

extension [Observation] {
    /// The votes that say something about each other. A short list cannot contradict a whole one.
    var withoutShortLists: [Observation] { contains(where: \.row.isWholeList) ? filter { !$0.row.isShortList } : self }
}

/// The rule that says which observations of a task make its verdict.
///
/// It depends only on the stored observations. So a report and the history, which is derived later, always agree.
struct Quorum {
    /// Each client's latest observation, oldest first.
    private(set) var votes: [Observation] = []

    /// Starts from observations that made no verdict.
    init(_ earlier: [Observation] = []) {
        for observation in earlier { replaceVote(by: observation) }
    }

    /// Counts the task's next observation. Conditional results never decide.
    ///
    /// - Returns: the agreeing observations, with this one last, if they make a verdict.
    mutating func add(_ observation: Observation, redundancy: Int) -> [Observation]? {
        replaceVote(by: observation)
        let row = observation.row
        guard !row.isConditional, !row.ignored.contains(observation.client) else { return nil }
        let agreeing =
            votes.count == 1
            ? votes
            : votes.filter {
                !$0.row.isConditional && ($0.row.agrees(with: row) || $0.yields(to: observation))
                    && !row.ignored.contains($0.client)
            }
        return row.isFinal || agreeing.count >= max(redundancy, row.needsSecond ? 2 : 1) ? agreeing : nil
    }

    private mutating func replaceVote(by observation: Observation) {
        votes.removeAll { $0.client == observation.client }
        votes.append(observation)
    }
}

/// Reads the observations of a bucket's waiting tasks, including those made before a task was moved.
///
/// It does not see later changes, so it serves a single report or grant.
struct VoteReader {
    private let store: ObservationStore
    private let said: [Int: [Observation]]
    /// Empty if no task has an earlier one.
    private let tasks: [Task]
    /// Its own, and those that its tasks have come from. A lease of samples has a few tasks from each of many.
    private var buckets: [Bucket]

    init(_ bucket: Bucket, in store: ObservationStore) throws {
        self.store = store
        said = try store.readObservations(of: bucket.first) { bucket[$0].isWaiting || bucket[$0] == .moved }
        tasks = bucket.hasEarlier ? try store.tasks.table.tasks(from: bucket.first, count: bucket.count) : []
        buckets = [bucket]
    }

    /// Each client's latest observation of a position that is not reverted, and the user's last task that ended.
    mutating func votes(at position: Int) throws -> (votes: [Observation], ended: TaskKey?) {
        var said = said[position] ?? []
        var next = try store.tasks.task(before: tasks.isEmpty ? nil : tasks[position])
        while let key = next, let moved = try moved(key) {
            said.insert(contentsOf: moved.said, at: 0)
            next = try store.tasks.task(before: moved.task)
        }
        return (Quorum(said.filter { !$0.isReverted }).votes, next)
    }

    /// The wait of a user that came here from a held bucket. Call it after ``votes(at:)``, which reads that bucket.
    func earlierWait(at position: Int) throws -> HeldWait? {
        guard !tasks.isEmpty, let key = try store.tasks.task(before: tasks[position]),
            store.tasks.queues[key.queue].role == .held
        else { return nil }
        return buckets.last { $0.position(of: key) != nil }.map { HeldWait($0) }
    }

    /// The observations of a task that was moved, and the task itself if it may have a predecessor; `nil` if it was not
    /// moved.
    private mutating func moved(_ key: TaskKey) throws -> (said: [Observation], task: Task?)? {
        if let bucket = buckets.last(where: { $0.position(of: key) != nil }) {
            guard let position = bucket.position(of: key), bucket[position] == .moved else { return nil }
            let isNeverLeased: Bool = store.tasks.queues[key.queue].role == .held
            return try (
                isNeverLeased ? [] : store.allObservations(of: bucket.first, at: position),
                bucket.hasEarlier ? store.tasks.table.task(key) : nil
            )
        }
        let status = try store.tasks.status(of: key)
        guard status.outcome == .moved else { return nil }
        guard let bucket = status.bucket?.bucket else { return ([], try store.tasks.table.task(key)) }
        buckets.append(bucket)
        return try moved(key)
    }
}
