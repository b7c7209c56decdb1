import API
import Coding
import Consensus
import Coordinator
import Cryptography
import Files
import Foundation
import HashRing
import Routes
import Shard
import ShardMessages
import ShardStore
import Values
import Wire

/// The result of a restore.
package struct RestoreReport: Codable, Hashable, Sendable {
    /// The new cluster's id.
    package var cluster: String
    /// The cluster that the backup was taken from.
    package var from: String
    /// When it was taken, RFC 3339.
    package var takenAt: String
    /// Shards restored.
    package var shards: Int
    /// The names of the datasets of which the backup has only some rows.
    package var droppedDatasets: [String]
}

/// `dmcheck restore`: turns a backup into the data folder of a *new* single-node cluster.
///
/// The cluster id, node, authority, certificates, gossip key and operator token are new. The shard count, placement key
/// and tombstone key are kept, because the shards' contents depend on them. Services, settings, invites, users, tasks,
/// verdicts and clients are kept too. Live leases continue until they end or expire.
package enum Restore {
    /// The page caches of all shards together.
    private static let cachesKiB: Int = 32 << 10

    /// Restores into a folder that is empty or does not exist. O(size of the backup).
    ///
    /// A file is verified before anything is written. `node.db` is created last and atomically, so `dmcheck
    /// start` refuses the folder of an interrupted restore.
    ///
    /// - Throws: an error whose `description` is the line to print. The folder is then unchanged.
    package static func run(_ file: String, into path: String) throws -> RestoreReport {
        PrivateFile.makePrivateByDefault()
        // All shards will be open at once.
        _ = ProcessLimits.prepare()
        // A pipe can be read only once. It is verified as it is extracted.
        var kind = stat()
        if file != "-", stat(file, &kind) == 0, kind.st_mode & S_IFMT == S_IFREG { _ = try BackupReader.check(file) }
        // Open the backup before switching users: the folder's owner may not be allowed to read it.
        let backup = try BackupReader(path: file)
        let registry = try Registry(of: backup.manifest, in: file)
        let folder = DataFolder(path: path)
        guard contents(of: folder).isEmpty else { throw BackupError.occupied(folder: folder.path) }
        let before = FileOwner(of: folder.path)
        try folder.becomeUser()
        defer { if let before { folder.share(as: before) } }
        do {
            try folder.make()
            let lock = try FolderLock(path: folder.processNumber)
            let report = try fill(folder, from: backup, registry)
            withExtendedLifetime(lock) {}
            return report
        } catch {
            clear(folder, existed: before != nil)
            throw error
        }
    }

    /// Makes the token of `--operator-token-file` the first operator's token, as it is in a newly founded cluster.
    ///
    /// This acts only before the first start of a restored folder. No other replica of the registry exists then, so the
    /// stored image can be changed directly. A later start must not bring a revoked token back.
    static func adoptOperatorToken(_ token: String, in folder: DataFolder) throws {
        let names: [String] = PrivateFile.names(in: folder.path)
        guard names.contains("node.db"), !names.contains("node.json") else { return }
        let log = try NodeLog(path: folder.log)
        guard let stored = try log.registryState(), stored.applied == registryIndex else { return }
        let restored = try Registry(stored, in: folder)
        guard restored.members.map(\.name) == [placeholderName], var first = Registry.Operator(token: token, node: nil)
        else { return }
        first.createdAt = SystemClock().now().wall
        let registry: Registry = restored.founded(
            as: restored.cluster, by: restored.members[0], operator: first, secrets: restored.secrets)
        let state = LogWrite.RegistryState(applied: registryIndex, bytes: registry.encoded())
        try log.write([LogWrite(group: LogCodec.group(.registry), registryState: state)])
        // Commands with `--data`, such as the scheduled backup, read this file.
        try PrivateFile.write(Array((token + "\n").utf8), to: folder.operatorToken)
    }

    /// The name of a restored node until its first start.
    private static let placeholderName: String = "restored"

    private static func fill(
        _ folder: DataFolder, from backup: BackupReader, _ saved: Registry
    ) throws -> RestoreReport {
        let manifest = backup.manifest
        let node = NodeID(rawValue: UInt128.random(in: 1 ... .max))
        let cluster = NodeID(rawValue: UInt128.random(in: 1 ... .max)).description
        try extract(backup, into: folder)
        var old = saved
        let (applied, droppedDatasets) = try adopt(folder, &old, by: cluster)
        let certificates = try CertificateFolder(path: folder.certificates).prepare(
            cluster: cluster, node: node.description, hosts: [], mayFound: true, now: Date())
        let token = OperatorToken(for: Founding.operatorName)
        try PrivateFile.write(token.line, to: folder.operatorToken)
        var secrets = old.secrets
        secrets.authorityCertificate = certificates.authority.der
        if let key = certificates.authorityKey {
            secrets.authorityKey = key.der
        }
        secrets.gossip = [ClusterSecrets.GossipKey(number: 1, bytes: .secret(count: 32))]
        // The addresses are placeholders. The node updates them when it starts.
        let founder = Registry.Member(
            restored: node, key: certificates.node.key.publicKey.fingerprint, name: placeholderName,
            http: "127.0.0.1:7480", peer: "127.0.0.1:7481")
        let first = Registry.Operator(
            name: Founding.operatorName, secret: token.hash, createdAt: SystemClock().now().wall, node: node)
        let registry = old.founded(as: cluster, by: founder, operator: first, secrets: secrets)
        try writeLog(folder, node, registry, applied)
        return RestoreReport(
            cluster: cluster, from: manifest.cluster, takenAt: manifest.takenAt, shards: manifest.shards,
            droppedDatasets: droppedDatasets)
    }

    /// Extracts the shard files as generation 1.
    private static func extract(_ backup: BackupReader, into folder: DataFolder) throws {
        var open: (shard: Int, stream: BackupStream)?
        _ = try backup.shards { (shard, chunk) throws(BackupError) in
            if open?.shard != shard {
                try open?.stream.sync()
                let name = ShardFolder.name(shard: UInt16(clamping: shard), generation: 1)
                open = (shard, try BackupStream.creating("\(folder.shards)/\(name)"))
            }
            try open?.stream.write(chunk)
        }
        try open?.stream.sync()
    }

    /// Checks every shard file, assigns it to the new cluster, and reconciles the shards and the registry.
    ///
    /// - Returns: the applied index of each shard, and the names of the datasets that were dropped.
    private static func adopt(
        _ folder: DataFolder, _ registry: inout Registry, by cluster: String
    ) throws -> (applied: [UInt64], droppedDatasets: [String]) {
        let keys = ClusterKeys(registry.secrets).forShards
        var census = DatasetCensus()
        var machines: [ShardID: ShardMachine] = [:]
        for shard in ShardID.all(count: registry.shardCount) {
            let machine = try ShardMachine(
                path: folder.shard(shard, generation: 1), shard: shard, keys: keys,
                cluster: registry.cluster, creating: false)
            try machine.file.limitCache(toKiB: max(64, cachesKiB / registry.shardCount))
            try machine.checkFile()
            try machine.adopt(by: cluster)
            try census.add(machine)
            registry.catchUp(with: machine.configuration)
            machines[shard] = machine
        }
        try ShardMachine.reconcile(machines)
        return (try machines.keys.sorted().compactMap { try machines[$0]?.checkpoint() }, census.incomplete)
    }

    /// Writes `node.db`: the identity, the registry and one replica per group. Each log starts after the applied index.
    private static func writeLog(
        _ folder: DataFolder, _ node: NodeID, _ registry: Registry, _ applied: [UInt64]
    ) throws {
        let voters = Configuration(voters: [Layout.firstReplica]).encoded()
        let groups = ([registryIndex] + applied).enumerated().map { number, index in
            let term: UInt64 = index == 0 ? 0 : 1
            return StoredGroup(
                group: GroupID(rawValue: UInt16(clamping: number)), replica: Layout.firstReplica.rawValue,
                hardState: LogWrite.HardState(term: term, vote: 0, commit: index), baseIndex: index, baseTerm: term,
                configuration: voters)
        }
        let state = LogWrite.RegistryState(applied: registryIndex, bytes: registry.encoded())
        let temporary = folder.log + ".part"
        try write(Founding.facts(of: node, in: registry), groups, state, into: temporary)
        try PageChecksums.moveDatabase(temporary, to: folder.log)
    }

    /// Closes the log before returning, so that SQLite leaves no side files.
    private static func write(
        _ facts: [(key: String, value: String)], _ groups: [StoredGroup], _ state: LogWrite.RegistryState,
        into path: String
    ) throws(StoreError) {
        let log = try NodeLog(path: path)
        try log.found(values: facts, groups: groups)
        try log.write([LogWrite(group: LogCodec.group(.registry), registryState: state)])
        try log.checkpoint()
    }

    /// The base index of the registry's log. It must not be zero, which means that there is no registry yet.
    private static let registryIndex: UInt64 = 1

    /// A new volume has `lost+found`, which belongs to the file system.
    private static func contents(of folder: DataFolder) -> [String] {
        PrivateFile.names(in: folder.path).filter { $0 != "lost+found" }
    }

    private static func clear(_ folder: DataFolder, existed: Bool) {
        // Errors are ignored. The next attempt reports that the folder is not empty.
        for name in contents(of: folder) {
            try? FileManager.default.removeItem(atPath: "\(folder.path)/\(name)")
        }
        if !existed { try? FileManager.default.removeItem(atPath: folder.path) }
    }
}

extension Registry {
    /// The registry in the manifest of a backup file.
    init(of manifest: Backup, in file: String) throws(BackupError) {
        // The members are replaced, so their keys do not matter.
        let anyKey = [UInt8](repeating: 0, count: Registry.Member.keyBytes)
        guard let image = Base64URL.decode(manifest.registry),
            let registry = (try? Registry(encoded: image)) ?? Registry(firstRelease: image, key: anyKey),
            registry.cluster == manifest.cluster, registry.shardCount == manifest.shards
        else { throw .damaged(file: file, detail: "its registry cannot be read") }
        guard registry.stateVersion <= StateVersion.newest else {
            throw .tooNew(file: file, format: Int(registry.stateVersion))
        }
        self = registry
    }
}
