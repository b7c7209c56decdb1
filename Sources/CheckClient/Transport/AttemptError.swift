import AsyncHTTPClient
import Foundation
import NIOCore
import NIOHTTP1
import NIOSSL

/// Why one attempt at one node failed, and whether another makes sense.
package struct AttemptError: Error {
    /// How to fail over; `nil` if every node would give the same answer.
    package let failure: FailOver.Failure?
    /// The error to throw if no attempt succeeds.
    package let error: ClientError

    package init(failure: FailOver.Failure?, error: ClientError) {
        self.failure = failure
        self.error = error
    }

    /// Classifies a transport error from `node` or its proxy.
    package init(_ error: any Error, at node: NodeAddress, by proxy: ProxyServer? = nil) {
        let place = proxy.map { "\(node) by the proxy \($0)" } ?? node.description
        let reason = "\(place): \(Self.reason(error))"
        if error is CancellationError {
            self.init(failure: nil, error: .cancelled)
        } else if String(describing: error).contains("WRONG_VERSION_NUMBER") {
            // The server does not speak TLS, so retrying cannot help.
            self.init(failure: .untrusted, error: .badInput("\(node) does not speak TLS; write \(node.inOtherScheme)"))
        } else if node.description.hasPrefix("http://"), proxy == nil, reason.hasSuffix(Self.closed) {
            self.init(
                failure: .unreachable,
                error: .unreachable("\(reason); if the node speaks TLS, write \(node.inOtherScheme)"))
        } else if error is NIOTooManyBytesError {
            self.init(failure: nil, error: .malformedAnswer("\(node) sent an answer that is too large"))
        } else if error is NIOSSLError || error is NIOSSLExtraError {
            self.init(failure: .untrusted, error: .untrusted(reason))
        } else {
            self.init(failure: .unreachable, error: .unreachable(reason))
        }
    }

    /// Classifies an error response.
    package init(_ response: HTTPClientResponse, _ bytes: [UInt8]) {
        let status = Int(response.status.code)
        let header = response.headers.first(name: "retry-after").flatMap(Double.init)
        let problem = try? JSONCoding.decode(Problem.self, from: bytes)
        let error: ClientError =
            if let problem, problem.status == status {
                .refused(problem.retrying(after: header))
            } else {
                .malformedAnswer("status \(status) without a problem document")
            }
        let retryAfter = (header ?? problem?.retryAfterSeconds).map { min($0, Limits.longestRetryAfterSeconds) }
        switch status {
        case 408, 502: self.init(failure: .unreachable, error: error)
        case 429: self.init(failure: .limited(retryAfter: retryAfter), error: error)
        case 503, 504: self.init(failure: .unavailable(retryAfter: retryAfter), error: error)
        default: self.init(failure: nil, error: error)
        }
    }

    private static let closed = "the connection closed before the answer"

    /// A short description of a network error.
    package static func reason(_ error: any Error) -> String {
        let text = String(describing: error)
        if text.contains("CERTIFICATE_VERIFY_FAILED") { return "it is signed by another authority" }
        if text.contains("CERTIFICATE_REQUIRED") { return "that is the node's peer port (--peer), not its HTTP port" }
        if text.contains("failedToValidateHostname") { return "it is issued for another host" }
        if text.contains("Connection refused") { return "connection refused" }
        if error is DeadlineExceeded || text.contains("deadlineExceeded") || text.contains("Timeout") {
            return "no answer in time"
        }
        if text.contains("proxyAuthenticationRequired") {
            return "the proxy requires a user and a password; write them as http://USER:PASSWORD@HOST:PORT"
        }
        if text.contains("invalidProxyResponse") { return "the proxy refuses to connect" }
        if text.contains("remoteConnectionClosed") { return closed }
        return text.replacing("\n", with: " ")
    }
}

extension NodeAddress {
    /// The URL with `http` and `https` swapped.
    package var inOtherScheme: String {
        description.hasPrefix("https://") ? "http" + description.dropFirst(5) : "https" + description.dropFirst(4)
    }
}

extension Problem {
    /// Uses the `Retry-After` header if the problem document has no delay.
    fileprivate func retrying(after header: Double?) -> Problem {
        guard retryAfterSeconds == nil, let header else { return self }
        return Problem(
            slug: slug, status: status, title: title, detail: detail, field: field, retryAfterSeconds: header,
            outcome: outcome)
    }
}
