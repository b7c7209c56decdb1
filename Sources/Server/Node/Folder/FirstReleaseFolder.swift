import Coding
import Consensus
import Coordinator
import Cryptography
import Foundation
import HashRing
import Logging
import Shard
import ShardStore

/// The data folder of a stopped node of release b5d8cf4.
///
/// Only a single node's can be converted, because that release did not store the keys of the other members. Its log
/// entries follow other rules, so none may be applied or replicated again: each log is cut at what its shard has applied.
/// That is one transaction. The shard files convert themselves when they are opened.
struct FirstReleaseFolder {
    private let folder: DataFolder

    /// Looks at the folder without changing a byte; `nil` if it is not of that release.
    ///
    /// - Throws: if it is, but cannot be converted.
    init?(_ folder: DataFolder) throws {
        // Whatever else is wrong with a folder, opening it says so.
        guard (try? FolderLock.isHeld(folder.processNumber)) == false,
            let stored = try? StoredLog(inspecting: folder.log), let image = stored.registry,
            let registry = Registry(firstRelease: image.bytes, key: Self.anyKey)
        else { return nil }
        self.folder = folder
        guard registry.members.count == 1 else {
            throw StartError(
                "\(folder.path) belongs to a cluster of \(registry.members.count) nodes of release b5d8cf4, which is "
                    + "upgraded through a backup; nothing was changed",
                remedy:
                    "start the nodes with that release, run its dmcheck backup, and give the file to dmcheck restore")
        }
        for (group, last) in stored.groups {
            guard let shard = ShardID(rawValue: group.group.rawValue) else { continue }
            let file: String = folder.shard(shard, generation: group.generation)
            // A clean stop deletes the write-ahead file, and what it has not applied was never acknowledged.
            if access(file + "-wal", F_OK) == 0, try ShardFile.appliedIndex(ofFileAt: file) < last { throw interrupted }
        }
    }

    private static let anyKey: [UInt8] = [UInt8](repeating: 0, count: Registry.Member.keyBytes)

    private var interrupted: StartError {
        StartError(
            "\(folder.path) is of release b5d8cf4, whose node was not stopped cleanly; nothing was changed",
            remedy: "start it once with that release, stop it with SIGTERM or Ctrl-C, then start this program")
    }

    /// The caller holds the folder's lock.
    func convert(logger: Logger) throws {
        // A lost key is replaced after the conversion.
        let key: [UInt8] =
            try CertificateFolder(path: folder.certificates).nodeKey()?.publicKey.fingerprint ?? Self.anyKey
        let log = try NodeLog(path: folder.log)
        guard let image = try log.registryState() else { return }
        let writes: [LogWrite] = try log.groups().map { group in
            let replica = try SurvivingReplica(group, Founding.records(of: group, in: log))
            guard case .shard(let shard) = replica.key else {
                let commands: [[UInt8]] = replica.commands(after: image.applied).compactMap(\.command)
                guard let registry = Registry(firstRelease: image.bytes, key: key, commands: commands) else {
                    throw interrupted
                }
                var write: LogWrite = cut(replica, at: replica.last)
                write.registryState = LogWrite.RegistryState(applied: replica.last, bytes: registry.encoded())
                return write
            }
            let applied: UInt64 = try ShardFile.appliedIndex(
                ofFileAt: folder.shard(shard, generation: group.generation))
            // Any tool that opens a shard's file deletes its write-ahead file, so that is not the only check.
            guard replica.commands(after: applied).compactMap(\.command).allSatisfy(FirstReleaseShard.isUpkeep) else {
                throw interrupted
            }
            return cut(replica, at: applied)
        }
        try log.write(writes)
        try log.checkpoint()
        logger.notice("converted the data folder of release b5d8cf4; do not start that release on it again")
    }

    /// Replaces a log by an empty one that begins after `index`.
    private func cut(_ replica: SurvivingReplica, at index: UInt64) -> LogWrite {
        let stored: StoredGroup = replica.stored
        // A file that lacks compacted entries stays behind its log, and the start reports that.
        let base: UInt64 = max(index, stored.baseIndex)
        return LogWrite(
            group: stored.group,
            hardState: LogWrite.HardState(term: stored.hardState.term, vote: stored.hardState.vote, commit: base),
            install: LogWrite.Installation(
                baseIndex: base,
                baseTerm: replica.entries.first { $0.index.rawValue == base }?.term.rawValue ?? stored.baseTerm,
                configuration: replica.configuration.encoded(), generation: stored.generation))
    }

    /// For commands that work on the folder of a stopped node.
    static func refuse(_ folder: DataFolder) throws {
        guard try FirstReleaseFolder(folder) != nil else { return }
        throw StartError("\(folder.path) is of release b5d8cf4", remedy: "start the node once, which converts it")
    }
}
