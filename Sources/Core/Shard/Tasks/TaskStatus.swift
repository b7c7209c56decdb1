import ShardStore
import Values

/// Identifies a task by its queue and arrival number. It is one integer, so a range of a queue is a range of keys.
struct TaskKey: Hashable, Comparable {
    let rawValue: Int64

    init(rawValue: Int64) { self.rawValue = rawValue }
    init(queue: Int, number: Int) { rawValue = Int64(queue) << 40 | Int64(number) }

    var queue: Int { Int(rawValue >> 40) }
    var number: Int { Int(rawValue & 0xFF_FFFF_FFFF) }

    /// The key `distance` places later in the queue.
    func advanced(by distance: Int) -> TaskKey { TaskKey(rawValue: rawValue + Int64(distance)) }

    static func < (lhs: TaskKey, rhs: TaskKey) -> Bool { lhs.rawValue < rhs.rawValue }
}

extension TaskKey: ColumnProxy {
    var columnValue: Int64 { rawValue }

    init?(columnValue: Int64) {
        // Queues count from 1. The upper bound keeps the end of a range from overflowing.
        guard 1 << 40 <= columnValue, columnValue < 1 << 62 else { return nil }
        rawValue = columnValue
    }
}

/// The state of a task that is not in a bucket. The raw values are stored: never renumber them.
enum TaskMark: Int64, ColumnProxy {
    case waiting = 0, moved = 1, deleted = 2, withdrawn = 3
}

/// Who has asked for a check, and why. The bits are stored: never move them.
struct TaskOrigin: OptionSet {
    let rawValue: Int64

    /// Only a dataset or a crawl that lacked a result.
    static let need: TaskOrigin = []
    /// An operator. That is a reason until this check or a later one has a result.
    static let order: TaskOrigin = TaskOrigin(rawValue: 1)
    /// The check repeats one whose result is in doubt. Datasets and crawls need it although they have that result.
    static let doubt: TaskOrigin = TaskOrigin(rawValue: 2)
    /// The order is newer than the check's reverted results, so an undo that brings them back does not carry it out.
    static let orderAfterRevert: TaskOrigin = TaskOrigin(rawValue: 4)
}

extension TaskOrigin {
    /// State version 15 has only these origins, and stores them as 1, 2 and 3. All others are stored above those two bits.
    private static let simple: [TaskOrigin] = [.order, .need, .doubt]
    private static let all: TaskOrigin = [.order, .doubt, .orderAfterRevert]

    /// Never 0, which stands for a task without an origin.
    var code: Int64 { Self.simple.firstIndex(of: self).map { Int64($0) + 1 } ?? rawValue << 2 }

    init?(code: Int64) {
        self = (1...3).contains(code) ? Self.simple[Int(code) - 1] : TaskOrigin(rawValue: code >> 2)
        guard self.code == code, isSubset(of: Self.all) else { return nil }
    }
}

extension TaskState {
    /// Whether the task is neither finished nor withdrawn.
    var isWaiting: Bool { self == .pending || self == .bucketed || self == .leased }
}

struct Task {
    var key: TaskKey
    var uid: Int64
    var mark: TaskMark
    /// `nil` for a task that continues a moved one, and before state version 15.
    var origin: TaskOrigin?
    /// The user's previous task, of any service.
    var previous: TaskKey?
}

/// The status of a task, derived from its bucket, or from its mark if it has no bucket yet.
struct TaskStatus {
    var key: TaskKey
    /// The task's bucket and position; `nil` if it has no bucket yet.
    var bucket: (bucket: Bucket, position: Int)?
    var outcome: PositionOutcome

    var state: TaskState {
        if outcome.failure != nil { return .failed }
        if outcome == .withdrawn { return .unmarked }
        guard let bucket else { return .pending }
        if !outcome.isWaiting { return .done }
        return bucket.bucket.state == .leased ? .leased : .bucketed
    }

    /// Attempts that were begun.
    var attempt: Int {
        guard let bucket = bucket?.bucket else { return 0 }
        return bucket.attempts + (state == .leased || state == .done ? 1 : 0)
    }
}
