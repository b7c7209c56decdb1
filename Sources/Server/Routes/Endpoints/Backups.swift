import API
import Coordinator
import Cryptography
import Datasets
import HTTPServer
import HashRing
import NIOCore
import ShardMessages
import ShardStore
import Values

/// The routes of `dmcheck backup`. Any node serves the manifest, and each shard's leader serves its snapshot. The
/// calls are forwarded as usual, so the command sends its token only to addresses that the operator gave.
extension Endpoints {
    package var backups: [Route] {
        [
            Route(BeginBackup.self) { _, call in
                try await call.run(AuthenticationCall(as: .operator))
                // This also brings the node's copy of the registry up to date.
                let stateVersion = try await call.run(RegistryReadCall(isForBackup: true)).stateVersion
                let datasets = try await stateVersion < StateVersion.datasets ? [:] : datasetNumbers(call)
                guard let found = try environment.backups?.registry() else {
                    throw HTTPProblem.unavailable("This node has no registry yet.")
                }
                return .with {
                    $0.cluster = found.cluster
                    $0.takenAt = environment.now().text
                    $0.shards = found.shards
                    $0.registry = Base64URL.encode(found.image)
                    $0.datasets = datasets
                }
            },
            Route(NoteBackup.self) { _, call in
                try await call.run(RegistryCall(.noteBackup))
                return Done()
            },
            Route(TakeSnapshot.self, at: .shard, timeout: .longer(seconds: BackupSnapshot.longestCopySeconds)) {
                operation, call in
                let (snapshot, backups) = try await snapshot(of: operation.id, call)
                return .with {
                    $0.snapshot = backups.hold(snapshot)
                    $0.bytes = snapshot.bytes
                    $0.sha256 = snapshot.sha256
                }
            },
            Route(custom: ReadSnapshot.self, at: .shard) { operation, call in
                try await authorize(call, for: operation.id)
                let offset = operation.offset ?? 0
                guard let piece = try await environment.backups?.piece(of: operation.snapshot, at: offset) else {
                    throw Refusal.notFound("no such snapshot: take another one")
                }
                return .text(200, ReadSnapshot.contentType, Array(piece.readableBytesView))
            },
        ]
    }

    private func datasetNumbers(_ call: Call) async throws -> [String: Int] {
        try await access(call).allRecords(patiently: false).reduce(into: [:]) { $0[$1.name.text] = $1.id.rawValue }
    }

    private func snapshot(of shard: ShardID, _ call: Call) async throws
        -> (snapshot: BackupSnapshot, provider: any BackupSource)
    {
        try await authorize(call, for: shard)
        do {
            guard let backups = environment.backups, let snapshot = try await backups.takeSnapshot(of: shard) else {
                throw HTTPProblem.unavailable(
                    "Shard \(shard) cannot be copied now: its leader has changed, holds too many snapshots, "
                        + "or is still erasing deleted data.")
            }
            return (snapshot, backups)
        } catch StoreError.corrupt(let file, let detail) {
            let error = StoreError.corrupt(file: file, detail: detail)
            // If the shard has other replicas, a retry will reach another leader.
            let isAlone: Bool = environment.registry()?.replicas(of: .shard(shard)).count == 1
            throw isAlone ? HTTPProblem(damage: error) : HTTPProblem.unavailable("\(error)")
        } catch StoreError.diskFull {
            // Answer 409 and not 503: callers retry a 503, and each attempt would fill the disk again.
            throw Refusal.conflict(
                "the leader of shard \(shard) has no room for a copy of it: free that much space on its disk, or move "
                    + "the shard's leadership with dmcheck shard move")
        }
    }

    /// Checks the caller, and that the shard exists.
    private func authorize(_ call: Call, for shard: ShardID) async throws {
        try await environment.performer.run(ShardAccessCall(shard: shard), for: call.caller)
    }

}
