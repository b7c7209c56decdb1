import Coding
import Consensus
import Coordinator
import Foundation
import HashRing
import Shard
import ShardMessages
import ShardStore
import Values
import Wire

/// `dmcheck shard recover`: makes this folder's replicas the only voters of groups that lost their majority for good.
///
/// Every entry in a replica's log is treated as committed, because no majority is left to decide. Index and term then
/// jump by ``step``. So the replica rejects all former leaders, and an old replica that returns cannot mistake its log
/// for a prefix of the new one: it receives a snapshot.
package enum Recovery {
    /// Number of indexes and terms to skip. No replica can be that far ahead, and it is small compared with the range
    /// of 2^47.
    static let step: UInt64 = 1 << 20

    /// Recovers the folder's shards. The node must be stopped. An interrupted recovery can be run again.
    ///
    /// - Parameters:
    ///   - gone: names of the members that are lost for good; `nil` means all other members.
    ///   - shards: if there are any, only these shards are recovered. Their replicas on `gone` count as lost, but those
    ///     members stay, and get new copies.
    ///   - healthy: what ``MajorityProbe`` has found. The recovery is refused if it would overwrite such a shard.
    /// - Throws: an error whose `description` is the line to print.
    package static func run(
        _ path: String, gone: [String]?, shards: [String] = [], healthy: Set<ShardID> = [], at moment: String
    ) throws
        -> RecoveryReport
    {
        PrivateFile.makePrivateByDefault()
        let folder = DataFolder(path: path)
        try folder.becomeUser()
        guard PrivateFile.names(in: folder.path).contains("node.db") else { throw RecoveryError.noNode(folder: path) }
        try FirstReleaseFolder.refuse(folder)
        let lock = try FolderLock(path: folder.processNumber)
        defer { withExtendedLifetime(lock) {} }
        let isLastNode: Bool = gone == nil && shards.isEmpty
        // Opening a log that has lost its end already changes the folder.
        try refuse(healthy: isLastNode ? healthy : healthy.intersection(shards.compactMap { ShardID($0) }))
        let (log, isShort): (NodeLog, Bool) = try openLog(in: folder, acceptingLoss: isLastNode)
        guard let node = try log.value(for: IdentityKey.node.rawValue).flatMap(NodeID.init),
            let cluster = try log.value(for: IdentityKey.cluster.rawValue)
        else { throw RecoveryError.noNode(folder: path) }
        let replicas = try log.groups().map { try SurvivingReplica($0, Founding.records(of: $0, in: log)) }
        var registry = try registry(of: replicas, in: log, folder)
        guard let own = registry.member(node) else { throw RecoveryError.noRegistry(folder: path) }
        let lost = try lostNodes(gone, registry, node)
        let wanted = try shards.map { id throws(RecoveryError) in
            guard let shard = ShardID(id), let replica = replicas.first(where: { $0.shard == shard && !$0.isEmpty })
            else {
                throw .noReplica(shard: id)
            }
            return replica.key
        }
        let isLogBehind: Bool = isLastNode && (isShort || replicas.contains { isAheadOfLog($0, folder) })
        let chosen =
            try isLogBehind
            ? replicas.filter { !$0.isEmpty }
            : choose(replicas.filter { wanted.isEmpty || wanted.contains($0.key) }, registry, lost)
        try refuse(healthy: healthy.intersection(chosen.compactMap(\.shard)))
        if registry.stateVersion < StateVersion.recoveryEvents {
            guard shards.isEmpty else { throw RecoveryError.unfinishedUpgrade }
            // An older program could not read the events that a recovered shard sends.
            let others = registry.members.filter { $0.node != node && !lost.contains($0.node) }
            if let old = others.first(where: { $0.stateVersion < StateVersion.recoveryEvents }) {
                throw RecoveryError.olderSurvivor(name: old.name)
            }
        }
        if shards.isEmpty { try refuseIfNothingIsLeft(replicas, registry, lost) }

        // Verify every file before changing any, so that a damaged one leaves the folder as it was.
        for replica in chosen {
            if case .shard(let shard) = replica.key { try openShard(shard, of: replica, registry, folder).checkFile() }
        }
        if chosen.contains(where: { $0.key == .registry }) { registry.skipNumbers(step) }
        var writes: [LogWrite] = []
        for replica in chosen { writes.append(try write(for: replica, registry, folder)) }
        try reconcile(chosen, registry, folder)
        try log.write(writes)
        try log.checkpoint()
        if shards.isEmpty { PrivateFile.remove(folder.damageMarker) }
        let report = RecoveryReport(
            at: moment, cluster: cluster, node: own.name,
            gone: registry.members.filter { shards.isEmpty && lost.contains($0.node) }.map(\.name),
            groups: replicas.map { replica in
                RecoveryReport.Group(
                    name: replica.name, outcome: chosen.contains { $0.key == replica.key } ? .recovered : .leftAlone,
                    lastEntry: replica.last, committedEntry: min(replica.stored.hardState.commit, replica.last))
            }, hasClusterSecret: registry.members.contains { !$0.secretDigest.isEmpty })
        try note(report, in: folder)
        return report
    }

    /// A log that has lost its end has also forgotten votes, so it must never meet the other replicas again. Once it is
    /// opened, only the damage marker shows the loss. That marker stays until the recovery is complete.
    private static func openLog(in folder: DataFolder, acceptingLoss: Bool) throws -> (log: NodeLog, isShort: Bool) {
        do {
            try refuseIfUnfinished(in: folder)
            return (try NodeLog(path: folder.log), false)
        } catch StoreError.corrupt(let file, _) where acceptingLoss && file.hasSuffix("-wal") {
            try DamageMarker.unfinishedRecovery.write(in: folder)
            return (try NodeLog(path: folder.log, acceptingLoss: true), true)
        }
    }

    /// Throws if a recovery has opened a log that has lost its end, and was then refused or interrupted.
    static func refuseIfUnfinished(in folder: DataFolder) throws {
        guard try DamageMarker.read(in: folder)?.state == .unfinishedRecovery else { return }
        throw StoreError.corrupt(
            file: folder.log + "-wal", detail: DamageMarker.storedUnfinished)
    }

    /// Gives a member another key in the stored registry, of which `replica` must be the only voter.
    static func replaceKey(
        of node: NodeID, by key: [UInt8], in replica: SurvivingReplica, _ log: NodeLog, _ folder: DataFolder
    ) throws {
        var registry = try registry(of: [replica], in: log, folder)
        for place in registry.members.indices where registry.members[place].node == node {
            registry.members[place].key = key
        }
        // The entries with the old key leave the log, so a node that joins later gets a snapshot.
        try log.write([write(for: replica, registry, folder)])
    }

    private static func isAheadOfLog(_ replica: SurvivingReplica, _ folder: DataFolder) -> Bool {
        guard case .shard(let shard) = replica.key else { return false }
        let file: String = folder.shard(shard, generation: replica.stored.generation)
        let applied: UInt64 = (try? ShardFile.appliedIndex(ofFileAt: file)) ?? 0
        return applied > replica.last
    }

    private static func refuse(healthy shards: Set<ShardID>) throws(RecoveryError) {
        guard shards.isEmpty else { throw .healthyMajority(shards: shards.map { Int($0.rawValue) }.sorted()) }
    }

    /// Each recovered shard may have lost writes whose effects the other shards have kept.
    private static func reconcile(_ replicas: [SurvivingReplica], _ registry: Registry, _ folder: DataFolder) throws {
        // All shards are open at once.
        _ = ProcessLimits.prepare()
        var machines: [ShardID: ShardMachine] = [:]
        for replica in replicas {
            guard case .shard(let shard) = replica.key else { continue }
            machines[shard] = try openShard(shard, of: replica, registry, folder)
        }
        try ShardMachine.recover(machines, shardCount: registry.shardCount)
        for machine in machines.values { _ = try machine.checkpoint() }
    }

    /// The registry after applying all entries in this node's log.
    private static func registry(
        of replicas: [SurvivingReplica], in log: NodeLog, _ folder: DataFolder
    ) throws -> Registry {
        guard let state = try log.registryState(), let own = replicas.first(where: { $0.key == .registry }),
            !own.isEmpty
        else { throw RecoveryError.noRegistry(folder: folder.path) }
        do {
            var registry = try Registry(encoded: state.bytes)
            // A node that just joined received its image from a member, so the image is newer than its log.
            if state.applied > 0 { try registry.replay(own.commands(after: state.applied).compactMap(\.command)) }
            return registry
        } catch {
            throw RecoveryError.damaged(file: folder.log)
        }
    }

    private static func lostNodes(
        _ gone: [String]?, _ registry: Registry, _ own: NodeID
    ) throws(RecoveryError) -> Set<NodeID> {
        guard let gone else { return Set(registry.members.map(\.node).filter { $0 != own }) }
        var lost: Set<NodeID> = []
        for name in gone {
            guard let member = registry.member(named: name), member.node != own else { throw .unknownNode(name: name) }
            lost.insert(member.node)
        }
        return lost
    }

    /// Selects the groups in which this node's replica becomes the only voter.
    private static func choose(
        _ replicas: [SurvivingReplica], _ registry: Registry, _ lost: Set<NodeID>
    ) throws(RecoveryError) -> [SurvivingReplica] {
        var chosen: [SurvivingReplica] = []
        for replica in replicas {
            let holders = registry.replicas(of: replica.key)
            let survivors = Set(holders.filter { !lost.contains($0.node) }.map(\.id)).union([replica.id])
            switch replica.candidacy(among: survivors) {
            case .leftAlone: continue
            case .alone: chosen.append(replica)
            case .among(let others):
                let nodes = holders.filter { others.contains($0.id) }.compactMap { registry.member($0.node)?.name }
                throw .severalSurvivors(group: replica.name, nodes: nodes)
            }
        }
        return chosen
    }

    /// Throws if a shard has no surviving replica. The cluster could never serve that shard's users.
    private static func refuseIfNothingIsLeft(
        _ replicas: [SurvivingReplica], _ registry: Registry, _ lost: Set<NodeID>
    ) throws(RecoveryError) {
        let held = Set(replicas.filter { !$0.isEmpty }.map(\.key))
        let empty = Set(replicas.filter(\.isEmpty).map { $0.id })
        let missing = ShardID.all(count: registry.shardCount).filter { shard in
            !held.contains(.shard(shard))
                && !registry.replicas(of: .shard(shard)).contains { !lost.contains($0.node) && !empty.contains($0.id) }
        }
        guard missing.isEmpty else { throw .nothingLeft(shards: missing.map(\.description)) }
    }

    private static func openShard(
        _ shard: ShardID, of replica: SurvivingReplica, _ registry: Registry, _ folder: DataFolder
    ) throws -> ShardMachine {
        try ShardMachine(
            path: folder.shard(shard, generation: replica.stored.generation), shard: shard,
            keys: ClusterKeys(registry.secrets).forShards, cluster: registry.cluster, creating: false)
    }

    /// Applies the whole log and the index jump to the shard's file, durably, and returns the matching log write. If
    /// the process stops before that write, the node refuses to start until the recovery is run again.
    private static func write(
        for replica: SurvivingReplica, _ registry: Registry, _ folder: DataFolder
    ) throws -> LogWrite {
        let term = replica.lastTerm + step
        var next = replica.last + step
        var state: LogWrite.RegistryState?
        switch replica.key {
        case .registry: state = LogWrite.RegistryState(applied: next, bytes: registry.encoded())
        case .shard(let shard):
            let machine = try openShard(shard, of: replica, registry, folder)
            next = max(next, machine.appliedIndex + 1)
            _ = try machine.apply(replica.commands(after: machine.appliedIndex) + [(next, term, nil)])
            _ = try machine.checkpoint()
        }
        return LogWrite(
            group: replica.stored.group, hardState: LogWrite.HardState(term: term, vote: 0, commit: next),
            registryState: state,
            install: LogWrite.Installation(
                baseIndex: next, baseTerm: term, configuration: Configuration(voters: [replica.id]).encoded(),
                generation: replica.stored.generation))
    }

    /// Appends a line to `recoveries.log` of the folder.
    private static func note(_ report: RecoveryReport, in folder: DataFolder) throws {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        let line = try encoder.encode(report) + [0x0A]
        let path = folder.recoveries
        try PrivateFile.write((try PrivateFile.read(path) ?? []) + line, to: path)
    }
}

