/// An atomic change to one group's stored state. Its parts take effect in the order of the properties.
package struct LogWrite: Sendable {
    /// The Raft state that must survive a restart.
    package struct HardState: Hashable, Sendable {
        /// The latest term seen.
        package var term: UInt64
        /// The replica voted for in that term, or 0 for none.
        package var vote: UInt64
        /// An index known to be committed.
        package var commit: UInt64

        /// Creates a hard state.
        package init(term: UInt64, vote: UInt64, commit: UInt64) {
            self.term = term
            self.vote = vote
            self.commit = commit
        }
    }

    /// The registry's state after applying up to an index.
    package struct RegistryState: Hashable, Sendable {
        /// The index of the last entry applied.
        package var applied: UInt64
        /// The encoded registry.
        package var bytes: [UInt8]

        /// Creates a registry state.
        package init(applied: UInt64, bytes: [UInt8]) {
            self.applied = applied
            self.bytes = bytes
        }
    }

    /// A received snapshot. It replaces the group's whole log and, for a shard, its file.
    package struct Installation: Hashable, Sendable {
        /// The last entry in the snapshot.
        package var baseIndex: UInt64
        /// The term of that entry.
        package var baseTerm: UInt64
        /// The encoded configuration at that entry.
        package var configuration: [UInt8]
        /// The generation of the shard's new file, `shards/NNNN-GENERATION.db`.
        package var generation: UInt64

        /// Creates an installation.
        package init(baseIndex: UInt64, baseTerm: UInt64, configuration: [UInt8], generation: UInt64) {
            self.baseIndex = baseIndex
            self.baseTerm = baseTerm
            self.configuration = configuration
            self.generation = generation
        }
    }

    /// The group to change.
    package var group: GroupID
    /// Removes the group's replica and log, if there are any.
    package var remove = false
    /// Creates a replica with an empty log, replacing any existing one.
    package var create: StoredGroup?
    /// Discards the log and sets base, configuration and generation from a snapshot.
    package var install: Installation?
    /// Replaces the hard state when set.
    package var hardState: HardState?
    /// Deletes the records from this index on.
    package var truncateFrom: UInt64?
    /// The records to append.
    package var records: [LogRecord]
    /// Replaces the group's configuration when set.
    package var configuration: [UInt8]?
    /// Replaces the registry's state when set.
    package var registryState: RegistryState?

    /// Creates a write. Omitted parts change nothing.
    package init(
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
package struct LogRecord: Hashable, Sendable {
    /// The position in the log. Indices start at 1 and have no gaps.
    package var index: UInt64
    /// The term of the leader that made it.
    package var term: UInt64
    /// The type of the payload. The store does not interpret it.
    package var kind: UInt8
    /// The entry's contents.
    package var payload: [UInt8]

    /// Creates a record.
    package init(index: UInt64, term: UInt64, kind: UInt8, payload: [UInt8]) {
        self.index = index
        self.term = term
        self.kind = kind
        self.payload = payload
    }
}

/// The stored state of a group, without its records.
package struct StoredGroup: Hashable, Sendable {
    /// The group's number.
    package var group: GroupID
    /// The id of this node's replica.
    package var replica: UInt64
    /// The hard state last written.
    package var hardState: LogWrite.HardState
    /// The index of the last compacted entry, or 0 if there is none.
    package var baseIndex: UInt64
    /// The term of that entry.
    package var baseTerm: UInt64
    /// The encoded configuration last written.
    package var configuration: [UInt8]
    /// The generation of the shard's file, `shards/NNNN-GENERATION.db`. Unused for the registry.
    package var generation: UInt64

    /// Creates a group's state.
    package init(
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
package struct GroupID: RawRepresentable, Hashable, Comparable, Sendable {
    /// The number.
    package let rawValue: UInt16

    /// The group of that number.
    package init(rawValue: UInt16) { self.rawValue = rawValue }

    /// Orders groups by number.
    package static func < (lhs: GroupID, rhs: GroupID) -> Bool { lhs.rawValue < rhs.rawValue }
}

extension GroupID: ColumnProxy {}
