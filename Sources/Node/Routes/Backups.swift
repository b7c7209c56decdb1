import Coordinator
import HTTPTypes
import HashRing
import NIOCore

/// The endpoints of `dmcheck backup`. Any node serves the manifest, and each shard's leader serves its snapshot. The
/// calls are forwarded as usual, so the command sends its token only to addresses that the operator gave.
extension Endpoints {
    var backups: [Route] {
        [
            Route(
                .get, "/v1/backup", "A backup's manifest, including the registry", access: .token(.operator),
                replies: [.json(200, "The manifest", .backup)], problems: [.forbidden],
                perform: backupManifest),
            Route(
                .post, "/v1/backup/shards/{id}", "Take a snapshot of a shard, to be read within a minute",
                access: .token(.operator), replies: [.json(201, "The snapshot", .snapshot)],
                problems: [.forbidden, .notFound], perform: takeSnapshot),
            Route(
                .get, "/v1/backup/shards/{id}/{snapshot}",
                "A piece of a snapshot; the snapshot is deleted after its last piece or a change of leader",
                access: .token(.operator),
                query: [QueryParameter("offset", .integer(0...Int.max), "where the piece begins, 0 if not given")],
                replies: [.text(Self.snapshotType, "Some bytes of the shard's file")],
                problems: [.forbidden, .notFound], perform: snapshotPiece),
        ]
    }

    private static let snapshotType = "application/vnd.sqlite3"

    @Sendable
    private func backupManifest(_ call: Call) async throws -> Answer {
        _ = try await perform(.authenticate(call.caller, as: .operator))
        guard let found = try environment.backups?.registry() else {
            throw Refusal.unavailable(.notApplied, retryAfterSeconds: 1)
        }
        return .json {
            $0.field("format", BackupManifest.currentFormat)
            $0.field("cluster", found.cluster)
            $0.field("takenAt", time: environment.now())
            $0.field("shards", found.shards)
            $0.field("registry", Base64URL.encode(found.image))
        }
    }

    @Sendable
    private func takeSnapshot(_ call: Call) async throws -> Answer {
        let shard = try await shardLedHere(call)
        guard let (name, snapshot) = try await environment.backups?.takeSnapshot(of: shard) else {
            throw Refusal.unavailable(.notApplied, retryAfterSeconds: 1)
        }
        return .json(201) {
            $0.field("snapshot", name)
            $0.field("bytes", snapshot.bytes)
            $0.field("sha256", snapshot.sha256)
        }
    }

    /// Returns the call's shard after confirming that this node leads it. This is never a stale read.
    private func shardLedHere(_ call: Call) async throws -> ShardID {
        let shard = try call.shard()
        _ = try await environment.performer.perform(.backUp(call.caller, shard)).get()
        return shard
    }

    @Sendable
    private func snapshotPiece(_ call: Call) async throws -> Answer {
        _ = try await shardLedHere(call)
        let offset = call.query.integer("offset") ?? 0
        guard let piece = try await environment.backups?.piece(of: call.parameters[1], at: offset) else {
            throw Refusal.notFound("no such snapshot: take another one")
        }
        return .text(200, Self.snapshotType, Array(piece.readableBytesView))
    }
}

extension AnswerShape {
    static let backup = AnswerShape(
        "Backup", note: "registry: its image, base64url; keep it private",
        [
            .always("format", .count), .always("cluster", .text), .always("takenAt", .time), .always("shards", .count),
            .always("registry", .text),
        ])

    static let snapshot = AnswerShape(
        "Snapshot", note: "sha256: of the whole file, hex",
        [.always("snapshot", .text), .always("bytes", .count), .always("sha256", .text)])
}