extension DataFolder {
    /// The history of recoveries in this folder, one JSON line each.
    var recoveries: String { path + "/recoveries.log" }
}

/// A replica read from a data folder, with its whole log and its latest configuration.
struct SurvivingReplica {
    let key: GroupKey
    let stored: StoredGroup
    let entries: [Entry]
    /// The last configuration in the log, applied or not.
    let configuration: Configuration

    init(_ stored: StoredGroup, _ records: [LogRecord]) throws(RecoveryError) {
        let damaged = RecoveryError.damaged(file: "node.db")
        guard var configuration = try? Configuration(encoded: stored.configuration) else { throw damaged }
        entries = records.compactMap(LogCodec.entry)
        guard entries.count == records.count else { throw damaged }
        for case .configuration(let change) in entries.map(\.payload) { configuration = change }
        key = ShardID(rawValue: stored.group.rawValue).map(GroupKey.shard) ?? .registry
        self.stored = stored
        self.configuration = configuration
    }

    var id: ReplicaID { ReplicaID(stored.replica) }
    var shard: ShardID? { ShardID(rawValue: stored.group.rawValue) }
    var last: UInt64 { entries.last?.index.rawValue ?? stored.baseIndex }
    var lastTerm: UInt64 { max(stored.hardState.term, entries.last?.term.rawValue ?? stored.baseTerm) }
    /// Whether the replica is new and has received no entries or configuration.
    var isEmpty: Bool { last == 0 || configuration.replicas.isEmpty }

