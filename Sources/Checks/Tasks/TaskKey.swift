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

/// The state of a task that is not in a bucket. The raw values are stored: never renumber them.
enum TaskMark: Int64 {
    case waiting = 0, moved = 1, deleted = 2
}

struct Task {
    var key: TaskKey
    var uid: Int64
    var mark: TaskMark
    /// The user's previous task, of any service.
    var previous: TaskKey?
}
