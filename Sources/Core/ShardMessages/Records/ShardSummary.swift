import Coding
import HashRing
import Values

/// The part of a shard's state that the coordinator needs, reported after each batch and after opening.
///
/// It is derived from the state, so it is equal on all replicas.
package struct ShardSummary: Hashable, Sendable {
    /// The last entry applied.
    package var applied: UInt64
    /// The shard's time: max over all stamps.
    package var time: Timestamp
    /// The services and lanes that have work to grant, sorted.
    package var ready: [Readiness]
    /// Whether a durable job waits.
    package var jobs: Bool
    /// When ``Command/purge`` next has work to do.
    package var nextPurge: Timestamp?
    /// When discovery should take up the lists that wait.
    package var discoveryDue: Timestamp?
    /// What a leader puts into its next entries.
    package var spotCheckShares: [SpotCheckShare]

    /// The grantable work of one service and lane.
    package struct Readiness: Hashable, Sendable, PackedRecord {
        package var service: ServiceName
        package var lane: Lane
        /// Ready buckets, and one for pending tasks that could be formed on demand.
        package var buckets: Int
        package init(service: ServiceName, lane: Lane, buckets: Int) {
            self.service = service
            self.lane = lane
            self.buckets = buckets
        }

        package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(service: coder.next(\.service), lane: coder.next(\.lane), buckets: coder.next(\.buckets))
        }
    }

    package init(
        applied: UInt64, time: Timestamp, ready: [Readiness], jobs: Bool, nextPurge: Timestamp?,
        discoveryDue: Timestamp? = nil, spotCheckShares: [SpotCheckShare] = []
    ) {
        self.applied = applied
        self.time = time
        self.ready = ready
        self.jobs = jobs
        self.nextPurge = nextPurge
        self.discoveryDue = discoveryDue
        self.spotCheckShares = spotCheckShares
    }
}

/// The result of one applied batch.
package struct AppliedBatch: Sendable {
    /// One outcome per command, in order. Raft's empty and configuration entries have none.
    package var outcomes: [AppliedOutcome]
    /// The events that this batch emitted, in order. They save the leader an outbox query.
    package var emitted: [EmittedEvent]
    /// Changes for the leader's credential cache, in order.
    package var credentials: [CredentialChange]
    /// The leases that were granted, changed or ended, in order. ``Command/configure(_:)`` lists all live leases. A
    /// leader starts its term with that command, so it knows every lease.
    package var leases: [LeaseChange]
    /// The shard's summary after the batch.
    package var summary: ShardSummary

    /// Results that the batch stored.
    package var results: Int {
        outcomes.reduce(0) { sum, applied in
            if case .reported(let receipt) = applied.outcome { sum + receipt.accepted } else { sum }
        }
    }

    /// The outcome of one entry.
    package struct AppliedOutcome: Sendable {
        package var index: UInt64
        package var outcome: Outcome
        package init(index: UInt64, outcome: Outcome) {
            self.index = index
            self.outcome = outcome
        }
    }

    /// One event of the outbox.
    package struct EmittedEvent: Sendable {
        package var target: ShardID
        /// Its number in the outbox toward that shard; from 1, without gaps.
        package var number: UInt64
        package var event: OutboxEvent
        package init(target: ShardID, number: UInt64, event: OutboxEvent) {
            self.target = target
            self.number = number
            self.event = event
        }
    }

    /// The state of a lease after an entry.
    package struct LeaseChange: Hashable, Sendable {
        package var lease: LeaseID
        /// `nil` if the lease has ended.
        package var term: LeaseTerm?
        package init(lease: LeaseID, term: LeaseTerm?) {
            self.lease = lease
            self.term = term
        }
    }

    /// The deadlines of a live lease.
    package struct LeaseTerm: Hashable, Sendable {
        /// When it counts as dead.
        package var deadline: Timestamp
        /// When the lease is released and its users can be leased again.
        package var graceEnd: Timestamp
        /// Whether this deadline was passed and counted.
        package var isDead: Bool
        /// The shard's time at this change.
        package var time: Timestamp
        package init(deadline: Timestamp, graceEnd: Timestamp, isDead: Bool, time: Timestamp) {
            self.deadline = deadline
            self.graceEnd = graceEnd
            self.isDead = isDead
            self.time = time
        }
    }

    package init(
        outcomes: [AppliedOutcome], emitted: [EmittedEvent], credentials: [CredentialChange] = [],
        leases: [LeaseChange] = [], summary: ShardSummary
    ) {
        self.outcomes = outcomes
        self.emitted = emitted
        self.credentials = credentials
        self.leases = leases
        self.summary = summary
    }
}

/// A change to the credentials that a shard accepts. The leader tracks these to refuse unauthenticated calls without
/// writing to the log.
package enum CredentialChange: Hashable, Sendable {
    /// The client authenticates with this secret.
    case registered(ClientID, SecretHash)
    /// The client's calls are refused until it registers again.
    case ended(ClientID)
    /// A lease request opened no slot, so the client's next request is checked before it is logged.
    case openedNothing(ClientID)
    /// This client holds the lease on `users` users under this secret.
    case granted(LeaseID, ClientID, SecretHash, users: Int)
    /// A row added a part to a list, so its user needs another row.
    case partStored(LeaseID)
    case leaseEnded(LeaseID)
}

/// Tells other nodes what a shard can grant.
package struct ReadinessMessage: Hashable, Sendable, NumberedRecord {
    package var ready: [ShardSummary.Readiness]

    package init(ready: [ShardSummary.Readiness]) { self.ready = ready }

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        try Self(ready: coder.field(1, \.ready))
    }
}
