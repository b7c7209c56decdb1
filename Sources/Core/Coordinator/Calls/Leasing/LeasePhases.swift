extension LeaseExchange {
    /// What the request waits for.
    enum Phase: Sendable {
        /// The end of another request with the same key.
        case queued
        /// Its turn on a node that is at its capacity.
        case paced
        /// The home shard's check, which commits nothing. With `thenReserves`, the attempt goes on if the check passes.
        case checking(thenReserves: Bool)
        /// So many previews. The attempt then wants room for `users`. Without `knowsClient`, they assume the fewest rights.
        case previewing(pending: Int, users: Int, knowsClient: Bool)
        /// Room for so many users in the network's budget.
        case counting(wanted: Int)
        /// The home shard's commit of the reservation.
        case reserving
        /// The delivery of pending events to the home shard. The cap seems to be reached, but leases may have just ended.
        case draining
        /// The outcome of each slot. Decided slots stay, because a reply names its slot by position.
        case filling([SlotFilling])
        /// New work, or the end of the long poll.
        case waiting
    }

    enum Step {
        case turn, checked, counted, reserved, drained, due
        case previewed(ShardLane)
        /// The slot at this position has got its preview.
        case slotPreviewed(Int, ShardLane)
        /// A command for the slot at this position has an outcome.
        case slot(Int)
        /// The shard has said whether it granted the slot's lease to an earlier request.
        case recalled(Int)
    }
}
