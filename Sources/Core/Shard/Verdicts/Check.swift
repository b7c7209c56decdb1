import ShardMessages
import Values

/// One check of a user for a service: a task, together with the tasks that were moved into it. Only the observations of
/// one check decide together.
struct Check {
    /// Oldest first, and never empty.
    let tasks: [ObservedTask]
    /// The state of the last task.
    let state: TaskState

    var wasEverReverted: Bool { tasks.contains { $0.observations.contains { !$0.reverts.isEmpty } } }

    func hasRevert(since time: Timestamp) -> Bool {
        tasks.contains { $0.observations.contains { $0.reverts.contains { $0.since >= time } } }
    }

    /// Each verdict that the check has made, oldest first: the agreeing observations, with the deciding one last.
    func decisions(counting counts: (Observation) -> Bool = { _ in true }) -> [[Observation]] {
        var quorum = Quorum()
        var decisions: [[Observation]] = []
        for task in tasks {
            for observation in task.observations where counts(observation) {
                if let agreeing = quorum.add(observation, redundancy: task.redundancy) { decisions.append(agreeing) }
            }
        }
        return decisions
    }
}

/// Reads a user's checks for one service, newest first. A reader of the present stops after one or two.
struct CheckReader {
    private let store: ObservationStore
    /// The last task of the next check.
    private var upcoming: TaskKey?

    init(upTo last: TaskKey?, in store: ObservationStore) {
        self.store = store
        upcoming = last
    }

    var isAtEnd: Bool { upcoming == nil }

    mutating func next() throws -> Check? {
        guard let last = upcoming else { return nil }
        if let (check, before) = store.recentChecks.find(last, asOf: store.versionOfChecks) {
            upcoming = before
            return check
        }

        let status: TaskStatus = try store.tasks.status(of: last)
        var tasks: [ObservedTask] = [try store.observed(status)]
        let isFirst: Bool = status.bucket?.bucket.hasEarlier == false
        upcoming = isFirst ? nil : try store.tasks.task(before: store.tasks.table.task(last))
        while let key = upcoming, case let earlier = try store.tasks.status(of: key), earlier.outcome == .moved {
            tasks.insert(try store.observed(earlier), at: 0)
            upcoming = try store.tasks.task(before: store.tasks.table.task(key))
        }
        let check = Check(tasks: tasks, state: status.state)
        store.recentChecks.keep(check, endingWith: last, after: upcoming)
        return check
    }
}

/// The checks that the present log entry or query has read.
///
/// A step of a dataset goes over its accounts several times: to ask, to review their tasks, and to count them in each
/// dataset. Their buckets are too many to stay unpacked.
final class RecentChecks {
    /// A check, and the last task of the one before it.
    typealias Entry = (check: Check, before: TaskKey?)

    /// Two checks of two questions for each account of a step.
    private static let capacity: Int = 4 * Limits.rowsPerEntry

    private var entries: [TaskKey: Entry] = [:]
    private var version: Int = 0

    /// The check that ends with this task, unless a table was written since it was read.
    ///
    /// - Parameter version: the present ``ObservationStore/versionOfChecks``.
    func find(_ last: TaskKey, asOf version: Int) -> Entry? {
        if version != self.version { forget() }
        self.version = version
        return entries[last]
    }

    /// A task without a bucket is not kept, because it gets one without a change of the version.
    func keep(_ check: Check, endingWith last: TaskKey, after before: TaskKey?) {
        guard entries.count < Self.capacity, check.tasks.allSatisfy({ $0.bucket != nil }) else { return }
        entries[last] = (check, before)
    }

    func forget() { if !entries.isEmpty { entries = [:] } }
}
