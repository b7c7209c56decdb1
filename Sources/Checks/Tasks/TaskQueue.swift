/// The tasks of one service and lane, in order of arrival: `formed..<next` wait for a bucket.
struct TaskQueue {
    /// The raw values are stored. Only a main queue has tasks without a bucket.
    enum Role: Int {
        /// Marked users.
        case main = 0
        /// Users that wait for a confirmation; see ``HeldUsers``.
        case held = 1
        /// The buckets of ``BucketMixer``.
        case mixed = 2
    }

    let id: Int
    let service: ServiceName
    let lane: Lane
    let role: Role
    /// The number of the next task.
    var next = 0
    /// Bucket formation has processed all tasks below this number.
    var formed = 0
    /// Of `formed..<next`, those neither moved nor deleted.
    var waiting = 0
    /// When the last task arrived.
    var lastArrival = Timestamp(milliseconds: 0)

    var marking: Marking { Marking(service: service, lane: lane) }
}

/// One service's tasks by state and users by verdict. Updated in the same apply as the tasks.
struct ServiceCounts: Equatable {
    /// Live users that this service ever marked.
    var marked = 0
    var pending = 0
    var bucketed = 0
    var leased = 0
    var done = 0
    var failed = 0
    /// Users by their current verdict, at the verdict's raw value.
    var byVerdict = Verdict.zeroCounts

    subscript(state: TaskState) -> Int {
        get {
            switch state {
            case .unmarked: 0
            case .pending: pending
            case .bucketed: bucketed
            case .leased: leased
            case .done: done
            case .failed: failed
            }
        }
        set {
            switch state {
            case .unmarked: break
            case .pending: pending = newValue
            case .bucketed: bucketed = newValue
            case .leased: leased = newValue
            case .done: done = newValue
            case .failed: failed = newValue
            }
        }
    }

    func packed() -> [UInt8] {
        var writer = PackedWriter()
        for value in [marked, pending, bucketed, leased, done, failed] + byVerdict.withoutZeros(after: 8) {
            writer.count(value)
        }
        return writer.bytes
    }

    init() {}

    init(packed bytes: [UInt8]) {
        var reader = PackedReader(bytes)
        marked = reader.count()
        pending = reader.count()
        bucketed = reader.count()
        leased = reader.count()
        done = reader.count()
        failed = reader.count()
        for verdict in byVerdict.indices where !reader.atEnd { byVerdict[verdict] = reader.count() }
    }
}
