import Checks
import DequeModule
import HashRing

/// Hints about the grantable work of each shard, and the long polls that wait for work.
///
/// Hints only save commits. A wrong hint causes at most an empty ask or a client retry. They come from the last applied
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
    private(set) var waiting: [ServiceName: Waiters] = [:]
    /// The number of long polls over all services.
    private(set) var waiters = 0

    init(shards: Int) {
        self.shards = shards
        last = Array(repeating: [], count: shards)
    }

    /// Stores a shard's readiness. Returns the services whose bucket count increased, with the increase.
    mutating func note(_ ready: [ShardSummary.Readiness], of shard: ShardID) -> [(service: ServiceName, more: Int)] {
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

    mutating func forget(_ shard: ShardID) { _ = note([], of: shard) }

    /// The shards whose hints show that lane, in order. O(shards).
    func shards(of service: ServiceName, lane: Lane) -> [ShardID] {
        guard let hints = hints[service] else { return [] }
        let counts = lane == .urgent ? hints.urgent : hints.normal
        return counts.indices.filter { counts[$0] > 0 }.map { ShardID(index: $0) }
    }

    // MARK: Waiting

    mutating func wait(_ operation: OperationID, for service: ServiceName, triedIn round: UInt64) -> Bool {
        guard waiters < Limits.longPolls else { return false }
        waiters += 1
        waiting[service, default: Waiters()].insert(operation, triedIn: round)
        return true
    }

    /// Removes a long poll. Returns `false` if it had already been woken.
    mutating func stopWaiting(_ operation: OperationID, for service: ServiceName) -> Bool {
        guard let position = waiting[service]?.queue.firstIndex(where: { $0.operation == operation }) else {
            return false
        }
        waiting[service]?.queue.remove(at: position)
        waiters -= 1
        return true
    }

    /// The service's readiness round, which increases when work is added. A request is woken at most once per round.
    func round(of service: ServiceName) -> UInt64 { waiting[service]?.round ?? 0 }

    mutating func beginRound(of service: ServiceName) { waiting[service, default: Waiters()].round += 1 }

    /// Removes and returns up to `count` long polls that have not tried in this round, oldest first.
    mutating func takeWaiting(for service: ServiceName, count: Int) -> [OperationID] {
        guard var waiters = waiting[service], !waiters.queue.isEmpty else { return [] }
        var taken: [OperationID] = []
        while taken.count < count, let first = waiters.queue.first, first.tried < waiters.round {
            waiters.queue.removeFirst()
            taken.append(first.operation)
        }
        waiting[service] = waiters
        self.waiters -= taken.count
        return taken
    }

    /// The long polls of one service, ordered by the round of their last attempt.
    struct Waiters: Sendable {
        var queue = Deque<(operation: OperationID, tried: UInt64)>()
        var round: UInt64 = 1

        mutating func insert(_ operation: OperationID, triedIn round: UInt64) {
            var position = queue.endIndex
            while position > queue.startIndex, queue[position - 1].tried > round { position -= 1 }
            queue.insert((operation, round), at: position)
        }
    }
}
