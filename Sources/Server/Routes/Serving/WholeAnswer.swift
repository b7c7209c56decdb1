import Files
import HTTPServer
import Tables

extension Answer {
    /// Less than the minute for which nginx waits for an answer, so that the caller learns the cause.
    private static let longestPreparation: Duration = .seconds(50)
    private static let pieceBytes: Int = 256 << 10

    /// The same answer in a form whose end a caller can tell from a broken connection.
    ///
    /// HTTP/1.0, which nginx speaks to a node by default, has no chunks. So unless the caller has sent an end mark, a
    /// stream is written to a temporary file first, and then sent with its length.
    func provablyWhole(for request: RequestHead, scratchFolder: String) async throws -> Answer {
        let marked: Answer = request.endMark.map(ending(with:)) ?? self
        guard case .stream(let type, let produce) = body, marked.endsOnlyByClosing(for: request) else { return marked }

        let deadline: ContinuousClock.Instant = .now + Self.longestPreparation
        let file: ScratchFile = try .nameless(in: scratchFolder)
        try await withTaskExecutorPreference(globalConcurrentExecutor) {
            try await produce { piece in
                guard ContinuousClock.now < deadline else {
                    throw HTTPProblem.invalidRequest(
                        "This download is too large for HTTP/1.0. Export it with the command dmcheck, or let the proxy "
                            + "use HTTP/1.1 (nginx: proxy_http_version 1.1).")
                }
                try file.write(piece)
            }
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
