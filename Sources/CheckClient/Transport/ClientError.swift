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
    /// One line with the error, its cause and a remedy.
    public var description: String {
        switch self {
        case .refused(let problem):
            [problem.title ?? problem.slug, problem.explanation, problem.advice].compactMap { $0?.asClause }
                .joined(separator: "; ")
        case .unreachable(let reason):
            "no node answers: \(reason); check --url and that a node runs there"
        case .untrusted(let reason):
            "the node's certificate is not trusted: \(reason); give the cluster's certs/ca.pem with --ca"
        case .malformedAnswer(let reason):
            "the answer does not match dmcheck's API: \(reason); check that --url names a node"
        case .badInput(let reason): reason
        case .cancelled: "stopped before the answer came; repeating the call is safe"
        }
    }
}

extension String {
    /// Without the full stop at its end: more follows on the line.
    fileprivate var asClause: String { hasSuffix(".") ? String(dropLast()) : self }
}

extension Problem {
    /// The detail text, with the offending field.
    fileprivate var explanation: String? {
        switch (detail, field) {
        case (let detail?, let field?): detail.contains(field) ? detail : "\(field): \(detail)"
        case (let detail?, nil): detail
        case (nil, let field?): "field \(field)"
        case (nil, nil): nil
        }
    }

    /// What the caller can do about it.
    fileprivate var advice: String? {
        switch kind {
        case .unauthenticated: "check the token (--token-file) or register the client again"
        case .forbidden: "use an operator's token"
        case .identityTaken: "use another profile, or ask an operator to reset the client"
        case .inviteRequired:
            "ask an operator for a new invite link, or for an invitation to give with --url and --invite"
        case .quarantined: "ask an operator to reinstate the client"
        case .rateLimited, .unavailable:
            retryAfterSeconds.flatMap { Int(exactly: $0.rounded(.up)) }.map { "try again in \($0) s" }
                ?? "try again later"
        case .timeout: "repeating the call is safe"
        case .internalError: "see the node's log"
        case .invalidRequest, .leaseNotYours, .notFound, .methodNotAllowed, .requestTimeout, .conflict, .leaseGone,
            .tooLarge, .unsupportedMediaType, .invalidFields, .idempotencyMismatch, .headersTooLarge, nil:
            nil
        }
    }
}
