import Coding
import Consensus
import HashRing
import ShardMessages
import Values
import Wire

/// The groups that a node leads. Sent to all peers about once a second and after changes.
package struct Announcement: Sendable, PackedRecord {
    package struct LedGroup: Sendable, PackedRecord {
        package var group: GroupKey
        /// The leader's term.
        package var term: UInt64
        /// The shard's grantable work.
        package var ready: [ShardSummary.Readiness]
        /// Whether a durable job waits there.
        package var jobs: Bool
        /// The latest commit index confirmed by a quorum, if any.
        package var confirmed: Confirmation?
        package init(
            group: GroupKey, term: UInt64, ready: [ShardSummary.Readiness], jobs: Bool, confirmed: Confirmation?
        ) {
            self.group = group
            self.term = term
            self.ready = ready
            self.jobs = jobs
            self.confirmed = confirmed
        }

        package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            let (group, term, jobs) = try (coder.next(\.group), coder.next(\.term), coder.next(\.jobs))
            // A confirmed index is never 0, so 0 encodes `nil`.
            let index = try coder.next { $0.confirmed?.index ?? 0 }
            let at = try coder.next { $0.confirmed?.at ?? Timestamp(milliseconds: 0) }
            let ready = try coder.next { Counted(ReadinessMessage(ready: $0.ready)) }.value.ready
            return Self(
                group: group, term: term, ready: ready, jobs: jobs,
                confirmed: index == 0 ? nil : Confirmation(index: index, at: at))
        }
    }

    /// States that no entry after `index` was committed at the time `at`.
    package struct Confirmation: Hashable, Sendable {
        package var index: UInt64
        /// The time, by the leader's clock.
        package var at: Timestamp
        package init(index: UInt64, at: Timestamp) {
            self.index = index
            self.at = at
        }

        /// What a leader with a skewed clock announces. Followers learn how far to catch up, but no bound for stale reads.
        var undated: Confirmation { Confirmation(index: index, at: Timestamp(milliseconds: 0)) }
        var isDated: Bool { self != undated }
    }

    /// The sender's wall clock.
    package var wall: Timestamp
    /// The groups that changed, or all groups that the sender leads. If one is named twice, the later state is current.
    package var leads: [LedGroup]
    package init(wall: Timestamp, leads: [LedGroup]) {
        self.wall = wall
        self.leads = leads
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(wall: coder.next(\.wall), leads: coder.next(\.leads))
    }
}

