import DequeModule
import HashRing
import ShardMessages
import Values

/// Hints about the grantable work of each shard, and the long polls that wait for work.
///
/// Hints only save questions. A wrong hint causes at most a preview or a client retry. They come from the last applied
/// batch for shards led here, and from the leader's last announcement for others.
struct Readiness: Sendable {
    /// Buckets by shard, of one service.
    private struct Hints: Sendable {
        var urgent: [Int]
        var normal: [Int]
        init(shards: Int) {
            urgent = Array(repeating: 0, count: shards)
            normal = urgent
        }
    }

    private let shards: Int
    private var hints: [ServiceName: Hints] = [:]
    private var last: [[ShardSummary.Readiness]]
    private var waiting: [ServiceName: Waiters] = [:]
    /// The number of long polls over all services.
    private var waiters = 0
    /// Those of them that also end for work in another service, in the order in which they are told.
    private var watchers: Deque<(operation: OperationID, service: ServiceName, since: Duration)> = []
    /// When each service's hints have last risen, on the monotonic clock.
    private var risenAt: [ServiceName: Duration] = [:]

    init(shards: Int) {
        self.shards = shards
        last = Array(repeating: [], count: shards)
    }

    /// Stores a shard's readiness. Returns the services whose bucket count increased, with the increase.
    private mutating func store(_ ready: [ShardSummary.Readiness], of shard: ShardID) -> [(
        service: ServiceName, more: Int
    )] {
        let before = last[shard.index]
        guard ready != before else { return [] }
        last[shard.index] = ready
        for old in before { set(0, old.service, old.lane, shard) }
        var risen: [(service: ServiceName, more: Int)] = []
        for new in ready {
            set(new.buckets, new.service, new.lane, shard)
            let old = before.first { $0.service == new.service && $0.lane == new.lane }?.buckets ?? 0
            guard new.buckets > old else { continue }
            if let position = risen.firstIndex(where: { $0.service == new.service }) {
                risen[position].more += new.buckets - old
            } else {
                risen.append((new.service, new.buckets - old))
            }
        }
        return risen
    }

    private mutating func set(_ buckets: Int, _ service: ServiceName, _ lane: Lane, _ shard: ShardID) {
        switch lane {
        case .urgent: hints[service, default: Hints(shards: shards)].urgent[shard.index] = buckets
        case .normal: hints[service, default: Hints(shards: shards)].normal[shard.index] = buckets
        }
    }

    mutating func forget(_ shard: ShardID) { _ = store([], of: shard) }

    /// The shards whose hints show that lane, in order. O(shards).
    func shards(of service: ServiceName, lane: Lane) -> [ShardID] {
        guard let hints = hints[service] else { return [] }
        let counts = lane == .urgent ? hints.urgent : hints.normal
        return counts.indices.filter { counts[$0] > 0 }.map { ShardID(index: $0) }
    }

    func buckets(of service: ServiceName, at place: ShardLane) -> Int {
        last[place.shard.index].first { $0.service == service && $0.lane == place.lane }?.buckets ?? 0
    }

    /// Updates a shard's readiness and wakes one long poll per new bucket.
    mutating func note(_ ready: [ShardSummary.Readiness], of shard: ShardID, in agenda: inout Agenda) {
        for (service, more) in store(ready, of: shard) {
            waiting[service, default: Waiters()].round += 1
            risenAt[service] = agenda.now.monotonic
            wake(min(more, Limits.wakesAtOnce), for: service, in: &agenda)
            wakeWatchers(min(more, Limits.wakesAtOnce), for: service, in: &agenda)
        }
    }

    // MARK: Waiting

    mutating func wait(_ operation: OperationID, for service: ServiceName, triedIn round: UInt64) -> Bool {
        guard waiters < CommonLimits.longPolls else { return false }
        waiters += 1
        waiting[service, default: Waiters()].insert(operation, triedIn: round)
        return true
    }

    func hasRisen(_ service: ServiceName, since: Duration) -> Bool { risenAt[service].map { $0 >= since } ?? false }

    /// Lets a long poll that waits be woken for the work that other services have got `since` then.
    ///
    /// - Parameter isFirst: whether it is told before the others.
    mutating func watchOthers(_ operation: OperationID, than service: ServiceName, since: Duration, isFirst: Bool) {
        let watcher = (operation, service, since)
        if isFirst { watchers.prepend(watcher) } else { watchers.append(watcher) }
    }

