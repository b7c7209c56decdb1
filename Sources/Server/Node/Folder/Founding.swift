import Coding
import Consensus
import Coordinator
import Cryptography
import Foundation
import HashRing
import Logging
import Routes
import ShardMessages
import ShardStore
import Values
import Wire

import enum API.ProgramVersion

/// A node's stored state, read from its folder at start or created for an empty folder.
struct StoredNodeState: Sendable {
    let identity: IdentityFile
    let node: NodeID
    /// The replication factor chosen when the cluster was founded.
    let replicas: Int
    let keys: ClusterKeys
    /// The initial operators of a new registry; empty once the registry exists.
    let operators: [Registry.Operator]
    let groups: [StoredGroup]
    let records: [[LogRecord]]
    let registry: LogWrite.RegistryState?
    /// What was wrong with `node.db`, if this start has replaced it.
    var replacedLog: String?
}

/// Keys of the node's identity values in `node.db`.
enum IdentityKey: String {
    case node, cluster, shards, replicas, placementKey, tombstoneKey, starts
}

/// Opens a data folder. If it is empty, founds a new cluster or joins one.
///
/// Founding writes the identity and the initial Raft configurations in one transaction, so it is safe to interrupt. The
/// next attempt rewrites the operator token, which is written before. `node.json` is derived afterwards.
enum Founding {
    /// The name of the operator whose token the founding node keeps.
    static let operatorName = "admin"
    private static let defaultShards: Int = 16
    private static let defaultReplicas: Int = 3

    static func open(
        _ configuration: NodeConfiguration, in folder: DataFolder, logger: Logger
    ) async throws -> StoredNodeState {
        // Nobody reads the `node.json` of a private node, and nobody mixes its files with those of another node.
        let known = configuration.isPrivate ? nil : try IdentityFile.read(folder.identity)
        let repair = LogRepair(configuration: configuration, folder: folder, logger: logger)
        let damage: DamageMarker? = try repair.pendingDamage
        if !repair.hasPeers { try Recovery.refuseIfUnfinished(in: folder) }
        if let damage {
            guard let known else {
                throw StartError(
                    "the log is damaged (\(damage)), and so is node.json",
                    remedy: StartError.replaceNode(configuration.name))
            }
            try await StopSignal.exitingAtOnce(if: true) { try await repair.rejoin(as: known, after: damage) }
        }
        PrivateFile.remove(folder.damageMarker)
        let names: [String] = PrivateFile.names(in: folder.path)
        let hasServed: Bool = NodeConfiguration.belongsToCluster(folder: folder.path)
        if hasServed, !names.contains("node.db") {
            throw StoreError.corrupt(file: folder.log, detail: "the folder has lost its node.db")
        }
        logger.noteRepairs(of: folder.log)
        let log = try NodeLog(path: folder.log)
        if try log.value(for: IdentityKey.node.rawValue) == nil {
            if hasServed { throw StoreError.corrupt(file: folder.log, detail: "it holds no node identity") }
            let hasJoined = try await JoiningFolder.join(configuration, folder, log, logger: logger)
            if !hasJoined { try found(configuration, folder, log) }
        } else {
            if known == nil, try names.contains("node.json") || log.value(for: IdentityKey.starts.rawValue) != "0" {
                logger.warning("node.json is damaged or missing, so it is written again from node.db")
            }
            try CertificateRepair(folder: folder, log: log, logger: logger).run(hosts: [configuration.advertise])
        }
        var state: StoredNodeState = try read(configuration, folder, log, known: known)
        state.replacedLog = damage?.description
        return state
    }

    private static func found(_ configuration: NodeConfiguration, _ folder: DataFolder, _ log: NodeLog) throws {
        let shards: Int = configuration.shards ?? defaultShards
        guard CommonLimits.shardCounts.contains(shards) else {
            throw StartError("--shards \(shards) is out of range", remedy: "choose 1 to 1024")
        }
        var random = BufferedRandom(replacement: configuration.seededRandom)
        let keys = ClusterKeys.make(using: &random)
        let node = NodeID(rawValue: UInt128.random(in: 1 ... .max))
        let cluster = NodeID(rawValue: UInt128.random(in: 1 ... .max))
        if configuration.operatorToken == nil {
            try PrivateFile.write(OperatorToken(for: operatorName).line, to: folder.operatorToken)
        }
        let voters = Configuration(voters: [Layout.firstReplica]).encoded()
        let groups = (0...shards).map { number in
            StoredGroup(
                group: GroupID(rawValue: UInt16(number)), replica: Layout.firstReplica.rawValue,
                hardState: LogWrite.HardState(term: 0, vote: 0, commit: 0), baseIndex: 0, baseTerm: 0,
                configuration: voters)
        }
        try log.found(
            values: facts(
                node: node, cluster: cluster.description, shards: shards,
                replicas: configuration.replicas ?? defaultReplicas, placement: keys.placement,
                tombstone: keys.tombstone),
            groups: groups)
    }

