import AsyncHTTPClient
import NIOCore
import NIOHTTP1
import Synchronization

/// The format of a stream of users.
public enum StreamFormat: String, Hashable, Sendable, CaseIterable {
    /// One JSON object a line.
    case ndjson
    /// Comma-separated values with a header.
    case csv

    package var contentType: String { self == .csv ? "text/csv" : "application/x-ndjson" }
}

extension ClusterClient {
    /// Uploads a stream of users of any length, in bounded memory.
    ///
    /// The stream is read once, and only after a node has been reached. If the upload breaks off, the stored rows
    /// remain and it is safe to send everything again.
    ///
    /// - Throws: ``ClientError``.
    public func importUsers<Pieces: AsyncSequence & Sendable>(
        _ pieces: Pieces, format: StreamFormat, mark: Mark?, replaceAccountIDs: Bool = false
    ) async throws(ClientError) -> Verbatim<ImportOutcome> where Pieces.Element == [UInt8] {
        let node = try await readyNode()
        let call = Call.importUsers(mark: mark, replaceAccountIDs: replaceAccountIDs)
        var request = request(call, at: node, body: nil)
        request.headers.add(name: "content-type", value: format.contentType)
        request.body = .stream(pieces.map { ByteBuffer(bytes: $0) }, length: .unknown)
        do {
            let response = try await route(to: node).http
                .execute(request, timeout: .seconds(Int64(Limits.streamSeconds)))
            let bytes = Array(buffer: try await response.body.collect(upTo: Limits.answerBytes))
            return try Self.read(Verbatim<ImportOutcome>.self, response, bytes).answer
        } catch let failed as AttemptError {
            throw failed.error
        } catch {
            throw AttemptError(error, at: node, by: self.route(to: node).proxy).error
        }
    }

    /// Streams a service's users or relations, in bounded memory.
    ///
    /// - Parameter asOf: Only the relations that were valid at this time (RFC 3339).
    /// - Throws: ``ClientError`` before the first piece. The sequence throws if the stream breaks off.
    public func export(
        _ what: ExportContent? = nil, service: String? = nil, format: ExportFormat, asOf: String? = nil
    ) async throws(ClientError) -> some AsyncSequence<[UInt8], any Error> & Sendable {
        let call = Call.export(what, service: service, format: format, asOf: asOf)
        let response = try await failingOver { (node) async throws(AttemptError) in
            let response: HTTPClientResponse
            do {
                var request = self.request(call, at: node, body: nil)
                request.headers.replaceOrAdd(name: "accept", value: "*/*")
                response = try await self.route(to: node).http
                    .execute(request, timeout: .seconds(Int64(Limits.streamSeconds)))
                guard response.status == .ok else {
                    throw AttemptError(
                        response, Array(buffer: try await response.body.collect(upTo: Limits.answerBytes)))
                }
            } catch let error as AttemptError {
                throw error
            } catch {
                throw AttemptError(error, at: node, by: self.route(to: node).proxy)
            }
            return response
        }
        return response.body.map { Array(buffer: $0) }
    }

    /// Downloads the piece of a snapshot at `offset`. The node chooses its size.
    ///
    /// - Throws: ``ClientError``, with `not-found` if the snapshot is gone.
    package func piece(
        of snapshot: ShardSnapshot, ofShard shard: Int, at offset: Int
    ) async throws(ClientError) -> [UInt8] {
        let call = Call.piece(of: snapshot, ofShard: shard, at: offset)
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

    /// Finds a responsive node. An upload cannot fail over, because its stream can be read only once.
    private func readyNode() async throws(ClientError) -> NodeAddress {
        _ = try await exchange(.health)
        return nodes[preferred.load(ordering: .relaxed) % nodes.count]
    }
}
