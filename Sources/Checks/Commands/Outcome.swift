import HashRing

/// The result of applying a command. The proposing operation receives it. Other replicas compute and discard it.
package enum Outcome: Hashable, Sendable {
    /// Done, or a no-op that needs no answer of its own.
    case done
    /// The command did not fit the state. Nothing changed, except possibly a fault counter.
    case refused(CheckRefusal)
    case digest([UInt8])
    case jobStep(more: Bool)
    /// The highest event number from `source` that this shard has applied.
    case inbox(source: ShardID, through: UInt64)

    case registered(ClientRecord, created: Bool)
    case revert(RevertRecord)
    case reserved(ReserveAnswer)
    /// The new ask of a slot.
    case asked(SlotAsk)
    /// Slots whose leases must be cancelled before ``Command/finishUnregister(_:generation:)``.
    case ending(generation: UInt64, open: [SlotAsk])

    case added(UserTally)
    case marked(MarkTally)
    case rechecked(RecheckTally)
    /// A name was deleted that the lists of any shard may contain.
    case nameDeleted(NameState)
    /// The job's number in this shard.
    case jobStarted(UInt64)
    case granted(LeaseRecord)
    /// No bucket was available. The lease id is refused permanently.
    case nothingToGrant
    /// The result of `fence` or `cancel`: the lease if it was granted (`fence` only). Otherwise the id cannot be
    /// granted any more.
    case fenced(granted: LeaseRecord?)
    case reported(ReportReceipt)
    case renewed(deadline: Timestamp)
}

/// Why a command or query was refused. Each maps to one problem of the interface.
package enum CheckRefusal: Error, Hashable, Sendable {
    case unauthenticated
    /// The lease belongs to another client. The caller must be authenticated at its home shard before it is told this.
    case notYours
    /// No such live lease, and none remembered.
    case leaseGone
    /// The client has given the lease back. Repeating that succeeds; all other calls fail.
    case givenBack
    case identityTaken(field: String)
    case inviteRequired
    case quarantined(reason: String)
    case throttled(retryAfterSeconds: Int)
    case serviceNotInCapability
    case unknownService
    case revokedService
    case unknownUser
    /// No user has the name, but a list in any shard may.
    case possiblyListed
    /// No row of the report is of the schema of the lease's service.
    case wrongSchema
    case unknownClient
    case unknownRevert
    /// The shard has not yet adopted the state version that the command needs.
    case notConfigured
    case renewalTooEarly
    case idempotencyMismatch
    /// The cap or the usage window is reached, but the slots may be outdated. Drain the outboxes toward this shard,
    /// then repeat with `slotsConfirmed`.
    case confirmSlots
    /// Slots are still open.
    case notFinished
    /// The client registered again after the unregistration was checked.
    case registeredAgain
}

/// An *ask*: a slot's current request to one shard for a bucket.
package struct SlotAsk: Hashable, Sendable {
    package var slot: SlotID
    /// The id to grant under. It also names the shard.
    package var lease: LeaseID
    package var lane: Lane
    /// The maximum number of users, as limited by the client's usage window.
    package var allowance: Int

    package init(slot: SlotID, lease: LeaseID, lane: Lane, allowance: Int) {
        self.slot = slot
        self.lease = lease
        self.lane = lane
        self.allowance = allowance
    }
}

/// The result of a reservation.
package struct ReserveAnswer: Hashable, Sendable {
    /// min(the service's `maxOutstanding`, the capability's `maxBuckets`).
    package var cap: Int
    /// Slots of this service that were open before.
    package var outstanding: Int
    /// The new slots; fewer than asked for when clamped.
    package var slots: [SlotAsk]
    /// Seconds until the usage window has room. Set only if the window, not the cap, prevented all slots.
    package var retryAfterSeconds: Int?
    /// Whether the usage window limited the number of slots, assuming full buckets. Once the real sizes are committed,
    /// another round may open more.
    package var more = false
    /// The client has finished a bucket before.
    package var isProven = false
    /// For ``Query/mayLease(_:)``: the maximum number of users that would be reserved; 0 if no slot would be opened.
    package var users = 0
    /// For a known idempotency key: the slots that it opened, in order, including closed ones. `slots` is then empty.
    package var replay: [ReplayedSlot]?

    package init(
        cap: Int, outstanding: Int, slots: [SlotAsk], retryAfterSeconds: Int? = nil, replay: [ReplayedSlot]? = nil
    ) {
        self.cap = cap
        self.outstanding = outstanding
        self.slots = slots
        self.retryAfterSeconds = retryAfterSeconds
        self.replay = replay
    }
}

/// A slot that an earlier request with the same key opened.
package struct ReplayedSlot: Hashable, Sendable {
    /// The slot's last ask.
    package var ask: SlotAsk
    /// Whether the home shard has committed the grant. The user shard can then return the lease as it was granted.
    package var granted: Bool
    /// Whether the ask has no known outcome. The request then resumes it.
    package var undecided: Bool

    package init(ask: SlotAsk, granted: Bool, undecided: Bool) {
        self.ask = ask
        self.granted = granted
        self.undecided = undecided
    }
}

/// The result of adding users.
package struct UserTally: Hashable, Sendable {
    /// New users.
    package var added = 0
    /// Users that were there before.
    package var existing = 0
    /// New tasks.
    package var marked = 0
    /// Rows that were stored but not marked, because they are of another platform than the service's.
    package var unsuitable = 0
    /// Positions (in the command) of rows whose account id differs from the stored one; nothing of them was taken.
    package var accountMismatches: [Int] = []
    /// Positions of rows whose name is blocked.
    package var blocked: [Int] = []
    package init() {}
}

/// The result of marking users.
package struct MarkTally: Hashable, Sendable {
    /// New tasks.
    package var marked = 0
    /// Users that already had a task, including tasks raised to urgent.
    package var already = 0
    /// Names that no user has.
    package var unknown: [ScreenName] = []
    /// Users of another platform than the service's.
    package var unsuitable: [ScreenName] = []
    /// Nothing yet.
    package init() {}
}

/// The result of a recheck.
package struct RecheckTally: Hashable, Sendable {
    /// New tasks.
    package var requeued = 0
    /// Users whose task still waits or runs.
    package var running = 0
    /// Names that no user has.
    package var unknown: [ScreenName] = []
    /// Users of another platform than the service's.
    package var unsuitable: [ScreenName] = []
    /// Nothing yet.
    package init() {}
}
