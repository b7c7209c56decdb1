import HashRing
import Values

package struct BeginBackup: APIOperation {
    package static let endpoint = Endpoint<Backup>(
        Self(), .GET, "/v1/backup", "A backup's manifest, including the registry", access: .operator,
        answers: .json(200, "The manifest"))
}

package struct NoteBackup: APIOperation {
    package static let endpoint = Endpoint<Done>(
        Self(), .POST, "/v1/backup/done", "Say that a backup is complete, for the metric of its age", access: .operator,
        answers: .json(200, "Noted"), problems: [.conflict])
}

package struct TakeSnapshot: APIOperation {
    package static let endpoint = Endpoint<ShardSnapshot>(
        Self(), .POST, "/v1/backup/shards/{id}", "Take a snapshot of a shard, to be read within a minute",
        access: .operator, answers: .json(201, "The snapshot"), problems: [.notFound, .conflict])
    @Path package var id: ShardID = .blank
}

package struct ReadSnapshot: APIOperation {
    package static let contentType = "application/vnd.sqlite3"
    package static let endpoint = Endpoint<Done>(
        Self(), .GET, "/v1/backup/shards/{id}/{snapshot}",
        "A piece of a snapshot; the snapshot is deleted after its last piece or a change of leader", access: .operator,
        answers: .text(contentType, "Some bytes of the shard's file"), problems: [.notFound])
    @Path package var id: ShardID = .blank
    @Path package var snapshot = ""
    @QueryItem(.range(0...Int.max), note: "where the piece begins, 0 if not given") package var offset: Int? = nil
}

extension Call {
    /// The manifest of a new backup.
    package static var backup: Call<Backup> { .init(BeginBackup()) }

    package static var noteBackup: Call<Done> { .init(NoteBackup()) }

    /// Takes a snapshot of a shard. The answer comes once the shard is copied, which may take an hour.
    package static func takeSnapshot(ofShard shard: Int) -> Self where Answer == ShardSnapshot {
        Self(TakeSnapshot(), waitSeconds: 3600) { $0.$id = String(shard) }
    }

    /// The piece of a snapshot at `offset`. The node chooses its size.
    package static func piece(of snapshot: ShardSnapshot, ofShard shard: Int, at offset: Int) -> Self
    where Answer == Done { Self(ReadSnapshot(snapshot: snapshot.snapshot, offset: offset)) { $0.$id = String(shard) } }
}

/// The first part of a backup, which describes the rest.
package struct Backup: Model {
    /// The format that this program writes. Increase it when older programs cannot read the format.
    package static let currentFormat = 1

    package var format = Backup.currentFormat
    package var cluster = ""
    @Field(.valid(.time)) package var takenAt = ""
    package var shards = 0
    /// The registry's image. It has the keys that the shards depend on, but not those of the authority or of gossip.
    package var registry = ""
    /// For each dataset's name, a number that changes when the dataset is replaced. Backups from before 0.7.0 lack it.
    @Always package var datasets: [String: Int]? = nil

    package static let schemaNote =
        "registry: its image, base64url; keep it private. datasets: a number for each name. Ask again after copying the "
        + "shards in their order; if a number has changed, the copies may lack that dataset"
    package init() {}

    /// The datasets that were replaced between this manifest and a later one.
    ///
    /// The shards that were copied meanwhile hold neither form of such a dataset whole.
    package func datasetsReplaced(by later: Backup) -> [String] {
        (datasets ?? [:]).filter { name, number in (later.datasets?[name] ?? number) != number }.keys.sorted()
    }
}

/// A shard snapshot that is ready for download.
package struct ShardSnapshot: Model {
    /// The snapshot's name.
    package var snapshot = ""
    package var bytes = 0
    /// SHA-256 of the whole snapshot, in hex.
    package var sha256 = ""

    package static let schemaName = "Snapshot"
    package static let schemaNote = "sha256: of the whole file, hex"
    package init() {}
}