    var name: String {
        switch key {
        case .registry: "registry"
        case .shard(let shard): "shard \(shard)"
        }
    }

    /// The entries after `index`, in order. `command` is `nil` for entries that do not change the state machine.
    func commands(after index: UInt64) -> [(index: UInt64, term: UInt64, command: [UInt8]?)] {
        entries.filter { $0.index.rawValue > index }.map { entry in
            guard case .command(let bytes) = entry.payload else {
                return (entry.index.rawValue, entry.term.rawValue, nil)
            }
            return (entry.index.rawValue, entry.term.rawValue, bytes)
        }
    }

    /// Decides whether this replica should become the only voter.
    ///
    /// - Parameter survivors: the group's replicas on surviving nodes, including this one.
    func candidacy(among survivors: Set<ReplicaID>) -> Candidacy {
        if isEmpty || configuration.hasQuorum(survivors.contains) { return .leftAlone }
        let voters = configuration.replicas.filter { configuration.isVoter($0) && survivors.contains($0) }
        // If no voter survived, fall back to the learners.
        let candidates = voters.isEmpty ? configuration.learners.filter(survivors.contains) : voters
        guard candidates.contains(id) else { return .leftAlone }
        let others = candidates.filter { $0 != id }
        return others.isEmpty ? .alone : .among(others)
    }