/// A node's replicas and leaderships, used to build the cluster view.
package struct NodeReport: Sendable, PackedRecord {
    package struct Replica: Sendable, PackedRecord {
        package var group: GroupKey
        package var id: ReplicaID
        package var term: UInt64
        /// The last entry it has applied.
        package var applied: UInt64
        /// The replica's latest digest, if any.
        package var digest: Digest?
        /// Set only by an established leader.
        package var leadership: Leadership?
        package init(
            group: GroupKey, id: ReplicaID, term: UInt64, applied: UInt64, digest: Digest?, leadership: Leadership?
        ) {
            self.group = group
            self.id = id
            self.term = term
            self.applied = applied
            self.digest = digest
            self.leadership = leadership
        }

        package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(
                group: coder.next(\.group), id: coder.next(\.id), term: coder.next(\.term),
                applied: coder.next(\.applied), digest: coder.next(\.digest), leadership: coder.next(\.leadership))
        }
    }

    /// A digest of a shard's contents.
    package struct Digest: Hashable, Sendable, PackedRecord {
        /// The index of the `digest` command.
        package var index: UInt64
        package var bytes: [UInt8]
        package init(index: UInt64, bytes: [UInt8]) {
            self.index = index
            self.bytes = bytes
        }

        package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(index: coder.next(\.index), bytes: coder.next(\.bytes))
        }
    }

    /// A leader's view of its group.
    package struct Leadership: Sendable, PackedRecord {
        /// The current Raft configuration.
        package var configuration: Configuration
        /// The learners that have not caught up, with their match indexes.
        package var catchingUp: [(replica: ReplicaID, match: UInt64)]
        /// The end of the log.
        package var lastIndex: UInt64
        package init(
            configuration: Configuration, catchingUp: [(replica: ReplicaID, match: UInt64)], lastIndex: UInt64
        ) {
            self.configuration = configuration
            self.catchingUp = catchingUp
            self.lastIndex = lastIndex
        }

        package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            let configuration = try Configuration(
                voters: coder.next(\.configuration.voters), outgoing: coder.next(\.configuration.outgoing),
                learners: coder.next(\.configuration.learners), nextLearners: coder.next(\.configuration.nextLearners))
            let learners = try coder.next { $0.catchingUp.map(Learner.init) }.map { ($0.replica, $0.match) }
            return try Self(configuration: configuration, catchingUp: learners, lastIndex: coder.next(\.lastIndex))
        }
    }

    private struct Learner: PackedRecord {
        let replica: ReplicaID
        let match: UInt64

        static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(replica: coder.next(\.replica), match: coder.next(\.match))
        }
    }

    /// A replica that makes no replication progress under the reporting leader.
    package struct Stall: Hashable, Sendable, PackedRecord {
        package var group: GroupKey
        package var replica: ReplicaID
        /// The time without progress.
        package var seconds: Int
        package init(group: GroupKey, replica: ReplicaID, seconds: Int) {
            self.group = group
            self.replica = replica
            self.seconds = seconds
        }

        package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(group: coder.next(\.group), replica: coder.next(\.replica), seconds: coder.next(\.seconds))
        }
    }

    /// A voter as the reporting leader sees it.
    package struct Follower: Hashable, Sendable, PackedRecord {
        package var group: GroupKey
        package var replica: ReplicaID
        /// The last entry that it has acknowledged to this leader.
        package var match: UInt64
        /// Whether it has not answered for a few seconds.
        package var isSilent: Bool
        package var needsSnapshot: Bool

        package init(group: GroupKey, replica: ReplicaID, match: UInt64, isSilent: Bool, needsSnapshot: Bool) {
            self.group = group
            self.replica = replica
            self.match = match
            self.isSilent = isSilent
            self.needsSnapshot = needsSnapshot
        }

        package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(
                group: coder.next(\.group), replica: coder.next(\.replica), match: coder.next(\.match),
                isSilent: coder.next(\.isSilent), needsSnapshot: coder.next(\.needsSnapshot))
        }
    }

    /// Damage that the node has found in one of its replicas. The registry stands for `node.db`.
    package struct Finding: Hashable, Sendable, PackedRecord {
        package var group: GroupKey
        package var detail: String
        package var isReplaced: Bool

        package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(group: coder.next(\.group), detail: coder.next(\.detail), isReplaced: coder.next(\.isReplaced))
        }
    }

    /// What the node's disk and network are doing.
    package struct Condition: Hashable, Sendable, NumberedRecord {
        /// Whether a read or write has not ended for a long time.
        package var isDiskStalled: Bool = false
        /// The groups whose digests are being computed.
        package var digesting: [GroupKey] = []
        /// The linked members from which no datagram arrives.
        package var unheard: [NodeID] = []
        package var findings: [Finding] = []
        /// 0 if it is not known.
        package var bytesOnDisk: Int = 0
        /// The other voters of the groups that it leads.
        package var followers: [Follower] = []
        /// The members to which it has no link.
        package var unlinked: [NodeID] = []
        package var load: DatabaseLoad?
        /// Whether it holds new leases back.
        package var isAtCapacity: Bool = false
        /// While it does, these three tell why: see ``StrainHistory/Check``.
        package var isStrained: Bool = false
        package var writeMilliseconds: Int = 0
        package var slowCopiesTo: [NodeID] = []
        package var warnings: NodeWarnings = NodeWarnings()

        package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
            // Field 5 holds only 32 bits, so a larger size follows in a field of its own.
            let small: Int = try coder.field(5, \.bytesOnDisk)
            let large: UInt64 = try coder.field(8) { $0.bytesOnDisk > Int(UInt32.max) ? UInt64($0.bytesOnDisk) : 0 }
            return try Self(
                isDiskStalled: coder.field(1, \.isDiskStalled), digesting: coder.rows(2, \.digesting),
                unheard: coder.repeated(3, \.unheard), findings: coder.rows(4, \.findings),
                bytesOnDisk: max(small, Int(clamping: large)), followers: coder.rows(6, \.followers),
                unlinked: coder.repeated(7, \.unlinked),
                load: coder.repeated(9) { $0.load.map { [$0] } ?? [] }.first,
                isAtCapacity: coder.field(10, \.isAtCapacity), isStrained: coder.field(11, \.isStrained),
                writeMilliseconds: coder.field(12, \.writeMilliseconds),
                slowCopiesTo: coder.repeated(13, \.slowCopiesTo),
                warnings: coder.repeated(14) { $0.warnings == NodeWarnings() ? [] : [$0.warnings] }.first
                    ?? NodeWarnings())
        }
    }

    /// In order of groups.
    package var replicas: [Replica]
    /// How far its clock is from its peers' median.
    package var clockOffsetMilliseconds: Int
    /// The version of its program; empty if it is not known. It is no part of the packed form: ``CallAnswer`` writes it
    /// behind the report.
    package var programVersion: String
    /// The stalled replicas. On the wire, they follow the report.
    package var stalls: [Stall]
    /// On the wire, this precedes the report, and is left out if empty.
    package var condition: Condition = Condition()
    package init(replicas: [Replica], clockOffsetMilliseconds: Int, programVersion: String = "", stalls: [Stall] = []) {
        self.programVersion = programVersion
        self.replicas = replicas
        self.clockOffsetMilliseconds = clockOffsetMilliseconds
        self.stalls = stalls
    }

    /// Whether anything is written behind the report.
    var hasAdditions: Bool { !programVersion.isEmpty || !stalls.isEmpty }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        let offset = try coder.next { Int64($0.clockOffsetMilliseconds) }
        return try Self(replicas: coder.next(\.replicas), clockOffsetMilliseconds: Int(offset))
    }
}