    /// Runs once in each ``Limits/announcementInterval``. The watchers that were told of some work may be unable to do it, so
    /// a few more are told for as long as it lasts.
    mutating func tellMoreWatchers(in agenda: inout Agenda) {
        guard !watchers.isEmpty else { return }
        for service in Set(last.joined().map(\.service)).sorted() {
            wakeWatchers(Limits.retriesPerSecond, for: service, in: &agenda)
        }
    }

    private mutating func wakeWatchers(_ count: Int, for service: ServiceName, in agenda: inout Agenda) {
        guard let risen = risenAt[service] else { return }
        for watcher in Array(watchers.lazy.filter { $0.service != service && $0.since <= risen }.prefix(count)) {
            if stopWaiting(watcher.operation, for: watcher.service) { agenda.send(.ready, to: watcher.operation) }
        }
    }

    private mutating func stopWatching(_ operation: OperationID) {
        if let position = watchers.firstIndex(where: { $0.operation == operation }) { watchers.remove(at: position) }
    }

    /// Removes a long poll. Returns `false` if it had already been woken.
    mutating func stopWaiting(_ operation: OperationID, for service: ServiceName) -> Bool {
        stopWatching(operation)
        guard let position = waiting[service]?.queue.firstIndex(where: { $0.operation == operation }) else {
            return false
        }
        waiting[service]?.queue.remove(at: position)
        waiters -= 1
        return true
    }

    /// The service's readiness round, which increases when work is added. A request is woken at most once per round.
    func round(of service: ServiceName) -> UInt64 { waiting[service]?.round ?? 0 }

    /// Wakes up to `count` long polls that have not tried in this round, oldest first.
    mutating func wake(_ count: Int, for service: ServiceName, in agenda: inout Agenda) {
        for _ in 0..<count {
            guard let first = waiting[service]?.queue.first, first.tried < round(of: service) else { return }
            waiting[service]?.queue.removeFirst()
            stopWatching(first.operation)
            waiters -= 1
            agenda.send(.ready, to: first.operation)
        }
    }

    /// The long polls of one service, ordered by the round of their last attempt.
    private struct Waiters: Sendable {
        var queue = Deque<(operation: OperationID, tried: UInt64)>()
        var round: UInt64 = 1

        mutating func insert(_ operation: OperationID, triedIn round: UInt64) {
            var position = queue.endIndex
            while position > queue.startIndex, queue[position - 1].tried > round { position -= 1 }
            queue.insert((operation, round), at: position)
        }
    }
}

/// A place where buckets of a service can wait.
struct ShardLane: Hashable, Sendable {
    let shard: ShardID
    let lane: Lane
}

/// The running lease requests. Requests with the same key run one after another. All requests of a client are notified
/// when it is unregistered.
struct PendingReservations: Sendable {
    struct Key: Hashable, Sendable {
        let client: ClientID
        let key: String
    }

    private var queues: [Key: Deque<OperationID>] = [:]
    private var byClient: [ClientID: [OperationID]] = [:]

    /// Adds a request and returns whether it may run now. Otherwise it is woken when its predecessors have finished.
    mutating func enter(_ operation: OperationID, client: ClientID, key: String?) -> Bool {
        byClient[client, default: []].append(operation)
        guard let key else { return true }
        queues[Key(client: client, key: key), default: []].append(operation)
        return queues[Key(client: client, key: key)]?.count == 1
    }

    /// Removes a request and returns the next one with the same key, if that may run now.
    mutating func leave(_ operation: OperationID, client: ClientID, key: String?) -> OperationID? {
        byClient[client]?.removeAll { $0 == operation }
        if byClient[client]?.isEmpty == true { byClient[client] = nil }
        guard let key else { return nil }
        let queue = Key(client: client, key: key)
        let wasFirst = queues[queue]?.first == operation
        queues[queue]?.removeAll { $0 == operation }
        if queues[queue]?.isEmpty == true { queues[queue] = nil }
        return wasFirst ? queues[queue]?.first : nil
    }

    func operations(of client: ClientID) -> [OperationID] { byClient[client] ?? [] }
}
