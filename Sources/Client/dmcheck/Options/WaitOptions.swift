import ArgumentParser
import CheckClient
import CommandIO

/// Options to wait until a background operation is complete.
struct WaitOptions: ParsableArguments {
    @Flag(help: "Wait until the operation is complete.")
    var wait = false

    @Option(help: ArgumentHelp("With --wait: the longest time to wait.", valueName: "duration"))
    var timeout = LengthOfTime.hour

    /// Makes a call. With `--wait`, polls the cluster and shows progress until `remaining` returns `nil`.
    ///
    /// - Throws: ``CommandFailure`` with the remaining work, on timeout.
    func perform(
        _ call: Call<Done>, _ cluster: ClusterOptions, begun: String, done: String,
        until remaining: @escaping @Sendable (Cluster) -> String?
    ) async throws {
        guard wait else { return try await start(call, cluster, saying: begun) }
        try await cluster.connected { client in
            _ = try await send(call, with: client)
            _ = try await client.cluster(within: timeout, statusCommand: cluster.advice("shard list"), until: remaining)
        }
        Terminal.output(cluster.json ? "{}" : done)
    }

    /// Removes a node. Waiting for that is special, because the removal may revoke the caller's token, or stop the only
    /// node whose address the caller has.
    func remove(_ name: String, isCompromised: Bool, _ cluster: ClusterOptions) async throws {
        let call: Call<Done> = .removeNode(name, isCompromised: isCompromised)
        guard wait else {
            let begun: String = "\(name) is being removed; for the progress see \(cluster.advice("node list"))"
            return try await start(call, cluster, saying: begun)
        }
        try await cluster.connected { client in
            var removal = try await NodeRemoval(of: name, asking: client)
            _ = try await send(call, with: client)
            // A node that was behind has caught up before it accepted the call.
            if !removal.knowsMember { removal = try await NodeRemoval(of: name, asking: client) }
            _ = try await client.poll(within: timeout, statusCommand: cluster.advice("shard list"), until: { $0 }) {
                () throws(ClientError) -> String? in try await removal.remainingWork(asking: client)
            }
        }
        Terminal.output(cluster.json ? "{}" : "\(name) is removed")
    }

    private func start(_ call: Call<Done>, _ cluster: ClusterOptions, saying begun: String) async throws {
        let answer: JSONValue = try await cluster.connected { try await send(call, with: $0) }
        Terminal.output(cluster.json ? try answer.line : begun)
    }

    private func send(_ call: Call<Done>, with client: ClusterClient) async throws -> JSONValue {
        let answer: JSONValue = try await client.send(call.verbatim).json
        if case .object(let fields) = answer, case .string(let warning)? = fields["warning"] {
            Terminal.printError("dmcheck: warning: \(warning)")
        }
        return answer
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
        try await poll(within: timeout, statusCommand: statusCommand, until: remaining) { () throws(ClientError) in
            try await view().value
        }
    }

    /// Repeats a call and shows progress until `remaining` returns `nil`. Returns the last answer.
    func poll<Answer>(
        _ call: Call<Answer>, within timeout: LengthOfTime, statusCommand: String, until remaining: (Answer) -> String?
    ) async throws -> Answer {
        try await poll(within: timeout, statusCommand: statusCommand, until: remaining) { () throws(ClientError) in
            try await send(call)
        }
    }

    fileprivate func poll<Answer>(
        within timeout: LengthOfTime, statusCommand: String, until remaining: (Answer) -> String?,
        ask: () async throws(ClientError) -> Answer
    ) async throws -> Answer {
        let clock = ContinuousClock()
        let deadline = clock.now + .seconds(timeout.seconds)
        var last = (left: "", since: clock.now, isSaid: false)
        defer { Terminal.endProgress() }
        while true {
            let left: String
            do throws(ClientError) {
                let answer = try await ask()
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
