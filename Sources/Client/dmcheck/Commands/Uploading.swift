import CheckClient
import CommandIO

extension ClusterClient {
    /// Uploads a file and shows the progress. A pipe is tried only once, because it cannot be read again.
    func addDataset(_ upload: AddDataset, file: String) async throws -> Verbatim<Dataset> {
        func attempt() async throws -> Verbatim<Dataset> {
            let pieces = try await FilePieces(path: file, progress: { Terminal.progress("sent \($0 >> 20) MiB") })
            return try await showingProgress(of: .addDataset(upload), "adding") { call, isRepeat in
                if isRepeat { return try await self.upload(AsyncStream<[UInt8]> { $0.finish() }, to: call) }
                return try await self.upload(pieces, to: call)
            }
        }

        let began = SuspendingClock.now
        do {
            guard UserFile(path: file).isRegular else { return try await attempt() }
            return try await repeatingUpload(isIdempotent: upload.replace, attempt)
        } catch ClientError.unreachable(let reason) {
            // Proxies that limit the time of a request commonly allow 30 or 60 seconds.
            let timeLimit: String =
                began.duration(to: .now) < .seconds(30)
                ? ""
                : ". If it always ends after the same time, a proxy limits uploads, as Traefik does with readTimeout: "
                    + "see \"A reverse proxy\" in Operating.md"
            throw CommandFailure(
                "\(reason); the dataset was added fully or not at all, so you can safely add it again with --replace"
                    + timeLimit
            )
        }
    }

    /// Repeats an upload that a node has refused for the moment. The client cannot do that by itself, since it reads a
    /// stream only once. Its patience counts from the first refusal, because one attempt may take longer.
    ///
    /// - Parameter isIdempotent: whether the answer is the same if an earlier attempt was applied.
    func repeatingUpload<Answer>(isIdempotent: Bool, _ attempt: () async throws -> Answer) async throws -> Answer {
        var firstRefusal: SuspendingClock.Instant?
        while true {
            do {
                return try await attempt()
            } catch ClientError.refused(let problem) where [.unavailable, .timeout].contains(problem.kind) {
                let since = firstRefusal ?? .now
                firstRefusal = since
                let pause = max(1, problem.retryAfterSeconds ?? 0)
                let isSafe = isIdempotent || problem.outcome == "notApplied"
                let waited = since.duration(to: .now) / Duration.seconds(1)
                guard isSafe, waited + pause <= patience else { throw ClientError.refused(problem) }
                try await Task.sleep(for: .seconds(pause))
            }
        }
    }
}
