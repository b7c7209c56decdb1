import Consensus
import Coordinator
import HashRing
import ShardMessages

/// The state of a node that survives `kill -9`.
struct SimulatedDisk {
    /// One log for each replica on this node.
    private(set) var logs: [GroupKey: SimulatedLog] = [:]
    /// The registry as last written.
    private(set) var image: RegistryImage?
    var files: [ShardFileName: ShardFileContents] = [:]
    /// Whether a start finds `node.db` damaged.
    var isLogDamaged: Bool = false

    init() {}

    /// The disk of the founding node, which is the only voter of every group.
    init(founding groups: [GroupKey], replica: ReplicaID) {
        for group in groups {
            logs[group] = SimulatedLog(replica: replica, configuration: Configuration(voters: [replica]))
        }
    }

    /// The disk of a joining node: the registry that it was given and an empty replica of the registry's group.
    init(joining image: [UInt8], replica: ReplicaID) {
        self.image = RegistryImage(applied: .zero, bytes: image)
        logs[.registry] = SimulatedLog(replica: replica, configuration: Configuration(voters: []))
    }

    /// Performs one durable write. `received` holds the snapshots that are waiting to be installed.
    mutating func write(_ write: GroupWrite, received: inout [String: [UInt8]]) throws(InvalidWrite) {
        if let replica = write.create {
            logs[write.group] = SimulatedLog(
                replica: replica, configuration: Configuration(voters: []), generation: write.generation)
        }
        if write.remove {
            logs[write.group] = nil
            return
        }
        if let install = write.install { try place(install, of: write.group, received: &received) }
        if let image = write.registry { self.image = image }
        guard logs[write.group] != nil else {
            throw InvalidWrite("\(write.group) is written, but this node has no replica of it")
        }
        try logs[write.group]?.write(write)
    }

    /// Turns a received snapshot into the shard's file.
    private mutating func place(
        _ install: GroupWrite.Installation, of group: GroupKey, received: inout [String: [UInt8]]
    ) throws(InvalidWrite) {
        guard case .shard(let shard) = group else { return }
        guard let path = install.path, let contents = received.removeValue(forKey: path) else {
            throw InvalidWrite(
                "\(group): a snapshot is installed from \(install.path ?? "no file"), which is not there")
        }
        files[ShardFileName(shard: shard, generation: install.generation)] = ShardFileContents(
            committed: contents, durable: contents)
    }

    mutating func compact(_ group: GroupKey, through index: LogIndex, _ configuration: Configuration) {
        logs[group]?.compact(through: index, configuration)
    }

    mutating func continueAlone(_ group: GroupKey, after mark: LogMark) { logs[group]?.continueAlone(after: mark) }

    /// Drops the group's entries after `index`.
    mutating func loseEntries(of group: GroupKey, after index: LogIndex = .zero) {
        logs[group]?.loseEntries(after: index)
    }

    /// Resets the shard files to their last checkpoint.
    mutating func losePower() {
        files = files.mapValues { ShardFileContents(committed: $0.durable, durable: $0.durable, damage: $0.damage) }
    }

    /// Deletes files that no group refers to, as every start does.
    mutating func deleteOrphans() {
        files = files.filter { logs[.shard($0.key.shard)]?.generation == $0.key.generation }
    }
}

// MARK: Files

/// The stored log of one replica.
struct SimulatedLog: Sendable {
    let replica: ReplicaID
    private(set) var hardState = HardState()
    private(set) var base = LogMark.zero
    /// The configuration at `base`, or a later one.
    private(set) var configuration: Configuration
    private(set) var entries: [Entry] = []
    /// The generation of the shard's file.
    private(set) var generation: UInt64

    init(replica: ReplicaID, configuration: Configuration, generation: UInt64 = 1) {
        self.replica = replica
        self.configuration = configuration
        self.generation = generation
    }

    var last: LogIndex { entries.last?.index ?? base.index }

    mutating func write(_ write: GroupWrite) throws(InvalidWrite) {
        if let install = write.install {
            base = install.snapshot.mark
            configuration = install.snapshot.configuration
            entries = []
            generation = install.generation
        }
        if let hardState = write.hardState { self.hardState = hardState }
        if let from = write.truncateFrom { entries.removeAll { $0.index >= from } }
        for entry in write.entries {
            guard entry.index == last.next else {
                throw InvalidWrite("\(write.group): entry \(entry.index) is written after \(last)")
            }
            entries.append(entry)
        }
    }

    /// Drops the entries up to and including `index`. `configuration` is the one at that index, or a later one.
    mutating func compact(through index: LogIndex, _ configuration: Configuration) {
        guard let last = entries.last(where: { $0.index <= index }) else { return }
        base = LogMark(index: last.index, term: last.term)
        self.configuration = configuration
        entries.removeAll { $0.index <= index }
    }

    mutating func loseEntries(after index: LogIndex) { entries.removeAll { $0.index > index } }

    /// Begins a new log with this replica as the only voter.
    mutating func continueAlone(after mark: LogMark) {
        base = mark
        hardState = HardState(term: mark.term, commit: mark.index)
        configuration = Configuration(voters: [replica])
        entries = []
    }

    /// The state from which consensus restarts.
    func restored(applied: LogIndex) -> Restored {
        Restored(
            hardState: hardState, base: base, configuration: configuration, entries: entries, applied: applied)
    }
}

struct ShardFileName: Hashable {
    var shard: ShardID
    var generation: UInt64
}

/// The bytes of a shard file. `nil` stands for an empty file.
struct ShardFileContents {
    /// The last commit, which survives a crash of the process.
    var committed: [UInt8]?
    /// The last checkpoint, which survives a power loss.
    var durable: [UInt8]?
    /// What the checksums will find: ``Damage/shard`` or ``Damage/page``.
    var damage: Damage?
}

// MARK: Failures

/// The reason why writes to a disk fail.
enum DiskFailure: Sendable {
    /// Writes that fit into existing pages still succeed. A failed write leaves nothing behind.
    case full
    /// Every write fails with an I/O error. A prefix of it may still reach the disk.
    case failing
}

/// Damage to the files of a stopped node. A flipped bit, a zeroed or outdated page and a cut file all show as a wrong
/// checksum, so the cases differ in where and when the node finds that.
package enum Damage: CaseIterable, Sendable {
    /// The log file is corrupt.
    case log
    /// The log has lost its end, including entries that a shard file has applied.
    case endOfLog
    /// A shard file cannot be opened.
    case shard
    /// A page of a shard file is damaged. Any query, entry, copy or background check may be the first to read it.
    case page
    /// A shard file is empty or missing.
    case wholeShard
    /// A shard file has lost everything after its last checkpoint.
    case endOfShard
}

/// A write that no log can accept. It shows a bug in the coordinator.
struct InvalidWrite: Error {
    let reason: String

    init(_ reason: String) { self.reason = reason }
}
