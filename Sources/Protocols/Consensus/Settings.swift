/// Timeouts and flow control limits. Replicas of a group should use the same values, but differences are safe.
package struct Settings: Hashable, Sendable {
    /// The minimum election timeout. Each timeout is random, up to twice this value. It must be several times
    /// `heartbeatInterval` and far above a network round trip (Raft, section 5.6).
    package var electionTimeout: Duration
    /// The time between a leader's heartbeats.
    package var heartbeatInterval: Duration
    /// Maximum bytes of entries per append. One entry always fits.
    package var appendBytes: Int
    /// Maximum entries per append.
    package var appendEntries: Int
    /// Maximum unacknowledged appends per follower.
    package var inflightMessages: Int
    /// Maximum unacknowledged bytes per follower.
    package var inflightBytes: Int
    /// Maximum bytes that a leader has accepted but not applied. Further proposals are refused.
    package var unappliedBytes: Int
    /// Maximum entries that a leader has accepted but not applied.
    package var unappliedEntries: Int
    /// Maximum bytes of committed entries per ``Ready``.
    package var committedBytes: Int
    /// Maximum committed entries per ``Ready``.
    package var committedEntries: Int
    /// Whether followers are told at once that a command is committed. Otherwise the next append or heartbeat tells them,
    /// which saves nearly half of the appends.
    package var sendsCommitAtOnce: Bool = true
    /// If set, the voters that a commit does not need get entries with the next heartbeat, instead of at once.
    package var sparing: Sparing?

    /// The defaults suit replicas in one region. An fsync or a pause can take hundreds of milliseconds, so the election
    /// timeout is a second, or six heartbeats. An append holds two of the largest commands. What is in flight takes
    /// 30 ms at 1 Gbit/s, more than a round trip. What is unapplied is about one second of a busy shard.
    /// The heartbeat interval has no default, because it must fit the caller's timers.
    package init(
        electionTimeout: Duration = .milliseconds(1000),
        heartbeatInterval: Duration,
        appendBytes: Int = 512 * 1024,
        appendEntries: Int = 1024,
        inflightMessages: Int = 64,
        inflightBytes: Int = 4 * 1024 * 1024,
        unappliedBytes: Int = 16 * 1024 * 1024,
        unappliedEntries: Int = 16384,
        committedBytes: Int = 1024 * 1024,
        committedEntries: Int = 1024
    ) {
        self.electionTimeout = electionTimeout
        self.heartbeatInterval = heartbeatInterval
        self.appendBytes = appendBytes
        self.appendEntries = appendEntries
        self.inflightMessages = inflightMessages
        self.inflightBytes = inflightBytes
        self.unappliedBytes = unappliedBytes
        self.unappliedEntries = unappliedEntries
        self.committedBytes = committedBytes
        self.committedEntries = committedEntries
    }
}

/// The fixed limits of a group.
package enum Limits {
    /// Bytes counted per entry besides its payload: index, term and framing, rounded up.
    static let entryOverhead = 32
    /// Maximum command size. One entry should delay heartbeats only briefly (256 KiB take 2 ms on a 1 Gbit/s link).
    package static let commandBytes = 256 * 1024
    /// Maximum number of voters. More would add latency for little gain.
    package static let voters = 7
    /// Maximum number of replicas, including learners.
    package static let replicas = 32
    /// Maximum number of reads that wait at one leader.
    static let pendingReads = 4096
}
