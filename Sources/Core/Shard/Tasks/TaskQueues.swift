import Coding
import ShardMessages
import ShardStore
import Values

/// The tasks of one service and lane, in order of arrival: `formed..<next` wait for a bucket.
struct TaskQueue: PackedRecord {
    /// The raw values are stored. Only a main queue has tasks without a bucket.
    enum Role: Int {
        /// Marked users.
        case main = 0
        /// Users that wait for a confirmation; see ``HeldUsers``.
        case held = 1
        /// The buckets of ``BucketMixer``.
        case mixed = 2
    }

    var id = 0
    var service = ServiceName.dmcheck
    var lane = Lane.normal
    var role = Role.main
    /// The number of the next task.
    var next = 0
    /// Bucket formation has processed all tasks below this number.
    var formed = 0
    /// Of `formed..<next`, those neither moved nor deleted.
    var waiting = 0
    /// When the last task arrived.
    var lastArrival = Timestamp(milliseconds: 0)

    var marking: Marking { Marking(service: service, lane: lane) }

    static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        // The other fields are in the table `queues`.
        try Self(
            next: coder.next(\.next), formed: coder.next(\.formed), waiting: coder.next(\.waiting),
            lastArrival: coder.next(\.lastArrival))
    }
}

/// One service's tasks by state and users by verdict. Updated in the same apply as the tasks.
struct ServiceCounts: Equatable, PackedRecord {
    /// Live users that this service has marked, and not withdrawn.
    var marked = 0
    var pending = 0
    var bucketed = 0
    var leased = 0
    var done = 0
    var failed = 0
    /// Users by their current verdict, at the verdict's raw value.
    var byVerdict = Verdict.zeroCounts
    /// The waiting lists that only datasets need. Their users have the mark ``UserMarks/onlyForDatasets(_:)``. It is stored
    /// in a row of its own.
    var onlyForDatasets: Int = 0

    /// For `unmarked`, which is the state of a withdrawn task, only changes have a meaning.
    subscript(state: TaskState) -> Int {
        get {
            switch state {
            case .unmarked: -marked
            case .pending: pending
            case .bucketed: bucketed
            case .leased: leased
            case .done: done
            case .failed: failed
            }
        }
        set {
            switch state {
            case .unmarked: marked = -newValue
            case .pending: pending = newValue
            case .bucketed: bucketed = newValue
            case .leased: leased = newValue
            case .done: done = newValue
            case .failed: failed = newValue
            }
        }
    }

    static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            marked: coder.next(\.marked), pending: coder.next(\.pending), bucketed: coder.next(\.bucketed),
            leased: coder.next(\.leased), done: coder.next(\.done), failed: coder.next(\.failed),
            byVerdict: coder.rows { $0.byVerdict.trimmed(to: 8, 9) }.padded(to: Verdict.zeroCounts.count))
    }
}

/// All queues of a shard with their counters, in memory; written back before a commit.
final class TaskQueues {
    /// By id, from 1: queue `id` is at `id - 1`.
    private(set) var all: [TaskQueue] = []
    private var ids: [TaskQueue.Role: [Marking: Int]] = [:]
    private(set) var counts: [ServiceName: ServiceCounts] = [:]
    /// The services that have a queue, in the order of their first queues.
    private(set) var services: [ServiceName] = []
    private var changedQueues: Set<Int> = []
    private var changedServices: Set<ServiceName> = []
    private var changedForDatasets: Set<ServiceName> = []

    /// The position of a service in ``services``. The service must have a queue.
    func number(of service: ServiceName) -> Int { services.firstIndex(of: service) ?? 0 }

    private let context: ShardContext

