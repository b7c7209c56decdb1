import API

/// What the ring's rim says about a shard. The raw values are classes of `ring.css`.
enum ShardState: String, CaseIterable {
    case complete, moving, short, leaderless

    init(_ shard: Cluster.Shard) {
        if shard.leader == nil {
            self = .leaderless
        } else if shard.underReplicated == true {
            self = .short
        } else if let move = shard.move, move.stage != "waiting" {
            self = .moving
        } else {
            self = .complete
        }
    }

    var meaning: String {
        switch self {
        case .complete: "complete"
        case .moving: "moving"
        case .short: "lacks a replica"
        case .leaderless: "no leader"
        }
    }

    var colour: String {
        switch self {
        case .complete: "good"
        case .moving, .short: "busy"
        case .leaderless: "bad"
        }
    }
}

/// What a node has of a shard. The raw values are the words of the key, and classes of `ring.css`.
enum ReplicaState: String, CaseIterable {
    case leader, follower, arriving, leaving, missing

    /// `nil` if the node neither has the shard nor is to get it.
    init?(of shard: Cluster.Shard, on member: Cluster.Member) {
        let replica: Cluster.Replica? = shard.replicas.first { $0.node == member.name }
        let isWanted: Bool = shard.target.contains(member.name)
        guard replica != nil || isWanted else { return nil }
        let isDamaged: Bool = (member.damage ?? []).contains { !$0.replaced && $0.shard == shard.id }
        // Outside a move, a learner is a permanent copy, as in a cluster of two nodes.
        let isCatchingUp: Bool = replica?.role == "learner" && ["adding", "copying"].contains(shard.move?.stage)
        if member.isGone || member.diskStalled == true || isDamaged || replica?.fault != nil {
            self = .missing
        } else if shard.leader == member.name {
            self = .leader
        } else if !isWanted {
            self = .leaving
        } else if replica == nil || isCatchingUp {
            self = .arriving
        } else {
            self = .follower
        }
    }

    /// The share of its track's width that it fills. Leaders stand out by size, even in a thin slice.
    var thickness: Double {
        switch self {
        case .leader: 0.88
        case .missing, .arriving: 0.62
        case .follower, .leaving: 0.4
        }
    }
}

extension ClusterStatus {
    var colour: String {
        switch self {
        case .healthy: "good"
        case .degraded: "busy"
        case .unavailable: "bad"
        }
    }
}