    /// A node's identity as `node.db` keeps it.
    static func facts(
        node: NodeID, cluster: String, shards: Int, replicas: Int, placement: [UInt8], tombstone: [UInt8]
    ) -> [(key: String, value: String)] {
        let values: [(IdentityKey, String)] = [
            (.node, node.description), (.cluster, cluster), (.shards, String(shards)),
            (.replicas, String(replicas)), (.placementKey, Base64URL.encode(placement)),
            (.tombstoneKey, Base64URL.encode(tombstone)), (.starts, "0"),
        ]
        return values.map { ($0.0.rawValue, $0.1) }
    }

    static func facts(of node: NodeID, in registry: Registry) -> [(key: String, value: String)] {
        facts(
            node: node, cluster: registry.cluster, shards: registry.shardCount, replicas: registry.replicationFactor,
            placement: registry.secrets.placement, tombstone: registry.secrets.tombstone)
    }

    private static func read(
        _ configuration: NodeConfiguration, _ folder: DataFolder, _ log: NodeLog, known: IdentityFile?
    ) throws -> StoredNodeState {
        let damaged = StoreError.corrupt(file: folder.log, detail: "a part of the node's identity is missing from it")
        func fact(_ fact: IdentityKey) throws -> String {
            guard let value = try log.value(for: fact.rawValue) else { throw damaged }
            return value
        }
        guard let node = NodeID(try fact(.node)), let shards = Int(try fact(.shards)),
            let replicas = Int(try fact(.replicas)),
            let placement = Base64URL.decode(try fact(.placementKey)),
            let tombstone = Base64URL.decode(try fact(.tombstoneKey))
        else { throw damaged }
        let cluster = try fact(.cluster)
        if let known, known.node != node.description || known.cluster != cluster {
            throw StartError(
                "node.json and node.db of \(folder.path) belong to different nodes or clusters",
                remedy: "if node.db is this node's own, delete \(folder.identity) and start again, which loses nothing")
        }
        let identity = IdentityFile(
            node: node.description, cluster: cluster, name: configuration.name,
            http: configuration.http.description,
            peer: configuration.peer.description, shards: shards, insecureHTTP: configuration.insecureHTTP,
            starts: try nextStart(log, known: known))
        let groups = try log.groups()
        guard groups.first?.group == GroupID(rawValue: 0) else { throw damaged }
        let registry = try log.registryState()
        return StoredNodeState(
            identity: identity, node: node, replicas: replicas,
            keys: ClusterKeys(placement: placement, tombstone: tombstone),
            operators: registry == nil ? [try foundingOperator(of: node, configuration, in: folder)] : [],
            groups: groups,
            records: try groups.map { try records(of: $0, in: log) }, registry: registry)
    }

    /// The first operator, whose token is from `--operator-token-file` or was generated at founding. Only a generated
    /// token is revoked when this node is removed.
    private static func foundingOperator(of node: NodeID, _ configuration: NodeConfiguration, in folder: DataFolder)
        throws -> Registry.Operator
    {
        if let given = configuration.operatorToken.flatMap({ Registry.Operator(token: $0, node: nil) }) { return given }
        let kept = (try PrivateFile.read(folder.operatorToken) ?? []).prefix { $0 > 0x20 }
        if let found = Registry.Operator(token: String(decoding: kept, as: UTF8.self), node: node) { return found }
        // The file is damaged or missing. No registry knows its token yet, so a new one will do.
        let token = OperatorToken(for: operatorName)
        try PrivateFile.write(token.line, to: folder.operatorToken)
        return Registry.Operator(name: operatorName, secret: token.hash, node: node)
    }

    /// Increments and returns the start counter. It must always grow, because peers reject datagrams sealed with an
    /// older one. Both `node.db` and `node.json` store it, since either may be lost or restored from an old backup.
    private static func nextStart(_ log: NodeLog, known: IdentityFile?) throws -> UInt64 {
        let kept = try log.value(for: IdentityKey.starts.rawValue).flatMap(UInt64.init)
        // A node.db of an earlier version does not count starts.
        let last = [kept, known.map { $0.starts ?? 0 }].compactMap(\.self).max() ?? LogRepair.skippedStarts
        try log.setStarts(String(last + 1))
        return last + 1
    }

    /// Reads all records of a group's log.
    static func records(of group: StoredGroup, in log: NodeLog) throws -> [LogRecord] {
        var records: [LogRecord] = []
        while true {
            let more = try log.records(of: group.group, from: (records.last?.index ?? group.baseIndex) + 1)
            if more.isEmpty { return records }
            records += more
        }
    }
}

extension NodeLog {
    /// Begins the log of a node that the cluster has admitted. The node uses the image until its own replica of the
    /// registry has caught up.
    func found(as node: NodeID, replica: ReplicaID, of registry: Registry, image: [UInt8]) throws {
        try found(
            values: Founding.facts(of: node, in: registry),
            groups: [LogCodec.created(.registry, replica: replica, generation: 0)])
        try write([LogWrite(group: LogCodec.group(.registry), registryState: .init(applied: 0, bytes: image))])
    }
}

