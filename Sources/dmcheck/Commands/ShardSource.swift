import CheckClient
import Node

/// Downloads shard snapshots for a backup. It contacts only the nodes that the operator named, so the token goes to no
/// other address. They forward the calls to each shard's leader.
struct ShardSource {
    /// Attempts per shard. With the pauses, they outlast an election or a node's restart.
    private static let attempts = 60
    private static let pause = Duration.milliseconds(500)

    let client: ClusterClient

    /// Copies one shard into the backup. Starts over if its leader changes.
    func copy(shard: Int, to writer: BackupWriter) async throws {
        var last: any Error = BackupError.cutShort(shard: String(shard))
        for round in 0..<Self.attempts {
            if round > 0 { try await Task.sleep(for: Self.pause) }
            do {
                return try await attempt(shard, writer)
            } catch let error as ClientError where Self.isRetryable(error) {
                last = error
            } catch let error as BackupError where error == .cutShort(shard: String(shard)) {
                last = error
            }
        }
        throw last
    }

    private func attempt(_ shard: Int, _ writer: BackupWriter) async throws {
        let snapshot = try await client.send(.takeSnapshot(ofShard: shard))
        try writer.begin(shard: shard, bytes: snapshot.bytes, sha256: snapshot.sha256)
        do {
            var offset = 0
            while offset < snapshot.bytes {
                let piece = try await client.piece(of: snapshot, ofShard: shard, at: offset)
                guard !piece.isEmpty else { throw BackupError.cutShort(shard: String(shard)) }
                try writer.append(piece)
                offset += piece.count
            }
        } catch {
            try writer.rewind()
            throw error
        }
    }

    /// Whether a retry may succeed: no node answered, or the shard's leader changed.
    private static func isRetryable(_ error: ClientError) -> Bool {
        switch error {
        case .unreachable: true
        case .refused(let problem): [404, 503, 504].contains(problem.status)
        case .untrusted, .malformedAnswer, .badInput, .cancelled: false
        }
    }
}
