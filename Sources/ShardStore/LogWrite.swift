/// An atomic change to one group's stored state. Its parts take effect in the order of the properties.
public struct LogWrite: Sendable {
    /// The Raft state that must survive a restart.
    public struct HardState: Hashable, Sendable {
        /// The latest term seen.
        public var term: UInt64
        /// The replica voted for in that term, or 0 for none.
        public var vote: UInt64
        /// An index known to be committed.
        public var commit: UInt64

        /// Creates a hard state.
        public init(term: UInt64, vote: UInt64, commit: UInt64) {
            self.term = term
            self.vote = vote
            self.commit = commit
        }
    }

    /// The registry's state after applying up to an index.
    public struct RegistryState: Hashable, Sendable {
        /// The index of the last entry applied.
        public var applied: UInt64
        /// The encoded registry.
        public var bytes: [UInt8]

        /// Creates a registry state.
        public init(applied: UInt64, bytes: [UInt8]) {
            self.applied = applied
            self.bytes = bytes
        }
    }

    /// A received snapshot. It replaces the group's whole log and, for a shard, its file.
    public struct Installation: Hashable, Sendable {
        /// The last entry in the snapshot.
        public var baseIndex: UInt64
        /// The term of that entry.
        public var baseTerm: UInt64
        /// The encoded configuration at that entry.
        public var configuration: [UInt8]
        /// The generation of the shard's new file, `shards/NNNN-GENERATION.db`.
        public var generation: UInt64

        /// Creates an installation.
        public init(baseIndex: UInt64, baseTerm: UInt64, configuration: [UInt8], generation: UInt64) {
            self.baseIndex = baseIndex
            self.baseTerm = baseTerm
            self.configuration = configuration
            self.generation = generation
        }
    }

    /// The group to change.
    public var group: GroupID
    /// Removes the group's replica and log, if there are any.
    public var remove = false
    /// Creates a replica with an empty log, replacing any existing one.
    public var create: StoredGroup?
    /// Discards the log and sets base, configuration and generation from a snapshot.
    public var install: Installation?
    /// Replaces the hard state when set.
    public var hardState: HardState?
    /// Deletes the records from this index on.
    public var truncateFrom: UInt64?
    /// The records to append.
    public var records: [LogRecord]
    /// Replaces the group's configuration when set.
    public var configuration: [UInt8]?
    /// Replaces the registry's state when set.
    public var registryState: RegistryState?

    /// Creates a write. Omitted parts change nothing.
    public init(
        group: GroupID, hardState: HardState? = nil, truncateFrom: UInt64? = nil, records: [LogRecord] = [],
        configuration: [UInt8]? = nil, registryState: RegistryState? = nil, create: StoredGroup? = nil,
        remove: Bool = false, install: Installation? = nil
    ) {
        self.group = group
        self.hardState = hardState
        self.truncateFrom = truncateFrom
        self.records = records
        self.configuration = configuration
        self.registryState = registryState
        self.create = create
        self.remove = remove
        self.install = install
    }
}

/// A stored log entry.
public struct LogRecord: Hashable, Sendable {
    /// The position in the log. Indices start at 1 and have no gaps.
    public var index: UInt64
    /// The term of the leader that made it.
    public var term: UInt64
    /// The type of the payload. The store does not interpret it.
    public var kind: UInt8
    /// The entry's contents.
    public var payload: [UInt8]

    /// Creates a record.
    public init(index: UInt64, term: UInt64, kind: UInt8, payload: [UInt8]) {
        self.index = index
        self.term = term
        self.kind = kind
        self.payload = payload
    }
}

/// The stored state of a group, without its records.
public struct StoredGroup: Hashable, Sendable {
    /// The group's number.
    public var group: GroupID
    /// The id of this node's replica.
    public var replica: UInt64
    /// The hard state last written.
    public var hardState: LogWrite.HardState
    /// The index of the last compacted entry, or 0 if there is none.
    public var baseIndex: UInt64
    /// The term of that entry.
    public var baseTerm: UInt64
    /// The encoded configuration last written.
    public var configuration: [UInt8]
    /// The generation of the shard's file, `shards/NNNN-GENERATION.db`. Unused for the registry.
    public var generation: UInt64

    /// Creates a group's state.
    public init(
        group: GroupID, replica: UInt64, hardState: LogWrite.HardState, baseIndex: UInt64, baseTerm: UInt64,
        configuration: [UInt8], generation: UInt64 = 1
    ) {
        self.group = group
        self.replica = replica
        self.hardState = hardState
        self.baseIndex = baseIndex
        self.baseTerm = baseTerm
        self.configuration = configuration
        self.generation = generation
    }
}

/// The number of a Raft group in the log: 0 for the registry, otherwise the number of a shard.
public struct GroupID: RawRepresentable, Hashable, Comparable, Sendable {
    /// The number.
    public let rawValue: UInt16

    /// The group of that number.
    public init(rawValue: UInt16) { self.rawValue = rawValue }

    /// Orders groups by number.
    public static func < (lhs: GroupID, rhs: GroupID) -> Bool { lhs.rawValue < rhs.rawValue }
}
