import AsyncHTTPClient
import NIOCore
import NIOHTTP1

/// A shard snapshot that is ready for download.
package struct ShardSnapshot: Decodable, Hashable, Sendable {
    /// The snapshot's name.
    package let snapshot: String
    package let bytes: Int
    /// SHA-256 of the whole snapshot, in hex.
    package let sha256: String
}

extension Call where Answer == ShardSnapshot {
    /// Takes a snapshot of a shard; answered once the shard is copied.
    package static func takeSnapshot(ofShard shard: Int) -> Call {
        var call = Call(.POST, "v1", "backup", "shards", String(shard))
        call.waitSeconds = Int(Limits.streamSeconds)
        return call
    }
}

extension ClusterClient {
    /// Downloads the piece of a snapshot at `offset`. The node chooses its size.
    ///
    /// - Throws: ``ClientError``, with `not-found` if the snapshot is gone.
    package func piece(
        of snapshot: ShardSnapshot, ofShard shard: Int, at offset: Int
    ) async throws(ClientError) -> [UInt8] {
        let call = Call<Done>(.GET, "v1", "backup", "shards", String(shard), snapshot.snapshot)
            .asking("offset", offset)
        return try await failingOver { (node) async throws(AttemptError) in
            let route = self.route(to: node)
            let response: HTTPClientResponse
            let bytes: [UInt8]
            do {
                var request = self.request(call, at: node, body: nil)
                request.headers.replaceOrAdd(name: "accept", value: "*/*")
                response = try await route.http.execute(request, timeout: .seconds(Int64(Limits.attemptSeconds)))
                bytes = Array(buffer: try await response.body.collect(upTo: Limits.answerBytes))
            } catch {
                throw AttemptError(error, at: node, by: route.proxy)
            }
            guard response.status == .ok else { throw AttemptError(response, bytes) }
            return bytes
        }
    }
}
