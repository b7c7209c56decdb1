import ArgumentParser
import CheckClient

/// Options to wait until a background operation is complete.
struct WaitOptions: ParsableArguments {
    @Flag(help: "Wait until the operation is complete.")
    var wait = false

    @Option(help: ArgumentHelp("With --wait: the longest time to wait.", valueName: "duration"))
    var timeout = LengthOfTime.hour

    /// Makes a call. With `--wait`, polls the cluster and shows progress until `remaining` returns `nil`.
    ///
    /// - Parameter endsCaller: Whether completing the operation revokes the caller's own token.
    /// - Throws: ``CommandFailure`` with the remaining work, on timeout.
    func perform(
        _ call: Call<Done>, _ cluster: ClusterOptions, begun: String, done: String,
        endsCaller: @escaping @Sendable (ClusterClient) async throws -> Bool = { _ in false },
        until remaining: @escaping @Sendable (Cluster) -> String?
    ) async throws {
        func begin(with client: ClusterClient) async throws -> JSONValue {
            let answer: JSONValue = try await client.send(call.verbatim).json
            if case .object(let fields) = answer, case .string(let warning)? = fields["warning"] {
                Terminal.printError("dmcheck: warning: \(warning)")
            }
            return answer
        }
        guard wait else {
            let answer: JSONValue = try await cluster.connected(begin)
            return Terminal.output(cluster.json ? try answer.line : begun)
        }
        try await cluster.connected { client in
            let endsCaller = try await endsCaller(client)
            _ = try await begin(with: client)
            do {
                _ = try await client.cluster(
                    within: timeout, statusCommand: cluster.advice("shard list"), until: remaining)
            } catch let error as ClientError where endsCaller && error.kind == .unauthenticated {
                // The token was revoked, so the operation is complete.
            }
        }
        Terminal.output(cluster.json ? "{}" : done)
    }
}

extension ClusterClient {
    /// The poll interval.
    private static let interval = Duration.milliseconds(500)
    /// Without a terminal, a status that is unchanged for this long is printed once, because it may need attention.
    private static let silence = Duration.seconds(10)

    /// Polls until `remaining` returns `nil`, and returns the cluster's final status.
    ///
    /// - Throws: ``CommandFailure`` with the remaining work, on timeout.
    func cluster(within timeout: LengthOfTime, statusCommand: String, until remaining: (Cluster) -> String?)
        async throws -> Cluster
    {
        try await poll(.cluster(), within: timeout, statusCommand: statusCommand, until: remaining)
    }

    /// Repeats a call and shows progress until `remaining` returns `nil`. Returns the last answer.
    func poll<Answer>(
        _ call: Call<Answer>, within timeout: LengthOfTime, statusCommand: String, until remaining: (Answer) -> String?
    ) async throws -> Answer {
        let clock = ContinuousClock()
        let deadline = clock.now + .seconds(timeout.seconds)
        var last = (left: "", since: clock.now, isSaid: false)
        defer { Terminal.endProgress() }
        while true {
            let left: String
            do throws(ClientError) {
                let answer = try await send(call)
                guard let rest = remaining(answer) else { return answer }
                left = rest
            } catch {
                // The cluster may briefly have no leader during a change. The operation continues.
                guard error.isTransient else { throw error }
                left = "\(error)"
            }
            Terminal.progress(left)
            if left != last.left { last = (left, clock.now, false) }
            if !Terminal.showsProgress, !last.isSaid, clock.now - last.since >= Self.silence {
                last.isSaid = true
                Terminal.printError("still waiting: \(left)")
            }
            guard clock.now < deadline else {
                throw CommandFailure(
                    "not done after \(Wording.duration(seconds: Double(timeout.seconds))): \(left); it continues in "
                        + "the background, see \(statusCommand)")
            }
            try await clock.sleep(for: Self.interval)
        }
    }
}