    enum Candidacy: Hashable {
        /// The group has a majority, or this replica is not a candidate.
        case leftAlone
        /// This replica is the only candidate.
        case alone
        /// These replicas are candidates too.
        case among([ReplicaID])
    }
}

/// The outcome of a recovery for each group in a data folder.
package struct RecoveryReport: Codable, Hashable, Sendable {
    /// The outcome for one group.
    package struct Group: Codable, Hashable, Sendable {
        /// The action taken for a group.
        package enum Outcome: String, Codable, Hashable, Sendable {
            /// This node's replica is the only voter now.
            case recovered
            /// Unchanged: the group still has a majority, or another replica must recover it.
            case leftAlone
        }

        /// `registry` or `shard N`.
        package var name: String
        /// The action taken.
        package var outcome: Outcome
        /// The last index in this replica's log. Later entries are lost, even if other replicas committed them.
        package var lastEntry: UInt64
        /// The last index known to be committed. Later entries are kept, although they may never have been
        /// acknowledged.
        package var committedEntry: UInt64
    }

    /// The time of the recovery, in RFC 3339 format.
    package var at: String
    /// The cluster's id.
    package var cluster: String
    /// The name of the recovered node.
    package var node: String
    /// Names of the members that were treated as lost.
    package var gone: [String]
    /// The groups, starting with the registry.
    package var groups: [Group]
    /// Whether nodes can join with a cluster secret. Such a node replaces the lost member of its name by itself.
    package var hasClusterSecret: Bool

    /// How many groups were changed.
    package var recovered: Int { groups.count { $0.outcome == .recovered } }
}

