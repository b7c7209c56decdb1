import Checks
import Consensus
import HashRing

/// The operations that allow stale reads, each with the staleness bound of its reads so far.
struct StaleReads: Sendable {
    private var ages: [OperationID: Duration] = [:]

    mutating func begin(_ operation: OperationID) { ages[operation] = .zero }

    func contains(_ operation: OperationID) -> Bool { ages[operation] != nil }

    /// Records the staleness of one read. The maximum is kept.
    mutating func note(_ age: Duration, for operation: OperationID) {
        if let known = ages[operation] { ages[operation] = max(known, age) }
    }

    /// Removes an operation and returns its bound; `nil` for a linearizable operation.
    mutating func finish(_ operation: OperationID) -> Duration? { ages.removeValue(forKey: operation) }
}

extension NodeState {
    /// Whether the current operation allows stale reads. It then avoids writes and does not wait for other nodes unless
    /// it must.
    var readsStale: Bool { staleReads.contains(current) }

    /// Queries the local replica for a stale read. Returns `false` if the query must go to the leader.
    mutating func askReplica(_ query: Query, of shard: ShardID, at position: Int, ticket: Ticket) -> Bool {
        guard staleReads.contains(ticket.operation), let age = staleness(of: position) else { return false }
        staleReads.note(age, for: ticket.operation)
        put(query, to: shard, ticket: ticket)
        return true
    }

    /// Adds the local registry's staleness to the current operation's bound.
    mutating func noteRegistryRead() {
        if let age = staleness(of: 0) { staleReads.note(age, for: current) }
    }

    /// Adds the staleness of all local shards to the bound. An export reports the bound of its first page for all
    /// pages. That is valid because later reads are at least as fresh.
    mutating func noteAllShards() {
        guard readsStale else { return }
        for position in groups.indices.dropFirst() {
            if let age = staleness(of: position) { staleReads.note(age, for: current) }
        }
    }
}

extension Response {
    /// Wraps the response with its staleness bound, unless `age` is `nil`.
    func asOld(as age: Duration?) -> Response {
        age.map { .stale(self, seconds: $0.secondsRoundedUp) } ?? self
    }
}

extension Duration {
    /// Whole seconds, rounded up.
    fileprivate var secondsRoundedUp: Int {
        let (seconds, attoseconds) = components
        return Int(seconds) + (attoseconds > 0 ? 1 : 0)
    }
}
