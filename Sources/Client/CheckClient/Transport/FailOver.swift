import AsyncHTTPClient
import Foundation
import NIOCore
import NIOHTTP1
import NIOPosix
import NIOSSL

/// The retry policy of one call: which node to try next, and when. It does no I/O.
///
/// Each round tries every node once, and rounds repeat until the deadline. The pause between rounds follows
/// `Retry-After`, or else doubles.
package struct FailOver: Sendable {
    /// How an attempt failed.
    package enum Failure: Hashable, Sendable {
        /// No connection, or no answer in time.
        case unreachable
        /// The node's certificate was refused, or it speaks no TLS. Retrying this node cannot help.
        case untrusted
        /// Something other than a node has answered, such as a proxy without a route. Only the other nodes are tried.
        case notANode
        /// This node cannot serve it now (503, 504); another may.
        case unavailable(retryAfter: Double?)
        /// The caller is rate limited (429), so it waits instead of trying another node.
        case limited(retryAfter: Double?)
    }

    /// What to do after a failure.
    package enum Step: Hashable, Sendable {
        /// Try this node at once.
        case send(node: Int)
        /// Wait, then try this node.
        case wait(seconds: Double, node: Int)
        /// Fail the call.
        case giveUp
    }

    /// The node that is tried now.
    package private(set) var node: Int
    private let nodes: Int
    private let deadline: Double
    private var triedInRound = 1
    private var hopelessInRound = 0
    private var round = 0
    private var asked: Double?

    /// Starts with node `first`. Times are seconds of a monotonic clock.
    package init(nodes: Int, first: Int, now: Double, patience: Double) {
        precondition(nodes > 0, "a client needs at least one node")
        self.nodes = nodes
        node = first % nodes
        deadline = now + patience
    }

    /// Returns the next step after a failure.
    package mutating func after(_ failure: Failure, now: Double) -> Step {
        switch failure {
        case .limited(let retryAfter):
            return pause(retryAfter ?? backoff, now: now)
        case .unavailable(let retryAfter):
            if let retryAfter { asked = max(asked ?? 0, retryAfter) }
        case .untrusted, .notANode: hopelessInRound += 1
        case .unreachable: break
        }
        node = (node + 1) % nodes
        if triedInRound < nodes {
            triedInRound += 1
            return .send(node: node)
        }
        guard hopelessInRound < nodes else { return .giveUp }
        return pause(asked ?? backoff, now: now)
    }

    private var backoff: Double {
        min(Limits.longestPauseSeconds, Limits.firstPauseSeconds * Double(1 << min(round, 10)))
    }

    private mutating func pause(_ seconds: Double, now: Double) -> Step {
        let seconds = max(0, seconds)
        guard now + seconds <= deadline else { return .giveUp }
        round += 1
        triedInRound = 1
        hopelessInRound = 0
        asked = nil
        return .wait(seconds: seconds, node: node)
    }
}

