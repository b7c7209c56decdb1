/// Reads the observations of waiting tasks, including those made before a task was moved. Each bucket is read once.
///
/// It does not see later changes, so it serves a single report or grant.
struct VoteReader {
    private final class Contents {
        let bucket: Bucket
        let said: [Int: [Observation]]
        /// Empty if no task has an earlier one.
        let tasks: [Task]

        init(_ bucket: Bucket, in store: TaskStore) throws {
            self.bucket = bucket
            said = try store.readObservations(of: bucket.first) { bucket[$0].isWaiting || bucket[$0] == .moved }
            tasks = bucket.hasEarlier ? try store.tasks.tasks(from: bucket.first, count: bucket.count) : []
        }
    }

    private let store: TaskStore
    private var read: [Contents]

    init(_ bucket: Bucket, in store: TaskStore) throws {
        self.store = store
        read = [try Contents(bucket, in: store)]
    }

    /// Each client's latest observation of a position that is not reverted, and the user's last task that ended.
    mutating func votes(at position: Int) throws -> (votes: [Observation], ended: TaskKey?) {
        let service = store.service(of: read[0].bucket.first)
        var said = read[0].said[position] ?? []
        var next = try store.latest(
            from: read[0].tasks.isEmpty ? nil : read[0].tasks[position].previous, service: service)
        while let key = next, let moved = try moved(key) {
            said.insert(contentsOf: moved.said, at: 0)
            next = try store.latest(from: moved.previous, service: service)
        }
        return (Quorum(said.filter { !$0.isReverted }).votes, next)
    }

    /// A task's observations and its predecessor; `nil` if it was not moved.
    private mutating func moved(_ key: TaskKey) throws -> (said: [Observation], previous: TaskKey?)? {
        if let contents = read.last(where: { $0.bucket.position(of: key) != nil }) {
            guard let position = contents.bucket.position(of: key), contents.bucket[position] == .moved else {
                return nil
            }
            return (contents.said[position] ?? [], contents.tasks.isEmpty ? nil : contents.tasks[position].previous)
        }
        let status = try store.status(of: key)
        guard status.outcome == .moved else { return nil }
        guard let bucket = status.bucket?.bucket else { return ([], try store.tasks.task(key)?.previous) }
        read.append(try Contents(bucket, in: store))
        return try moved(key)
    }
}
