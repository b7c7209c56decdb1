import API
import Coordinator
import Files
import Foundation
import HashRing
import Shard
import ShardMessages
import ShardStore
import Values

/// `dmcheck restore --check`: verifies a backup, and finds the datasets that a restore would have to drop.
package struct BackupInspection {
    package let manifest: Backup
    package let bytes: Int
    /// Their names. A failure if the shards could not be unpacked, which says nothing against the backup.
    package let droppedDatasets: Result<[String], any Error>

    /// Reads the backup once. `scratch` is a folder with room for one shard.
    package init(of file: String, scratch: String) throws {
        PrivateFile.makePrivateByDefault()
        let backup = try BackupReader(path: file)
        manifest = backup.manifest
        let unpacker = ShardUnpacker(try Registry(of: manifest, in: file), in: scratch)
        defer { unpacker.removeFiles() }

        var unpacking: Result<Void, any Error> = .success(())
        bytes = try backup.shards { shard, chunk in
            if case .success = unpacking { unpacking = Result { try unpacker.append(chunk, to: shard) } }
        }
        droppedDatasets = Result {
            try unpacking.get()
            try unpacker.finishShard()
            return unpacker.census.incomplete
        }
        switch droppedDatasets {
        case .success, .failure(BackupError.system), .failure(StoreError.diskFull): break
        case .failure(StoreError.corrupt(_, let detail)): throw BackupError.damaged(file: file, detail: detail)
        case .failure(let error): throw error
        }
    }
}

/// Finds the datasets that a backup's catalog lists, but that some shard does not hold whole.
struct DatasetCensus {
    private var listed: [DatasetRecord] = []
    private var names: Set<String> = []

    var incomplete: [String] { names.sorted() }

    /// Takes the shards in their order, which begins with the catalog.
    mutating func add(_ machine: ShardMachine) throws {
        listed += try machine.listedDatasets()
        names.formUnion(listed.filter { !machine.holdsWhole($0.id) }.map(\.name.text))
    }
}

/// Writes one shard at a time into a private folder, adds it to the census, and deletes it.
private final class ShardUnpacker {
    private(set) var census: DatasetCensus = DatasetCensus()
    private let registry: Registry
    private let folder: String
    private var current: (shard: Int, file: BackupStream)?

    private var path: String { folder + "/shard.db" }

    init(_ registry: Registry, in scratch: String) {
        self.registry = registry
        folder = "\(scratch)/dmcheck-\(UUID())"
    }

    func append(_ chunk: [UInt8], to shard: Int) throws {
        try Task.checkCancellation()
        if current?.shard != shard {
            try finishShard()
            guard mkdir(folder, 0o700) == 0 else { throw BackupError.writing(folder, errno) }
            current = (shard, try BackupStream.creating(path))
        }
        try current?.file.write(chunk)
    }

    func finishShard() throws {
        guard let number = current.take()?.shard else { return }
        defer { removeFiles() }
        try census.add(
            ShardMachine(
                path: path, shard: ShardID(index: number - 1), keys: ClusterKeys(registry.secrets).forShards,
                cluster: registry.cluster, creating: false))
    }

    func removeFiles() { try? FileManager.default.removeItem(atPath: folder) }
}
