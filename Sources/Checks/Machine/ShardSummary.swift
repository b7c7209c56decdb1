import HashRing

/// The part of a shard's state that the coordinator needs, reported after each batch and after opening.
///
/// It is derived from the state, so it is equal on all replicas.
public struct ShardSummary: Hashable, Sendable {
    /// The last entry applied.
    public var applied: UInt64
    /// The shard's time: max over all stamps.
    public var time: Timestamp
    /// The services and lanes that have work to grant, sorted.
    public var ready: [Readiness]
    /// Undelivered outboxes, by target.
    public var outbox: [OutboxHead]
    /// Whether a durable job waits.
    public var jobs: Bool
    /// When ``Command/purge`` next has work to do.
    public var nextPurge: Timestamp?

    /// The grantable work of one service and lane.
    public struct Readiness: Hashable, Sendable {
        public var service: ServiceName
        public var lane: Lane
        /// Ready buckets, and one for pending tasks that could be formed on demand.
        public var buckets: Int
        public init(service: ServiceName, lane: Lane, buckets: Int) {
            self.service = service
            self.lane = lane
            self.buckets = buckets
        }
    }

    public init(
        applied: UInt64, time: Timestamp, ready: [Readiness], outbox: [OutboxHead], jobs: Bool, nextPurge: Timestamp?
    ) {
        self.applied = applied
        self.time = time
        self.ready = ready
        self.outbox = outbox
        self.jobs = jobs
        self.nextPurge = nextPurge
    }
}

/// The result of one applied batch.
public struct AppliedBatch: Sendable {
    /// One outcome per command, in order. Raft's empty and configuration entries have none.
    public var outcomes: [AppliedOutcome]
    /// The events that this batch emitted, in order. They save the leader an outbox query.
    public var emitted: [EmittedEvent]
    /// Changes for the leader's credential cache, in order.
    public var credentials: [CredentialChange]
    /// The leases that were granted, changed or ended, in order. ``Command/configure(_:)`` lists all live leases. A
    /// leader starts its term with that command, so it knows every lease.
    public var leases: [LeaseChange]
    /// The shard's summary after the batch.
    public var summary: ShardSummary

    /// Results that the batch stored.
    public var results: Int {
        outcomes.reduce(0) { sum, applied in
            if case .reported(let receipt) = applied.outcome { sum + receipt.accepted } else { sum }
        }
    }

    /// The outcome of one entry.
    public struct AppliedOutcome: Sendable {
        public var index: UInt64
        public var outcome: Outcome
        public init(index: UInt64, outcome: Outcome) {
            self.index = index
            self.outcome = outcome
        }
    }

    /// One event of the outbox.
    public struct EmittedEvent: Sendable {
        public var target: ShardID
        /// Its number in the outbox toward that shard; from 1, without gaps.
        public var number: UInt64
        public var event: OutboxEvent
        public init(target: ShardID, number: UInt64, event: OutboxEvent) {
            self.target = target
            self.number = number
            self.event = event
        }
    }

    /// The state of a lease after an entry.
    public struct LeaseChange: Hashable, Sendable {
        public var lease: LeaseID
        /// `nil` if the lease has ended.
        public var term: LeaseTerm?
        public init(lease: LeaseID, term: LeaseTerm?) {
            self.lease = lease
            self.term = term
        }
    }

    /// The deadlines of a live lease.
    public struct LeaseTerm: Hashable, Sendable {
        /// When it counts as dead.
        public var deadline: Timestamp
        /// When the lease is released and its users can be leased again.
        public var graceEnd: Timestamp
        /// Whether this deadline was passed and counted.
        public var isDead: Bool
        /// The shard's time at this change.
        public var time: Timestamp
        public init(deadline: Timestamp, graceEnd: Timestamp, isDead: Bool, time: Timestamp) {
            self.deadline = deadline
            self.graceEnd = graceEnd
            self.isDead = isDead
            self.time = time
        }
    }

    public init(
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
public enum CredentialChange: Hashable, Sendable {
    /// The client authenticates with this secret.
    case registered(ClientID, SecretHash)
    /// The client's calls are refused until it registers again.
    case ended(ClientID)
    /// A lease request opened no slot, so the client's next request is checked before it is logged.
    case openedNothing(ClientID)
    /// This client holds the lease on `users` users under this secret.
    case granted(LeaseID, ClientID, SecretHash, users: Int)
    case leaseEnded(LeaseID)
}
