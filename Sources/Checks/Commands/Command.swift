import HashRing

/// One entry of a shard's log: a command with the proposer's time and random seed.
///
/// Apply makes all choices and repeats all checks. A command that no longer fits the state is a no-op with a typed
/// outcome. The shard's time is the maximum of all stamps.
package struct CommandEnvelope: Hashable, Sendable {
    /// The proposer's clock.
    package var stamp: Timestamp
    /// 128 random bits from which apply derives lease ids and choices.
    package var seed: RandomSeed
    package var command: Command

    package init(stamp: Timestamp, seed: RandomSeed, command: Command) {
        self.stamp = stamp
        self.seed = seed
        self.command = command
    }
}

/// A change to a shard. Each shard has two parts: ``ClientStore`` for the clients whose *home* it is (registration,
/// slots, statistics), and ``TaskStore`` for its users (tasks, buckets, leases).
package enum Command: Hashable, Sendable {
    // The whole shard
    /// Adopts the registry's services and settings. An older version is ignored.
    case configure(DomainConfiguration)
    /// Writes a digest of all tables into the outcome (I8).
    case digest
    /// One bounded step (at most ``Limits/rowsPerEntry`` rows) of the oldest durable job of this shard.
    case jobStep
    /// Deletes a bounded number of expired rows (keys, slots, refusals, exclusions, network usage), and fails users
    /// that were set apart for too long.
    case purge
    /// Events from the outbox of `source`, numbered from `first` without gaps. Events up to the watermark are skipped.
    case inbox(source: ShardID, first: UInt64, events: [OutboxEvent])
    /// `target` has committed everything up to and including `through`.
    case outboxDelivered(target: ShardID, through: UInt64)

    // Client store
    case register(ClientID, Registration)
    /// Opens slots for a lease request. Each slot names the first shard to ask. A known idempotency key is answered
    /// with a replay.
    case reserve(Reservation)
    /// Points the slot to `shard` under a new lease id, after the previous shard committed a refusal.
    case ask(slot: SlotID, after: LeaseID, shard: ShardID)
    /// Records that the slot's lease was granted with `users` users. The slot stays open while the lease is live.
    case granted(slot: SlotID, lease: LeaseID, users: Int, deadline: Timestamp)
    /// Closes a slot for which no shard had a bucket.
    case exhausted(slot: SlotID, lease: LeaseID)
    /// Counts client faults that another shard or the receiving node detected.
    case fault(ClientID, ClientFault, count: Int, lease: LeaseID?)
    /// Updates the last access time of clients whose calls wrote nothing else.
    case touch([ClientID])
    /// Starts an unregistration: the client gets no more slots or leases. The outcome lists the open slots to cancel.
    /// Affects only the registration `generation`, which comes from ``Query/mayUnregister(_:by:)``.
    case beginUnregister(ClientID, by: EndingCause, generation: UInt64)
    /// Closes a slot after its lease's shard committed `cancel`.
    case slotCancelled(slot: SlotID, lease: LeaseID)
    /// Unregisters or resets the client if all its slots are closed. Otherwise the outcome lists the open slots.
    case finishUnregister(ClientID, generation: UInt64)
    /// Starts to take a client's work back in all shards.
    case revert(ClientWork)
    case undoRevert(RevertID)
    case quarantine(ClientID, reason: String)
    case reinstate(ClientID)
    /// Stores the usage of the networks that belong to this shard, for the next leader.
    case keepSources([SourceRecord])

    // Task store
    /// Adds users and optionally marks them. Existing users are not duplicated. An account id that differs from the
    /// stored one is reported by row, or replaces it if `replacingAccounts` is set.
    case addUsers([UserReference], mark: Marking?, replacingAccounts: Bool = false)
    /// Adds known answers, or corrects them.
    case addKnown([KnownAnswer], ServiceName)
    case mark([ScreenName], Marking)
    /// A durable job: marks every user that the service has not marked yet.
    case markUnmarked(Marking)
    case recheck([ScreenName], Marking)
    /// A durable job: rechecks every user whose current verdict is older.
    case recheckOlder(than: Timestamp, Marking)
    case deleteUser(ScreenName)
    case graph(GraphCommand)
    /// Grants a bucket under `lease`, idempotent by the id; refuses ids that were fenced, cancelled or answered `none`.
    case grant(GrantOrder)
    /// Refuses `lease` permanently unless it was granted. Never ends a granted lease.
    case fence(LeaseID, client: ClientID)
    /// Ends a live lease as if it was given back. An id that was never granted is refused permanently.
    case cancel(LeaseID, client: ClientID)
    case report(LeaseID, ClientID, SecretHash, rows: [ReportedResult], release: Bool)
    case renew(LeaseID, ClientID, SecretHash)
    case giveBack(LeaseID, ClientID, SecretHash)
    /// Marks leases as dead because their deadlines passed. They still accept results.
    case lapse([LeaseDeadline])
    /// Ends leases whose grace periods passed. Their buckets become ready again.
    case release([LeaseDeadline])
}

/// A lease and the deadline that the leader saw: a renewal in between makes the command a no-op for it.
package struct LeaseDeadline: Hashable, Sendable {
    package var lease: LeaseID
    /// The deadline that the leader saw.
    package var deadline: Timestamp

    package init(lease: LeaseID, deadline: Timestamp) {
        self.lease = lease
        self.deadline = deadline
    }
}

