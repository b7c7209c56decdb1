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
    /// - Parameter leaving: The node that the operation removes. The caller's token or its only address may go with it.
    /// - Throws: ``CommandFailure`` with the remaining work, on timeout.
    func perform(
        _ call: Call<Done>, _ cluster: ClusterOptions, begun: String, done: String,
        leaving: String? = nil,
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
            let departure: Departure? = if let leaving { try await Departure(of: leaving, from: client) } else { nil }
            _ = try await begin(with: client)
            do {
                _ = try await client.poll(within: timeout, statusCommand: cluster.advice("shard list"), until: { $0 }) {
                    () throws(ClientError) -> String? in
                    do throws(ClientError) {
                        let view: Cluster = try await client.view().value
                        let isDone: Bool = view.minority == true ? await departure?.isOver(client) == true : false
                        return isDone ? nil : remaining(view)
                    } catch {
                        guard error.isTransient, await departure?.isOver(client) == true else { throw error }
                        return nil
                    }
                }
            } catch let error as ClientError where departure?.endsCaller == true && error.kind == .unauthenticated {
                // The token was revoked, so the operation is complete.
            }
        }
        Terminal.output(cluster.json ? "{}" : done)
    }
}

/// How the end of a removal shows to a command that can no longer ask for it.
private struct Departure {
    /// Whether the removal revokes the caller's own token.
    private(set) var endsCaller: Bool = false
    private let members: [MemberKey]
    private let member: MemberKey?

    init(of name: String, from client: ClusterClient) async throws {
        let view: Cluster = try await client.view().value
        members = (try? await client.send(.authority).members) ?? []
        // Both lists are in the order of the members' ids. A dead member's address may be another's by now.
        member = zip(view.members, members).first { $0.name == name && $0.http == $1.http }?.1
        for try await found in client.items(of: Call<Page<Operator>>.operators) where found.node == name {
            endsCaller = client.credential?.id == "op-\(found.name)"
        }
    }

    func isOver(_ client: ClusterClient) async -> Bool {
        if let member { await client.isGone(member, accordingTo: members) } else { false }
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