/// Why one attempt at one node failed, and whether another makes sense.
package struct AttemptError: Error {
    /// How to fail over; `nil` if every node would give the same answer.
    package let failure: FailOver.Failure?
    /// The error to throw if no attempt succeeds.
    package let error: ClientError
    /// Whether nothing came back from the node.
    private(set) var isSilence: Bool = false
    /// Whether the node has also left questions over new connections unanswered.
    private(set) var isNodeGone: Bool = false
    /// Why the node's certificate was refused, without advice.
    private(set) var distrust: String?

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
        } else if error.hasTLSReason("WRONG_VERSION_NUMBER") {
            // The server does not speak TLS, so retrying cannot help.
            self.init(failure: .untrusted, error: .badInput("\(node) does not speak TLS; write \(node.inOtherScheme)"))
        } else if node.description.hasPrefix("http://"), proxy == nil, NetworkFault(error) == .closed {
            self.init(
                failure: .unreachable,
                error: .unreachable("\(reason); if the node speaks TLS, write \(node.inOtherScheme)"))
        } else if error is NIOTooManyBytesError {
            self.init(failure: nil, error: .malformedAnswer("\(node) sent an answer that is too large"))
        } else if Self.isAboutCertificate(error) {
            let advice: String =
                "give the cluster's certs/ca.pem with --ca, or leave --ca out for an address with a public certificate"
            self.init(failure: .untrusted, error: .untrusted("\(reason); \(advice)"))
            distrust = reason
        } else {
            self.init(failure: .unreachable, error: .unreachable(reason))
            isSilence = NetworkFault(error) == .silence
            isNodeGone = (error as? DeadlineExceeded)?.isNodeGone ?? false
        }
    }

    /// TLS also fails if the connection breaks, as it does behind a balancer whose node is down.
    private static func isAboutCertificate(_ error: any Error) -> Bool {
        guard let failure = error as? NIOSSLError else { return error is NIOSSLExtraError }
        if case .handshakeFailed = failure { return failure.hasTLSReason("CERTIFICATE") }
        return NetworkFault(error) == nil
    }

    /// Classifies an error response.
    package init(_ response: HTTPClientResponse, _ bytes: [UInt8]) {
        let status = Int(response.status.code)
        let header = response.headers.first(name: "retry-after").flatMap(Double.init)
        let document = try? JSONCoding.decode(Problem.self, from: bytes)
        // Proxies write problem documents too. A node's has one of dmcheck's types, possibly of a later release.
        var problem = document?.slug.isEmpty == false ? document : nil
        if problem?.retryAfterSeconds == nil { problem?.retryAfterSeconds = header }
        let error: ClientError =
            if let problem, problem.status == status {
                .refused(problem)
            } else if status == 413 {
                .badInput(
                    "a proxy in front of the node refuses a request of this size (413); raise its limit (nginx: "
                        + "client_max_body_size 0), gzip the file, or give --url the node's own address")
            } else if Self.isTemporary(status) {
                .unreachable("a proxy in front of the node answers \(status)")
            } else if problem == nil, let title = document?.title {
                .malformedAnswer("status \(status) from a proxy or another server (\(title))")
            } else {
                .malformedAnswer("status \(status) without a problem document")
            }
        let retryAfter = (header ?? problem?.retryAfterSeconds).map { min($0, Limits.longestRetryAfterSeconds) }
        switch status {
        case 429: self.init(failure: .limited(retryAfter: retryAfter), error: error)
        case 503, 504: self.init(failure: .unavailable(retryAfter: retryAfter), error: error)
        case _ where Self.isTemporary(status): self.init(failure: .unreachable, error: error)
        default: self.init(failure: error.isMalformedAnswer ? .notANode : nil, error: error)
        }
    }

    /// Whether a proxy answers so while its node is away or busy. Cloudflare uses 520 to 530.
    private static func isTemporary(_ status: Int) -> Bool {
        [408, 429, 502, 503, 504].contains(status) || (520...530).contains(status)
    }

    /// A short description of a network error.
    package static func reason(_ error: any Error) -> String {
        // TLS does not say which of the two it is.
        if error.isUnverifiedCertificate {
            return "it is signed by another authority, or this machine's clock is wrong"
        }
        if error.hasTLSReason("CERTIFICATE_REQUIRED") {
            return "that is the node's peer port (--peer), not its HTTP port"
        }
        if error as? NIOSSLExtraError == .failedToValidateHostname { return "it is issued for another host" }
        if error.socketErrorCodes.contains(ECONNREFUSED) { return "connection refused" }
        if !error.socketErrorCodes.isDisjoint(with: [ENETUNREACH, EHOSTUNREACH]) {
            return "there is no route to the host"
        }
        if let error = error as? NIOConnectionError, error.dnsAError != nil || error.dnsAAAAError != nil {
            return "the host's name cannot be looked up"
        }
        if NetworkFault(error) == .silence { return "no answer in time" }
        if error as? HTTPClientError == .proxyAuthenticationRequired {
            return "the proxy requires a user and a password; write them as http://USER:PASSWORD@HOST:PORT"
        }
        if error as? HTTPClientError == .invalidProxyResponse { return "the proxy refuses to connect" }
        if error as? NIOSSLError == .closedInHandshake { return "the connection closed during the TLS handshake" }
        if NetworkFault(error) == .closed { return "the connection closed before the answer" }
        return error.inWords.replacing("\n", with: " ")
    }
}

extension NodeAddress {
    /// The URL with `http` and `https` swapped.
    package var inOtherScheme: String {
        description.hasPrefix("https://") ? "http" + description.dropFirst(5) : "https" + description.dropFirst(4)
    }
}

/// An operation timed out.
package struct DeadlineExceeded: Error, CustomStringConvertible {
    /// Whether ``LongCall`` has given up on the node.
    var isNodeGone: Bool = false

    package var description: String { "no answer in time" }
}

/// Runs `body`, and cancels it after `seconds`.
///
/// The HTTP client's own deadline covers only the response head. Without this, a stalled body would block for ever.
///
/// - Throws: ``DeadlineExceeded``, or the error of `body`.
package func withDeadline<Result: Sendable>(
    seconds: Double, _ body: @escaping @Sendable () async throws -> Result
) async throws -> Result {
    try await withThrowingTaskGroup(of: Result?.self) { group in
        defer { group.cancelAll() }
        group.addTask { try await body() }
        group.addTask {
            try await Task.sleep(for: .seconds(seconds))
            return nil
        }
        // The first task to finish decides; `nil` comes from the timer.
        guard let first = try await group.next(), let result = first else { throw DeadlineExceeded() }
        return result
    }
}
