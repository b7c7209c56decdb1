import API
import Coordinator
import NIOCore
import Tables

/// An error as a client sees it: RFC 9457, with the fields of the API page (Errors).
package struct Problem: Error, Equatable, Sendable {

    package var slug: ProblemKind
    package var detail: String
    /// The offending field, as a path.
    package var field: String?
    package var retryAfterSeconds: Int?
    package var outcome: DeliveryOutcome?
    /// Why the node is not ready, one sentence each; for `503` of `/readyz`.
    package var reasons: [String] = []
    /// The methods that the path supports; for `405`.
    var allow: [String] = []
    /// Whether the connection ends with this answer.
    var closesConnection = false

    package var status: Int { slug.status }
}

extension Problem {
    package static let contentType = "application/problem+json"

    /// The body of the answer.
    package var json: [UInt8] {
        var body = API.Problem(
            slug: slug.rawValue, status: status, title: slug.title, detail: detail, field: field,
            retryAfterSeconds: retryAfterSeconds.map { Double($0) }, outcome: outcome?.rawValue)
        if !reasons.isEmpty { body.reasons = reasons }
        return body.jsonBytes
    }

    /// The header fields that belong to it.
    package var headerFields: [(name: String, value: String)] {
        var fields: [(String, String)] = []
        if let retryAfterSeconds { fields.append(("Retry-After", String(retryAfterSeconds))) }
        if slug == .methodNotAllowed { fields.append(("Allow", allow.joined(separator: ", "))) }
        if slug == .unauthenticated { fields.append(("WWW-Authenticate", "Bearer realm=\"dmcheck\"")) }
        if closesConnection { fields.append(("Connection", "close")) }
        return fields
    }

    /// The response to a request that could not be read. It closes the connection.
    func wireBytes(node: String, trace: TraceContext) -> ByteBuffer {
        Answer(self).with("traceparent", trace.traceparent).wireBytes(to: nil, node: node, isLast: true)
    }
}

extension Problem {
    static func invalidRequest(_ detail: String, field: String? = nil) -> Problem {
        Problem(slug: .invalidRequest, detail: detail, field: field)
    }

    static func invalidFields(_ detail: String, field: String?) -> Problem {
        Problem(slug: .invalidFields, detail: detail, field: field)
    }

    /// One answer for every reason, so that nothing can be probed.
    static let unauthenticated = Problem(
        slug: .unauthenticated, detail: "Send Authorization: Bearer ID.SECRET of a registered client or of an operator."
    )

    package static func notFound(_ detail: String = "There is nothing at this path.") -> Problem {
        Problem(slug: .notFound, detail: detail)
    }

    static func methodNotAllowed(allow: [String]) -> Problem {
        Problem(slug: .methodNotAllowed, detail: "This path allows \(allow.joined(separator: ", ")).", allow: allow)
    }

    static func requestTimeout(_ detail: String) -> Problem { Problem(slug: .requestTimeout, detail: detail).closing() }

    static let leaseGone = Problem(
        slug: .leaseGone, detail: "This lease has expired, was given back, ended long ago, or never existed.")

    static func tooLarge(_ detail: String) -> Problem { Problem(slug: .tooLarge, detail: detail) }

    static func unsupportedMediaType(expected: [String]) -> Problem {
        Problem(slug: .unsupportedMediaType, detail: "This call takes \(expected.joined(separator: ", ")).")
    }

    static func rateLimited(_ detail: String, retryAfterSeconds: Int) -> Problem {
        Problem(slug: .rateLimited, detail: detail, retryAfterSeconds: max(1, retryAfterSeconds))
    }

    static let headersTooLarge = Problem(
        slug: .headersTooLarge,
        detail: "The request line and the header fields may have \(HTTPLimits.headBytes) bytes together, one field "
            + "\(HTTPLimits.headFieldBytes), and there may be \(HTTPLimits.headFields) fields."
    ).closing()

    static func internalError(trace: String) -> Problem {
        Problem(
            slug: .internalError, detail: "This is a bug; the node's log has it under trace \(trace).",
            outcome: .unknown)
    }

    static func unavailable(_ detail: String, retryAfterSeconds: Int = 1, outcome: DeliveryOutcome = .notApplied)
        -> Problem
    {
        Problem(slug: .unavailable, detail: detail, retryAfterSeconds: max(1, retryAfterSeconds), outcome: outcome)
    }

    func closing() -> Problem {
        var problem = self
        problem.closesConnection = true
        return problem
    }
}

extension Problem {
    /// A text that is not JSON.
    package init(_ error: JSONSyntaxError) {
        self = .invalidRequest(
            "The body is not JSON: \(error.reason.rawValue), at byte \(error.offset).",
            field: error.path.isEmpty ? nil : error.path.description)
    }

    /// A body of the wrong shape: `400` for a wrong type, `422` for everything else.
    package init(_ error: JSONFieldError) {
        let field = error.path.isEmpty ? nil : error.path.description
        let detail = "\(field ?? "The body") \(error.reason)."
        self =
            switch error.kind {
            case .wrongType: .invalidRequest(detail, field: field)
            case .invalid: .invalidFields(detail, field: field)
            }
    }

    /// A file that cannot be read or written: `413` past a limit, `503` for a fault of this node, otherwise `422`.
    package init(_ error: TableError) {
        let detail = "The file cannot be used: \(error)."
        self =
            if error.isLocal {
                .unavailable(detail)
            } else if error.isTooLarge {
                .tooLarge(detail)
            } else {
                .invalidFields(detail, field: error.field)
            }
    }

    /// A refusal of the coordinator.
    init(_ refusal: Refusal, trace: String) {
        self =
            switch refusal {
            case .invalidRequest(let field, let detail): .invalidRequest(detail, field: field)
            case .invalidFields(let field, let detail): .invalidFields(detail, field: field)
            case .unauthenticated: .unauthenticated
            case .forbidden(let detail): Problem(slug: .forbidden, detail: detail)
            case .identityTaken(let field):
                Problem(
                    slug: .identityTaken, detail: "This id is known under another secret or screen name.", field: field)
            case .inviteRequired:
                Problem(slug: .inviteRequired, detail: "Registering needs an invite that is valid and not used up.")
            case .quarantined(let reason): Problem(slug: .quarantined, detail: reason)
            case .leaseNotYours: Problem(slug: .leaseNotYours, detail: "This lease belongs to another client.")
            case .notFound(let detail): .notFound(detail)
            case .conflict(let detail): Problem(slug: .conflict, detail: detail)
            case .leaseGone: .leaseGone
            case .idempotencyMismatch:
                Problem(
                    slug: .idempotencyMismatch, detail: "This Idempotency-Key was sent before with a different body.")
            case .rateLimited(let seconds): .rateLimited("This client is throttled.", retryAfterSeconds: seconds)
            case .unavailable(let outcome, let seconds):
                .unavailable(
                    "The shard has no leader at the moment, or its leader is overloaded.", retryAfterSeconds: seconds,
                    outcome: outcome)
            case .timeout(let outcome):
                Problem(slug: .timeout, detail: "The request was not answered within its deadline.", outcome: outcome)
            case .internalError: .internalError(trace: trace)
            }
    }
}
