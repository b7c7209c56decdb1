import AsyncHTTPClient
import NIOCore
import NIOHTTP1

/// A checker behind a URL: one `POST` of one user as JSON, answered `200` with one result as JSON.
package struct HTTPChecker: Checker {
    private let url: String
    private let http: HTTPClient
    private let seconds: Double

    /// Creates a checker for `url`. TLS uses the system's trust roots, not the cluster's authority.
    ///
    /// - Parameters:
    ///   - proxies: The proxy settings for a remote URL.
    ///   - seconds: The timeout for one answer.
    /// - Throws: ``ClientError/badInput(_:)`` unless it is an `http` or `https` URL.
    package init(
        url: String, proxies: ProxySettings = .none, seconds: Double = Limits.attemptSeconds
    ) throws(ClientError) {
        guard url.hasPrefix("http://") || url.hasPrefix("https://") else {
            throw .badInput("'\(url)' is not a URL; write --checker http://HOST:PORT/PATH")
        }
        self.url = url
        self.seconds = seconds
        var configuration = HTTPClient.Configuration()
        configuration.redirectConfiguration = .disallow
        configuration.timeout = .init(connect: .milliseconds(Int64(Limits.connectSeconds * 1000)))
        configuration.proxy = try proxies.proxy(to: url)?.configuration
        // The volunteer retries and reports the failure itself.
        configuration.connectionPool.retryConnectionEstablishment = false
        http = HTTPClient(eventLoopGroupProvider: .singleton, configuration: configuration)
    }

    package func close() async {
        // The only possible error is a second shutdown, which is harmless.
        try? await http.shutdown()
    }

    /// Skips a user whose look-up fails. Throws after several failures in a row.
    package func check(
        _ users: [UserReference], say: @escaping @Sendable (CheckerLine) -> Void
    ) async throws {
        var failures = 0
        for user in users {
            try Task.checkCancellation()
            do {
                say(try await ask(about: user))
                failures = 0
            } catch let failure as CheckerFailure {
                failures += 1
                guard failures < Limits.checkerFailures else { throw failure }
                say(.remark(failure.description))
            }
        }
    }

    private func ask(about user: UserReference) async throws -> CheckerLine {
        var request = HTTPClientRequest(url: url)
        request.method = .POST
        request.headers.add(name: "content-type", value: "application/json")
        request.body = .bytes(ByteBuffer(bytes: try JSONCoding.encode(user)))
        let answer: (status: UInt, text: String)
        do {
            answer = try await withDeadline(seconds: seconds) { [request] in
                let response = try await http.execute(request, timeout: .milliseconds(Int64(seconds * 1000)))
                let body = try await response.body.collect(upTo: Limits.checkerLineBytes)
                return (response.status.code, String(buffer: body))
            }
        } catch {
            throw CheckerFailure(
                "the checker \(url) does not answer for \(user.screenName): \(AttemptError.reason(error))")
        }
        guard answer.status == 200 else {
            throw CheckerFailure("the checker \(url) answers \(answer.status) for \(user.screenName)")
        }
        return CheckerLine(answer.text) ?? .remark("the checker \(url) gives an empty answer for \(user.screenName)")
    }
}
