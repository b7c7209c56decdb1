import AsyncHTTPClient
import Foundation
import NIOCore
import NIOHTTP1
import NIOHTTPCompression
import NIOPosix
import NIOSSL
import Synchronization
import Values

/// A platform's API over HTTP.
///
/// Long retries make sense only if the network has worked before. Until the platform has answered once, a failure to
/// connect becomes permanent after a few seconds.
package final class PlatformConnection: PlatformAPI {
    private enum Contact {
        case untried
        case trying(since: Duration)
        case answered
    }

    /// The share of a request's timeout that connecting may take, including DNS.
    private static let connectShare: Double = 0.8

    private let base: String
    private let proxy: ProxyServer?
    private let authorities: SystemAuthorities
    private let connections: Connections
    private let seconds: Double
    private let clock: PersistentChecker.Stopwatch
    private let contact: Mutex<Contact> = Mutex(.untried)

    /// - Parameters:
    ///   - seconds: How long one answer may take.
    ///   - environment: Has `SSL_CERT_FILE` and `SSL_CERT_DIR`.
    /// - Throws: ``ClientError/badInput(_:)`` if `base` is no `http` or `https` URL.
    package init(
        base: String, proxies: ProxySettings = .none, seconds: Double = Limits.platformAnswerSeconds,
        environment: [String: String] = ProcessInfo.processInfo.environment,
        clock: PersistentChecker.Stopwatch = PersistentChecker.Stopwatch()
    ) throws(ClientError) {
        guard let parts = URLComponents(string: base), ["http", "https"].contains(parts.scheme),
            parts.host?.isEmpty == false, parts.query == nil
        else { throw .badInput("the platform's address '\(base)' is not a URL; write https://HOST") }
        proxy = try proxies.proxy(to: base)
        self.base = base
        self.seconds = seconds
        self.clock = clock
        authorities = SystemAuthorities(environment: environment)
        var configuration: HTTPClient.Configuration = .singleAttempt(
            proxy: proxy, connectSeconds: seconds * Self.connectShare)
        if parts.scheme == "https" { configuration.tlsConfiguration = authorities.configuration }
        configuration.decompression = .enabled(limit: .size(Limits.answerBytes))
        connections = Connections(configuration)
    }

    package func send(_ request: PlatformRequest) async throws(PlatformFailure) -> PlatformResponse {
        contact.withLock { if case .untried = $0 { $0 = .trying(since: clock.now()) } }
        let response: PlatformResponse
        do {
            response = try await connections.use { try await exchange(request, over: $0.http) }
        } catch {
            guard Self.isConnectFailure(error) else {
                throw .temporary("\(base) does not answer: \(AttemptError.reason(error))", mayBeCharged: true)
            }
            throw unreached(explanation(of: error))
        }
        guard !response.isFromNetwork else {
            throw unreached(
                "a proxy, firewall or sign-in page answers in its place, with the status \(response.status); "
                    + "sign in to the network, ask its administrator, or use another network",
                mayBeCharged: response.status == 200)
        }
        contact.withLock { $0 = .answered }
        return response
    }

    private func exchange(_ request: PlatformRequest, over http: HTTPClient) async throws -> PlatformResponse {
        var message = HTTPClientRequest(url: base + request.target)
        message.headers = ["accept": "application/json", "user-agent": "dmcheck/\(ProgramVersion.text)"]
        if let token = request.token { message.headers.add(name: "authorization", value: "Bearer \(token)") }
        if let form = request.form {
            message.method = .POST
            message.headers.add(name: "content-type", value: "application/x-www-form-urlencoded")
            message.body = .bytes(ByteBuffer(string: form))
        }
        return try await withDeadline(seconds: seconds) { [message, seconds] in
            let response = try await http.execute(message, timeout: .milliseconds(Int64(seconds * 1000)))
            let body = try await response.body.collect(upTo: Limits.answerBytes)
            return PlatformResponse(response, body: body)
        }
    }

    private func unreached(_ explanation: String, mayBeCharged: Bool = false) -> PlatformFailure {
        let text: String = "cannot reach \(base)\(proxy.map { " by the proxy \($0)" } ?? ""): \(explanation)"
        guard case .trying(let since) = contact.withLock({ $0 }),
            clock.now() - since >= .seconds(Limits.firstContactSeconds)
        else { return .temporary(text, mayBeCharged: mayBeCharged) }
        return .permanent(text, mayBeCharged: mayBeCharged)
    }

    /// The cause and the remedy of a failure to connect.
    private func explanation(of error: any Error) -> String {
        if error.isUnverifiedCertificate {
            return "its certificate is signed by an unknown authority, or has expired; \(authorities.remedy)"
        }
        if error is NIOSSLExtraError {
            return
                "its certificate is for another host; sign in to the network if it asks for that, or check the address"
        }
        let remedy: String =
            proxy == nil
            ? "check the network, and set https_proxy if it needs a proxy" : "check the proxy and its address"
        return "\(AttemptError.reason(error)); \(remedy)"
    }

    /// Whether the request certainly was not sent.
    private static func isConnectFailure(_ error: any Error) -> Bool {
        let failures: [HTTPClientError] = [
            .connectTimeout, .tlsHandshakeTimeout, .invalidProxyResponse, .proxyAuthenticationRequired,
            .httpProxyHandshakeTimeout, .socksHandshakeTimeout, .getConnectionFromPoolTimeout,
        ]
        if let error = error as? HTTPClientError { return failures.contains(error) }
        if let error = error as? IOError { return [ECONNREFUSED, ENETUNREACH].contains(error.errnoCode) }
        if let error = error as? NIOSSLError, case .handshakeFailed = error { return true }
        return error is NIOConnectionError || error is NIOSSLExtraError
    }

    package func close() async { connections.close() }
}

extension PlatformResponse {
    /// Whether a proxy, firewall or sign-in page has answered in place of the platform. The platforms' own answers are
    /// JSON, except for an unknown path, a rate limit or an outage.
    fileprivate var isFromNetwork: Bool {
        let first: UInt8? = body.utf8.first { $0 > UInt8(ascii: " ") }
        switch status {
        case 300..<400, 403, 407, 451, 511: return first != UInt8(ascii: "{")
        case 404, 429, 500...: return false
        default: return first == UInt8(ascii: "<")
        }
    }
}

extension PlatformResponse {
    init(_ response: HTTPClientResponse, body: ByteBuffer) {
        let headers = Dictionary(response.headers.map { ($0.name.lowercased(), $0.value) }) { first, _ in first }
        self.init(status: Int(response.status.code), headers: headers, body: String(buffer: body))
    }
}
