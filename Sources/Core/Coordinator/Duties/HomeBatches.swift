import Consensus
import HashRing
import ShardMessages
import Values

/// Commands for home shards that no request waits for. They are delayed, so that they share a disk write.
struct HomeBatches: Sendable {
    /// `granted` commands. The delay is safe: the user shard's commit decides a grant, and operations that need the
    /// outcome ask that shard.
    private var settlements: [[Command]]
    /// Clients whose calls wrote nothing else. Their last access is written at most once a minute.
    private var touches: [[ClientID]]
    private var recent: Set<ClientID> = []
    private var recentSince = Duration.zero

    init(shards: Int) {
        settlements = Array(repeating: [], count: shards)
        touches = Array(repeating: [], count: shards)
    }

    /// Queues a grant. Returns whether the batch is full.
    mutating func settle(_ slot: SlotID, _ lease: LeaseRecord, at home: ShardID, in agenda: inout Agenda) -> Bool {
        if settlements[home.index].isEmpty { agenda.schedule(.settlements(home), after: Limits.settlementDelay) }
        settlements[home.index].append(
            .granted(slot: slot, lease: lease.id, users: lease.users.count, deadline: lease.deadline))
        return settlements[home.index].count >= Limits.settlementsAtOnce
    }

    mutating func touch(_ client: ClientID, at home: ShardID, in agenda: inout Agenda) {
        if agenda.now.monotonic - recentSince >= Limits.touchInterval || recent.count >= Limits.touchedClients {
            recent.removeAll(keepingCapacity: true)
            recentSince = agenda.now.monotonic
        }
        guard recent.insert(client).inserted else { return }
        if touches[home.index].isEmpty { agenda.schedule(.touches(home), after: Limits.touchDelay) }
        touches[home.index].append(client)
    }

    mutating func takeSettlements(of home: ShardID) -> [Command] { settlements[home.index].takeAll() }

    /// The command for the next touched clients, if there are any.
    mutating func takeTouches(of home: ShardID, in agenda: inout Agenda) -> Command? {
        let clients = Array(touches[home.index].prefix(Limits.clientsPerTouch))
        touches[home.index].removeFirst(clients.count)
        if !touches[home.index].isEmpty { agenda.schedule(.touches(home), after: Limits.touchDelay) }
        return clients.isEmpty ? nil : .touch(clients)
    }
}
