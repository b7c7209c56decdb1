import Files
import HTTPServer
import NIOHTTP1
import Tables

extension Answer {
    private static let pieceBytes: Int = 256 << 10

    /// The same answer in a form whose end a caller can tell from a broken connection.
    ///
    /// Chunks are not enough: HTTP/1.0 has none, and some proxies end them properly although the node's have broken off. So a
    /// stream has the caller's end mark, or else its length.
    func provablyWhole(for request: RequestHead, scratchFolder: String) async throws -> Answer {
        let marked: Answer = request.endMark.map(ending(with:)) ?? self
        guard request.method != .HEAD, !marked.showsItsEnd else { return marked }
        return try await whileCallerWaits { try await withLength(scratchFolder: scratchFolder) }
    }

    /// Writes a stream to a temporary file. The answer that sends the file can be given to several callers.
    func withLength(scratchFolder: String) async throws -> Answer {
        guard case .stream(let type, let produce) = body else { return self }
        let file: ScratchFile = try .nameless(in: scratchFolder)
        try await produce { piece in
            try Task.checkCancellation()
            try file.write(piece)
        }
        var answer: Answer = with(Self.lengthField, String(file.size))
        answer.body = .stream(contentType: type) { write in
            for offset in stride(from: 0, to: file.size, by: Self.pieceBytes) {
                try await write(file.read(Self.pieceBytes, at: offset))
            }
        }
        return answer
    }
}

/// Runs work that only reads, and cancels it if the caller hangs up.
func whileCallerWaits(_ work: @escaping @Sendable () async throws -> Answer) async throws -> Answer {
    let presence: PeerPresence? = PeerPresence.current
    return try await whileWanted({ presence?.isGone != true }, work)
}

/// Runs work that only reads, and cancels it once nobody wants its answer.
func whileWanted(_ isWanted: @escaping @Sendable () -> Bool, _ work: @escaping @Sendable () async throws -> Answer)
    async throws -> Answer
{
    try await withThrowingTaskGroup(of: Answer.self) { group in
        defer { group.cancelAll() }
        group.addTask(executorPreference: globalConcurrentExecutor, operation: work)
        group.addTask {
            repeat { try await Task.sleep(for: .seconds(1)) } while isWanted()
            throw HTTPProblem.unavailable("The node is shutting down, or the client has closed its side.")
        }
        return try await group.next() ?? .noContent
    }
}
