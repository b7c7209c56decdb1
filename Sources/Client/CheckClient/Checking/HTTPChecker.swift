import AsyncHTTPClient
import NIOCore
import NIOHTTP1
import NIOSSL

/// A checker behind a URL: one `POST` of one user as JSON, answered `200` with one result as JSON.
package struct HTTPChecker: Checker {
    private let url: String
    private let connections: Connections
    private let seconds: Double

    /// Creates a checker for `url`. TLS uses the system's trust roots, not the cluster's authority.
    ///
    /// - Parameters:
    ///   - proxies: The proxy settings for a remote URL.
    ///   - seconds: The timeout for one verdict.
    /// - Throws: ``ClientError/badInput(_:)`` unless it is an `http` or `https` URL.
    package init(
        url: String, proxies: ProxySettings = .none, seconds: Double = Limits.attemptSeconds
    ) throws(ClientError) {
        guard url.hasPrefix("http://") || url.hasPrefix("https://") else {
            throw .badInput("'\(url)' is not a URL; write --checker http://HOST:PORT/PATH")
        }
        self.url = url
        self.seconds = seconds
        var configuration: HTTPClient.Configuration = .singleAttempt(
            proxy: try proxies.proxy(to: url), connectSeconds: Limits.connectByNameSeconds)
        configuration.tlsConfiguration = SystemAuthorities().configuration
        connections = Connections(configuration)
    }

    package func close() async { connections.close() }

    package func check(
        _ users: [UserReference], say: @escaping @Sendable (CheckerLine) -> Void
    ) async throws {
        try await ask(about: users, for: nil, say: say)
    }

    package func list(_ job: ListJob, say: @escaping @Sendable (CheckerLine) async -> Void) async throws {
        try await ask(about: job.users, for: job.service, say: say)
    }

    /// Goes on after a failure, unless it is one of several in a row. The run fails in any case, so that the volunteer
    /// asks again about the users without a result. A `429` ends the run, and is no failure.
    private func ask(
        about users: [UserReference], for service: ListService?, say: @Sendable (CheckerLine) async -> Void
    ) async throws {
        var failures = 0
        var lastFailure: CheckerFailure?
        var lastRemark: String?
        for user in users {
            try Task.checkCancellation()
            do {
                let line: CheckerLine = try await ask(about: user, for: service)
                if case .remark(let text) = line { lastRemark = text }
                await say(line)
                failures = 0
            } catch PlatformFailure.wait(let seconds) {
                // An earlier failure still counts. Otherwise its user would come first after every wait.
                guard let failure = lastFailure?.description ?? lastRemark else {
                    throw PlatformFailure.wait(seconds: seconds)
                }
                await say(.pause(seconds: seconds))
                throw CheckerFailure(failure)
            } catch let failure as CheckerFailure {
                failures += 1
                lastFailure = failure
                if failures == Limits.checkerFailures { break }
            }
        }
        if let lastFailure { throw lastFailure }
    }

    private func ask(about user: UserReference, for service: ListService?) async throws -> CheckerLine {
        // A list may take several windows of a rate limit.
        let (seconds, bytes) =
            service == nil ? (seconds, Limits.checkerLineBytes) : (Limits.streamSeconds, Limits.listLineBytes)
        var request = HTTPClientRequest(url: url)
        request.method = .POST
        request.headers.add(name: "content-type", value: "application/json")
        if let service {
            request.headers.add(name: "x-dmcheck-service", value: service.name)
            request.headers.add(name: "x-dmcheck-max-connections", value: String(service.maxConnections))
            if let direction = service.knownDirection {
                request.headers.add(name: "x-dmcheck-direction", value: direction.rawValue)
            }
        }
        request.body = .bytes(ByteBuffer(bytes: try JSONCoding.encode(user)))
        let answer: PlatformResponse
        do {
            answer = try await connections.use { [request] pool in
                try await withDeadline(seconds: seconds) {
                    let response = try await pool.http.execute(request, timeout: .milliseconds(Int64(seconds * 1000)))
                    let body = try await response.body.collect(upTo: bytes)
                    return PlatformResponse(response, body: body)
                }
            }
        } catch {
            throw CheckerFailure(
                "the checker \(url) does not answer for \(user.screenName): \(AttemptError.reason(error))")
        }
        if answer.status == 429, let seconds = answer.rateLimitPause(prefix: "ratelimit") {
            throw PlatformFailure.wait(seconds: seconds)
        }
        guard answer.status == 200 else {
            throw CheckerFailure("the checker \(url) answers \(answer.status) for \(user.screenName)")
        }
        return CheckerLine(answer.body) ?? .remark("the checker \(url) gives an empty answer for \(user.screenName)")
    }
}