/// A client's registration data. It is validated before it is proposed.
package struct Registration: Hashable, Sendable {
    /// The screen name as it was given.
    package var screenName: String
    /// The hash of the client's own secret.
    package var secret: SecretHash
    /// `nil`: the defaults of ``Capability``.
    package var capability: Capability?
    /// The registry has admitted an invite for this client (or enrollment is open).
    package var invited: Bool
    /// The valid invite that came with the registration.
    package var invite: InviteID?

    package init(screenName: String, secret: SecretHash, capability: Capability?, invited: Bool) {
        self.screenName = screenName
        self.secret = secret
        self.capability = capability
        self.invited = invited
    }
}

/// Why and by whom a client's leases are ended.
package enum EndingCause: Hashable, Sendable {
    /// The client itself; its secret is checked in the apply.
    case client(SecretHash)
    case operatorUnregisters
    /// Afterwards the id may register with a new secret and screen name.
    case operatorResets
}

/// Identifies a slot within its home shard. A slot is a client's right to one bucket. It counts against the client's
/// cap from the time it is reserved.
package struct SlotID: Hashable, Comparable, Sendable {
    package let rawValue: UInt64
    package init(rawValue: UInt64) { self.rawValue = rawValue }
    package static func < (lhs: SlotID, rhs: SlotID) -> Bool { lhs.rawValue < rhs.rawValue }
}

/// A lease request as its home shard commits it.
package struct Reservation: Hashable, Sendable {
    /// An `Idempotency-Key` with the digest of the body it came with.
    package struct Key: Hashable, Sendable {
        /// 1 to 64 visible ASCII characters.
        package var key: String
        /// SHA-256 of the parsed body in canonical form.
        package var body: [UInt8]
        package init(key: String, body: [UInt8]) {
            self.key = key
            self.body = body
        }
    }

    package var client: ClientID
    package var secret: SecretHash
    package var service: ServiceName
    /// Buckets asked for, 1 or more; clamped by apply.
    package var count: Int
    /// Identifies a repeated request.
    package var key: Key?
    /// Shards whose hints show urgent work, in the proposer's random order; not filtered by anything the client sent.
    package var urgentShards: [ShardID]
    /// The same for normal work.
    package var normalShards: [ShardID]
    /// Whether pending events for the home shard were delivered, so its slot count is current. Only then is a refusal
    /// because of the cap final.
    package var slotsConfirmed: Bool
    /// Whether this is a later round of a request that the usage window limited. New slots are added to the same key.
    package var continues = false
    /// Users that the client's network may still be shown; `nil`: any number.
    package var room: Int?

    package init(
        client: ClientID, secret: SecretHash, service: ServiceName, count: Int, key: Key?, urgentShards: [ShardID],
        normalShards: [ShardID], slotsConfirmed: Bool
    ) {
        self.client = client
        self.secret = secret
        self.service = service
        self.count = count
        self.key = key
        self.urgentShards = urgentShards
        self.normalShards = normalShards
        self.slotsConfirmed = slotsConfirmed
    }
}

/// A request to a user shard to grant a bucket.
package struct GrantOrder: Hashable, Sendable {
    /// The id of the new lease. It makes the order idempotent.
    package var lease: LeaseID
    package var client: ClientID
    /// The hash that later calls on the lease are checked against.
    package var secret: SecretHash
    package var service: ServiceName
    package var lane: Lane
    /// Users that the client's window still allows, at least 1.
    package var allowance: Int
    /// The shard that receives the lease's events.
    package var home: ShardID
    /// The slot that asked.
    package var slot: SlotID
    /// The order is void once the shard's time has passed this.
    package var notAfter: Timestamp
    /// Whether the client has finished a bucket before. Only then does an expiry count as an attempt of the users.
    package var isProven: Bool
    /// The ``Source/network`` that the client asks from.
    package var network: Source

    package init(
        lease: LeaseID, client: ClientID, secret: SecretHash, service: ServiceName, lane: Lane, allowance: Int,
        home: ShardID, slot: SlotID, notAfter: Timestamp, isProven: Bool, network: Source = .local
    ) {
        self.lease = lease
        self.client = client
        self.secret = secret
        self.service = service
        self.lane = lane
        self.allowance = allowance
        self.home = home
        self.slot = slot
        self.notAfter = notAfter
        self.isProven = isProven
        self.network = network
    }
}

/// Which service and lane users are marked for.
package struct Marking: Hashable, Sendable {
    package var service: ServiceName
    package var lane: Lane

    package init(service: ServiceName, lane: Lane) {
        self.service = service
        self.lane = lane
    }
}

/// An event from one shard to another. It takes effect exactly once.
package enum OutboxEvent: Hashable, Sendable {
    /// How a lease ended.
    package enum Ending: UInt8, Hashable, Sendable { case done = 1, released = 2 }

    /// Concerns lists, and goes to the task store.
    case graph(GraphEvent)

    case revert(RevertEvent)
    /// A lease passed its deadline; counted dead once.
    case leaseDead(client: ClientID, slot: SlotID, lease: LeaseID, at: Timestamp)
    /// A live lease ended, so the home shard closes its slot. `users` is the number of users that were granted.
    case leaseEnded(client: ClientID, slot: SlotID, lease: LeaseID, ending: Ending, users: Int, at: Timestamp)
    /// Results were accepted: counts by verdict, how many of them were conclusive, and agreement with verdicts made by
    /// several clients.
    case resultsAccepted(
        client: ClientID, counts: [VerdictCount], conclusive: Int, agreeing: Int, judged: Int, at: Timestamp)
    /// Results of the client were compared with other clients' or with known answers.
    case compared(client: ClientID, Evidence)
    /// From the client's home shard to all shards.
    case trustChanged(client: ClientID, TrustStatus)
    /// Rows for users that are not in the bucket.
    case faults(client: ClientID, fault: ClientFault, count: Int, lease: LeaseID, at: Timestamp)
}