extension Logger {
    /// Logs what opening the database is about to repair.
    func noteRepairs(of database: String) {
        if WriteAheadFile.isOnlySpareLeft(of: database) {
            warning(
                "another program has deleted a write-ahead file, so its spare is used unless that is outdated or changed",
                metadata: ["file": "\(database)-wal"])
        }
        guard PageChecksums.areMissing(for: database) else { return }
        warning(
            """
            a file has no checksums, so its present contents count as right without proof; this is expected only after \
            an upgrade, or if you have deleted them
            """,
            metadata: ["file": "\(database)"])
    }
}

extension Registry {
    /// Decodes the registry that a folder's `node.db` holds.
    init(_ stored: LogWrite.RegistryState, in folder: DataFolder) throws(StartError) {
        do {
            self = try Registry(encoded: stored.bytes)
        } catch {
            throw StartError(
                "\(folder.log) is damaged, or of a later version (its registry cannot be read: \(error))",
                remedy: "after a downgrade, start the later version; otherwise move the data folder away and let this "
                    + "node join again under a new name, or restore a backup")
        }
    }
}

extension Registry.Operator {
    /// `nil` if it is not an operator's token.
    init?(token: String, node: NodeID?) {
        guard case .operator(let name, let secret) = Caller(authorization: "Bearer " + token) else { return nil }
        self.init(name: name, secret: secret, node: node)
    }
}

/// Builds the coordinator's initial state from the logs and each shard's applied index.
enum Restoring {
    static func node(
        _ found: StoredNodeState, _ configuration: NodeConfiguration, key: [UInt8], secrets: ClusterSecrets,
        summaries: [ShardID: ShardSummary], in folder: DataFolder
    ) throws -> RestoredNode {
        let groups = try zip(found.groups, found.records).map { stored, records in
            try group(stored, records, found, summaries, folder)
        }
        var identity = NodeIdentity(
            node: found.node, cluster: found.identity.cluster, name: configuration.name,
            http: configuration.advertisedHTTP.description, peer: configuration.advertisedPeer.description,
            zone: configuration.zone,
            weight: configuration.weight, shardCount: found.identity.shards, replicationFactor: found.replicas,
            placement: found.keys.placement(shards: found.identity.shards),
            inviteDigest: { SHA256.hash(Array($0.utf8)) },
            foundingOperators: found.operators)
        identity.key = key
        identity.foundsPlayground = configuration.foundsPlayground
        identity.secretDigest = configuration.clusterSecret?.digest ?? []
        identity.programVersion = ProgramVersion.text
        identity.digest = { SHA256.hash($0) }
        identity.nextAuthority = ClusterSecrets.Authority.next
        identity.secrets = secrets
        identity.starts = found.identity.starts ?? 0
        identity.keptLogBytes = configuration.keptLogBytes
        identity.mostLogBytes = configuration.memory << 20
        identity.applierThreads = NodeThreads.applierCount
        return RestoredNode(
            identity: identity, groups: groups,
            registry: found.registry.map { RegistryImage(applied: LogIndex($0.applied), bytes: $0.bytes) },
            summaries: summaries)
    }

    private static func group(
        _ stored: StoredGroup, _ records: [LogRecord], _ found: StoredNodeState, _ summaries: [ShardID: ShardSummary],
        _ folder: DataFolder
    ) throws -> RestoredNode.Group {
        let shard = ShardID(rawValue: stored.group.rawValue)
        // A shard without a summary is damaged, and its replica does not run.
        let applied = shard.map { summaries[$0]?.applied ?? stored.baseIndex } ?? found.registry?.applied ?? 0
        let last = records.last?.index ?? stored.baseIndex
        guard applied != last + Recovery.step else {
            throw StartError(
                "a recovery of \(folder.path) was interrupted",
                remedy: "run dmcheck shard recover again, with the same options")
        }
        guard applied >= stored.baseIndex, applied <= last else {
            let file = shard.map { folder.shard($0, generation: stored.generation) } ?? folder.log
            // A shard's file can be ahead only if the log has lost its last transactions.
            throw StoreError.corrupt(
                file: shard != nil && applied > last ? folder.log + "-wal" : folder.log,
                detail:
                    "\(file) does not match its log: applied \(applied), the log reaches from \(stored.baseIndex) to \(last)"
            )
        }
        let damaged = StoreError.corrupt(file: folder.log, detail: "it holds records that cannot be read")
        guard let configuration = try? Configuration(encoded: stored.configuration) else { throw damaged }
        let entries = records.compactMap(LogCodec.entry)
        guard entries.count == records.count else { throw damaged }
        let hardState = HardState(
            term: Term(stored.hardState.term),
            vote: stored.hardState.vote == 0 ? nil : ReplicaID(stored.hardState.vote),
            commit: LogIndex(stored.hardState.commit))
        return RestoredNode.Group(
            key: shard.map(GroupKey.shard) ?? .registry, replica: ReplicaID(stored.replica),
            restored: Restored(
                hardState: hardState, base: LogMark(index: LogIndex(stored.baseIndex), term: Term(stored.baseTerm)),
                configuration: configuration, entries: entries, applied: LogIndex(applied)),
            generation: stored.generation)
    }
}