    init(_ context: ShardContext) throws {
        self.context = context
        try context.sql.forEach("SELECT id, service, lane FROM queues ORDER BY id") { row in
            let (id, kind): (Int, Int) = try (row[0], row[2])
            try row.require(id == all.count + 1, at: 0)
            guard let role = TaskQueue.Role(rawValue: kind >> 1) else { throw CodingError.malformed("role") }
            guard var queue: TaskQueue = try context.load("queue/\(id)") else {
                throw context.sql.damage("the row of queue \(id) is missing in `state`")
            }
            (queue.id, queue.service, queue.lane, queue.role) = try (
                id, row[1], kind & 1 == 1 ? .urgent : .normal, role
            )
            all.append(queue)
            ids[queue.role, default: [:]][queue.marking] = queue.id
        }
        for queue in all where !services.contains(queue.service) { services.append(queue.service) }
        for service in services {
            counts[service] = try context.load("counts/\(service)")
            counts[service]?.onlyForDatasets = try context.load("onlyForDatasets/\(service)") ?? 0
        }
    }

    subscript(id: Int) -> TaskQueue {
        get { all[id - 1] }
        set {
            all[id - 1] = newValue
            changedQueues.insert(id)
        }
    }

    /// Reads a task key, and checks that its queue exists.
    func key(in row: StoredRow, at index: Int32) throws -> TaskKey {
        let key: TaskKey = try row[index]
        try row.require(key.queue <= all.count, at: index)
        return key
    }

    /// The same for a column that may be `NULL`.
    func optionalKey(in row: StoredRow, at index: Int32) throws -> TaskKey? {
        row.column(index).isNull ? nil : try key(in: row, at: index)
    }

    /// The queue of a service and lane, if anything was ever marked for it.
    func find(_ marking: Marking, role: TaskQueue.Role = .main) -> Int? { ids[role]?[marking] }

    /// The queue under which the ready buckets of queue `id` are indexed. A mixed bucket that comes back competes with
    /// the buckets of its main queue.
    func index(of id: Int) -> Int { self[id].role == .mixed ? find(self[id].marking) ?? id : id }

    /// The queue of a service and lane. Creates it on first use.
    func queue(_ marking: Marking, role: TaskQueue.Role = .main) throws -> Int {
        if let id = find(marking, role: role) { return id }
        let id = all.count + 1
        try context.sql.run(
            "INSERT INTO queues VALUES(?, ?, ?)", id, marking.service, role.rawValue << 1 | Int(marking.lane.rawValue))
        all.append(TaskQueue(id: id, service: marking.service, lane: marking.lane, role: role))
        ids[role, default: [:]][marking] = id
        if !services.contains(marking.service) { services.append(marking.service) }
        changedQueues.insert(id)
        return id
    }

    /// Counts tasks that change their state. Those of users that come or go are `unmarked` before or after.
    func move(_ tasks: Int, from old: TaskState, to new: TaskState, in service: ServiceName) {
        count(service) {
            $0[old] -= tasks
            $0[new] += tasks
        }
    }

    func replaceVerdict(_ old: Verdict?, by new: Verdict?, in service: ServiceName) {
        count(service) {
            if let old { $0.byVerdict[Int(old.rawValue)] -= 1 }
            if let new { $0.byVerdict[Int(new.rawValue)] += 1 }
        }
    }

    func countOnlyForDatasets(_ tasks: Int, in service: ServiceName) {
        count(service) { $0.onlyForDatasets += tasks }
        changedForDatasets.insert(service)
    }

    /// Counts the leased tasks that a report has finished. Both lists are indexed by the verdicts' raw values.
    func finish(with verdicts: [Int], replacing replaced: [Int], in service: ServiceName) {
        let finished: Int = verdicts.reduce(0, +)
        count(service) {
            $0.leased -= finished
            $0.done += finished
            for verdict in $0.byVerdict.indices { $0.byVerdict[verdict] += verdicts[verdict] - replaced[verdict] }
        }
    }

    private func count(_ service: ServiceName, _ change: (inout ServiceCounts) -> Void) {
        change(&counts[service, default: ServiceCounts()])
        changedServices.insert(service)
    }

    /// Writes pending changes in a deterministic order.
    func flush() throws {
        for id in changedQueues.sorted() { try context.store("queue/\(id)", self[id]) }
        for service in changedServices.sorted() {
            try context.store("counts/\(service)", counts[service] ?? ServiceCounts())
        }
        for service in changedForDatasets.sorted() {
            try context.store("onlyForDatasets/\(service)", counts[service]?.onlyForDatasets ?? 0)
        }
        changedForDatasets = []
        changedQueues = []
        changedServices = []
    }
}
