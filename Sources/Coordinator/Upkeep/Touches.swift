import Checks
import HashRing

/// Batches last-access updates for clients whose calls wrote nothing else. At most one per client and minute.
struct Touches: Sendable {
    private var waiting: [[ClientID]]
    private var recent: Set<ClientID> = []
    private var recentSince = Duration.zero

    init(shards: Int) { waiting = Array(repeating: [], count: shards) }

    /// Records a call. Returns whether it is the first in its home shard's queue.
    mutating func note(_ client: ClientID, at home: ShardID, now: Duration) -> Bool {
        if now - recentSince >= Limits.touchInterval || recent.count >= Limits.touchedClients {
            recent.removeAll(keepingCapacity: true)
            recentSince = now
        }
        guard recent.insert(client).inserted else { return false }
        waiting[home.index].append(client)
        return waiting[home.index].count == 1
    }

    /// Removes and returns the queued clients for one command.
    mutating func take(at home: ShardID) -> [ClientID] {
        let taken = Array(waiting[home.index].prefix(Limits.clientsPerTouch))
        waiting[home.index].removeFirst(taken.count)
        return taken
    }

    func isWaiting(at home: ShardID) -> Bool { !waiting[home.index].isEmpty }
}

extension NodeState {
    /// Records the access of an authenticated client that its home shard would not otherwise see. Stale reads are not
    /// recorded.
    mutating func touch(_ client: ClientID) {
        guard !readsStale else { return }
        let home = home(of: client)
        guard touches.note(client, at: home, now: now.monotonic) else { return }
        timers.add(.touches(home), due: now.monotonic + Limits.touchDelay)
    }

    mutating func sendTouches(of home: ShardID) {
        let clients = touches.take(at: home)
        if !clients.isEmpty { propose(.touch(clients), to: home) }
        if touches.isWaiting(at: home) { timers.add(.touches(home), due: now.monotonic + Limits.touchDelay) }
    }
}
