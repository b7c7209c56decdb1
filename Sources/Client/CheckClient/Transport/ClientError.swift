/// Why a call failed.
public enum ClientError: Error, Hashable, Sendable {
    /// The node refused, and said why.
    case refused(Problem)
    /// No node could be reached, or none answered in time.
    case unreachable(String)
    /// A node answered, but with a certificate that the given authority did not sign, or for another host.
    case untrusted(String)
    /// The response does not match the API.
    case malformedAnswer(String)
    /// The caller's input or configuration is invalid.
    case badInput(String)
    /// The caller's task was cancelled.
    case cancelled

    /// The kind of refusal, if it is one.
    public var slug: String? {
        if case .refused(let problem) = self { problem.slug } else { nil }
    }

    package var kind: ProblemKind? { slug.flatMap(ProblemKind.init) }
}

extension ClientError: CustomStringConvertible {
    /// One line that says what happened, and then what to do.
    public var description: String { [cause, advice].compactMap(\.self).joined(separator: "; ") }

    /// What happened, for a message that gives its own advice.
    var cause: String {
        switch self {
        case .refused(let problem): problem.cause
        case .unreachable(let reason): "no node answers: \(reason)"
        case .untrusted(let reason): "the node's certificate is not trusted: \(reason)"
        case .malformedAnswer(let reason): "the answer does not match dmcheck's API: \(reason)"
        case .badInput(let reason): reason
        case .cancelled: "stopped before the answer came"
        }
    }

    private var advice: String? {
        switch self {
        case .refused(let problem): problem.advice
        case .unreachable: "check --url and that a node runs there"
        case .malformedAnswer: "check that --url names a node"
        case .untrusted, .badInput: nil
        case .cancelled: "repeating the call is safe"
        }
    }
}

extension Problem {
    /// What happened, without a full stop. The title is used only if the detail cannot be understood alone.
    fileprivate var cause: String {
        let title: String = title ?? slug
        // The detail of a 401 tells programmers which header to send.
        guard var detail, !detail.isEmpty, kind != .unauthenticated else {
            return title + (field.map { " (\($0))" } ?? "")
        }
        if detail.hasSuffix(".") { detail.removeLast() }
        if kind == .quarantined { return "\(title) (\(detail))" }
        // The field of a refused file is only for programs, since nobody has typed it.
        if readingOptions != nil { return detail }
        guard let field, kind != .identityTaken, !detail.contains(field) else { return detail }
        return "\(field) is not valid: \(detail)"
    }

    /// What the caller can do about it.
    fileprivate var advice: String? {
        switch kind {
        case .unauthenticated: "check the token (--token-file) or register the client again"
        case .leaseGone: "ask for a new lease"
        case .identityTaken: "use another profile, or ask an operator to reset the client"
        case .inviteRequired:
            "ask an operator for a new invite link, or for an invitation to give with --url and --invite"
        case .quarantined: "ask an operator to reinstate the client"
        case .rateLimited, .unavailable:
            retryAfterSeconds.flatMap { Int(exactly: $0.rounded(.up)) }.map { "try again in \($0) s" }
                ?? "try again later"
        case .timeout: "repeating the call is safe"
        case .internalError: "see the node's log"
        case .invalidRequest, .forbidden, .leaseNotYours, .notFound, .methodNotAllowed, .requestTimeout, .conflict,
            .tooLarge, .unsupportedMediaType, .invalidFields, .idempotencyMismatch, .headersTooLarge, nil:
            nil
        }
    }
}

extension ClientError {
    /// The retry delay that the node asked for.
    var retryAfter: Double? {
        if case .refused(let problem) = self { problem.retryAfterSeconds } else { nil }
    }

    var isMalformedAnswer: Bool { if case .malformedAnswer = self { true } else { false } }

    /// Whether the cluster has throttled the client. The limit on requests per second has the same status.
    var isThrottle: Bool {
        guard case .refused(let problem) = self, problem.kind == .rateLimited else { return false }
        return problem.throttled == true
    }

    /// Whether the error is transient, so that a retry may succeed.
    package var isTransient: Bool {
        switch self {
        case .refused(let problem): problem.status == 429 || problem.status == 408 || problem.status >= 500
        case .unreachable, .untrusted, .malformedAnswer, .cancelled: true
        case .badInput: false
        }
    }
}
