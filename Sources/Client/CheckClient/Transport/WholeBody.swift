import AsyncHTTPClient
import NIOCore

/// A streamed response body without its end mark. Throws if the mark is missing, because the stream was then truncated.
struct WholeBody: AsyncSequence, Sendable {
    let body: HTTPClientResponse.Body
    let mark: [UInt8]
    /// A proxy may drop the header that asks for the mark, or the one that announces it.
    let isMarkAnnounced: Bool
    let call: LongCall
    /// Kept alive, because releasing it would close the connection.
    let client: ClusterClient

    func makeAsyncIterator() -> Iterator {
        Iterator(pieces: body.makeAsyncIterator(), mark: mark, needsMark: isMarkAnnounced, call: call, client: client)
    }

    struct Iterator: AsyncIteratorProtocol {
        var pieces: HTTPClientResponse.Body.AsyncIterator
        let mark: [UInt8]
        let needsMark: Bool
        let call: LongCall
        let client: ClusterClient
        /// The last bytes, which may be the mark.
        var held: [UInt8] = []
        var hasEnded: Bool = false
        var reader: SlowReader = SlowReader()
        var handedOverAt: ContinuousClock.Instant?

        mutating func next() async throws -> [UInt8]? {
            if let handedOverAt { reader.notePause(.now - handedOverAt) }
            defer { handedOverAt = .now }
            do {
                return try await nextBytes()
            } catch {
                let isBroken: Bool = !(error is CancellationError) && (error as? ClientError) != .silentStream
                if isBroken, reader.mayHaveEndedStream { throw reader }
                throw error
            }
        }

        private mutating func nextBytes() async throws -> [UInt8]? {
            guard !hasEnded else { return nil }
            while let piece = try await nextPiece() {
                var bytes: [UInt8] = held + piece.readableBytesView
                held = bytes.suffix(mark.count)
                bytes.removeLast(held.count)
                if !bytes.isEmpty { return bytes }
            }
            if needsMark, held != mark { throw ClientError.unreachable("the answer broke off before its end") }
            hasEnded = true
            return held == mark || held.isEmpty ? nil : held
        }

        private mutating func nextPiece() async throws -> ByteBuffer? {
            let watched: LongCall = call
            do {
                return try await watched.wait { try await pieces.next() }
            } catch {
                throw NetworkFault(error) == .silence ? ClientError.silentStream : error
            }
        }
    }
}

/// The pauses of a stream's reader. It is the error of a stream that has broken off, if they can be the cause.
package struct SlowReader: Error, CustomStringConvertible {
    private var longestPause: Duration = .zero
    private var allPauses: Duration = .zero

    package init() {}

    package mutating func notePause(_ pause: Duration) {
        longestPause = max(longestPause, pause)
        allPauses += pause
    }

    /// Buffers hide a reader's small steps from the node, so short pauses can add up.
    package var mayHaveEndedStream: Bool { allPauses >= Limits.unreadAnswer }

    package var description: String {
        let cause: String =
            longestPause >= Limits.unreadAnswer
            ? "nothing read it for \(longestPause.components.seconds) s, and a node waits only "
                + "\(Limits.unreadAnswer.components.seconds) s"
            : "it was read too slowly, or the node stopped"
        return "because \(cause); save it in a file first"
    }
}

extension ClientError {
    /// A stream has ended because nothing came back from the node any more.
    package static let silentStream: ClientError = .unreachable("the connection went silent within the answer")
}
