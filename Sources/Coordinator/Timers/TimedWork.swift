import HashRing

/// The coordinator's timers.
enum TimedWork: Hashable, Sendable {
    /// Tick a Raft group.
    case group(GroupKey)
    /// A request has timed out.
    case request(RequestID)
    /// Wake an operation.
    case operation(OperationID)
    /// Send the queued `granted` commands to this home shard.
    case settlements(ShardID)
    /// Acknowledge this pair's delivered events.
    case acknowledgement(OutboxPair)
    /// Retry a failed delivery.
    case delivery(OutboxPair)
    /// Write and send network usage.
    case sources
    /// Send the queued access times to this home shard.
    case touches(ShardID)
    /// Check this shard's leases for expiry.
    case expiry(ShardID)
    case purge(ShardID)
    case job(ShardID)
    /// A remote call has timed out.
    case call(CallID)
    /// A former leader did not report a command's outcome in time.
    case abandonedCall(CallID, at: NodeID)
    /// A call has waited long enough for a leader.
    case parkedCall(CallID)
    /// A request has waited long enough for a leader.
    case parkedRequest(RequestID, position: Int)
    /// The wait for this node's copy of the registry has timed out.
    case awaitedVersion
    /// Announce this node's leaderships.
    case announcement
    /// Campaign in a group that lost its leader.
    case succession(GroupKey)
    /// Take the group's next rebalancing step.
    case rebalancing(GroupKey)
    /// Tick the membership protocol.
    case gossip
    /// Check the members, if this node leads the registry.
    case memberWatch
    /// The wait for proposals from an ended leadership has timed out.
    case proposalOutcome(GroupKey)
    /// Check whether the group's remote leader is silent.
    case watch(GroupKey)
    /// Continue the leadership transfers of a shutdown.
    case handover
}