/// Why a folder's shards are not recovered. The description says what to do about it.
package enum RecoveryError: Error, Hashable, Sendable {
    /// There is no node in that folder.
    case noNode(folder: String)
    /// The node has no copy of the registry yet.
    case noRegistry(folder: String)
    /// The name does not belong to another member.
    case unknownNode(name: String)
    /// The node has no data of a shard that was named.
    case noReplica(shard: String)
    /// The group has other surviving replicas. Recovering it on two nodes would split it.
    case severalSurvivors(group: String, nodes: [String])
    /// These shards have no surviving replica with data.
    case nothingLeft(shards: [String])
    /// Running members have good copies of these shards, which may be newer.
    case healthyMajority(shards: [Int])
    /// The other members may not understand what a recovered shard tells them.
    case unfinishedUpgrade
    case olderSurvivor(name: String)
    /// The log cannot be decoded.
    case damaged(file: String)
}

extension RecoveryError: CustomStringConvertible {
    /// What is wrong, and what to do.
    package var description: String {
        switch self {
        case .noNode(let folder): "\(folder) is not a node's data folder: name one with --data"
        case .noRegistry(let folder):
            "the node in \(folder) had not finished joining: recover on another one, or restore a backup"
        case .unknownNode(let name): "no other member is called \(name): dmcheck node list shows the members"
        case .noReplica(let shard):
            "this node has no replica of shard \(shard): dmcheck shard list shows which nodes have one"
        case .severalSurvivors(let group, let nodes):
            "\(group) is also on \(nodes.joined(separator: ", ")) and has no majority: recover on the one that is furthest "
                + "ahead, name all others with --gone, and start those again with empty folders"
        case .nothingLeft(let shards):
            "no replica is left of shard \(shards.joined(separator: ", ")): recover on a node that has one, or restore a backup"
        case .healthyMajority(let shards):
            "the other nodes answer, and a majority has good copies of shard "
                + "\(shards.map(\.description).joined(separator: ", ")), so nothing was changed: "
                + "start this node, and see what dmcheck node list advises"
        case .unfinishedUpgrade:
            "--shard needs this release on every node, so nothing was changed: start all nodes with it, wait a minute, "
                + "then stop this node and try again. If a member cannot return, see \"A majority is lost\" in Runbooks.md"
        case .olderSurvivor(let name):
            "\(name) has last run an older release, so nothing was changed: recover with that release, and upgrade afterwards"
        case .damaged(let file): "\(file) contains unreadable data: use the version that wrote it, or restore a backup"
        }
    }
}
