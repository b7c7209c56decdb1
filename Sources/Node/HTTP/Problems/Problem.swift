import API

/// An error as a client sees it: RFC 9457, with the fields of the Interface article (Conventions).
package struct Problem: Error, Equatable, Sendable {

    /// Whether a request that failed has had its effect.
    package enum Outcome: String, Sendable {
        case notApplied
        case unknown
    }

    package var slug: ProblemKind
    package var detail: String
    /// The offending field, as a path.
    package var field: String?
    package var retryAfterSeconds: Int?
    package var outcome: Outcome?
    /// Why the node is not ready, one sentence each; for `503` of `/readyz`.
    package var reasons: [String] = []
    /// The methods that the path supports; for `405`.
    package var allow: [String] = []
    /// Whether the connection ends with this answer.
    package var closesConnection = false

    package init(_ slug: ProblemKind, _ detail: String) {
        self.slug = slug
        self.detail = detail
    }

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

    /// The header fields that belong to it, `Content-Type` included.
    package var headerFields: [(name: String, value: String)] {
        var fields = [("Content-Type", Self.contentType)]
        if let retryAfterSeconds { fields.append(("Retry-After", String(retryAfterSeconds))) }
        if slug == .methodNotAllowed { fields.append(("Allow", allow.joined(separator: ", "))) }
        if slug == .unauthenticated { fields.append(("WWW-Authenticate", "Bearer realm=\"dmcheck\"")) }
        if closesConnection { fields.append(("Connection", "close")) }
        return fields
    }

    private var reasonPhrase: String {
        switch status {
        case 400: "Bad Request"
        case 401: "Unauthorized"
        case 403: "Forbidden"
        case 404: "Not Found"
        case 405: "Method Not Allowed"
        case 408: "Request Timeout"
        case 409: "Conflict"
        case 410: "Gone"
        case 413: "Content Too Large"
        case 415: "Unsupported Media Type"
        case 422: "Unprocessable Content"
        case 429: "Too Many Requests"
        case 431: "Request Header Fields Too Large"
        case 503: "Service Unavailable"
        case 504: "Gateway Timeout"
        default: "Internal Server Error"
        }
    }

    /// The complete HTTP response as bytes. It is used when no request could be parsed, because the HTTP pipeline does
    /// not allow a response without a request.
    package func wireBytes(node: String, trace: TraceContext) -> [UInt8] {
        let body = json
        var head = "HTTP/1.1 \(status) \(reasonPhrase)\r\n"
        for field in closing().headerFields { head += "\(field.name): \(field.value)\r\n" }
        head += "Content-Length: \(body.count)\r\nX-Dmcheck-Node: \(node)\r\n"
        head += "traceparent: \(trace.traceparent)\r\n\r\n"
        return Array(head.utf8) + body
    }
}

extension Problem {
    package static func invalidRequest(_ detail: String, field: String? = nil) -> Problem {
        Problem(.invalidRequest, detail).at(field)
    }

    /// One answer for every reason, so that nothing can be probed.
    package static let unauthenticated = Problem(
        .unauthenticated, "Send Authorization: Bearer ID.SECRET of a registered client or of an operator.")

    package static func forbidden(_ detail: String) -> Problem { Problem(.forbidden, detail) }

    package static let identityTaken = Problem(
        .identityTaken, "This id is known under another secret or screen name.")

    package static let inviteRequired = Problem(
        .inviteRequired, "Registering needs an invite that is valid and not used up.")

    package static func quarantined(_ reason: String) -> Problem { Problem(.quarantined, reason) }

    package static let leaseNotYours = Problem(.leaseNotYours, "This lease belongs to another client.")

    package static func notFound(_ detail: String = "There is nothing at this path.") -> Problem {
        Problem(.notFound, detail)
    }

    package static func methodNotAllowed(allow: [String]) -> Problem {
        var problem = Problem(.methodNotAllowed, "This path allows \(allow.joined(separator: ", ")).")
        problem.allow = allow
        return problem
    }

    package static func requestTimeout(_ detail: String) -> Problem {
        Problem(.requestTimeout, detail).closing()
    }

    package static func conflict(_ detail: String) -> Problem { Problem(.conflict, detail) }

    package static let leaseGone = Problem(
        .leaseGone, "This lease has expired, was given back, ended long ago, or never existed.")

    package static func tooLarge(_ detail: String) -> Problem { Problem(.tooLarge, detail) }

    package static func unsupportedMediaType(expected: [String]) -> Problem {
        Problem(.unsupportedMediaType, "This call takes \(expected.joined(separator: ", ")).")
    }

    package static func invalidFields(_ detail: String, field: String?) -> Problem {
        Problem(.invalidFields, detail).at(field)
    }

    package static let idempotencyMismatch = Problem(
        .idempotencyMismatch, "This Idempotency-Key was sent before with a different body.")

    package static func rateLimited(_ detail: String, retryAfterSeconds: Int) -> Problem {
        Problem(.rateLimited, detail).retrying(after: retryAfterSeconds)
    }

    package static let headersTooLarge = Problem(
        .headersTooLarge,
        "The request line and the header fields may have \(HTTPLimits.headBytes) bytes together, one field "
            + "\(HTTPLimits.headFieldBytes), and there may be \(HTTPLimits.headFields) fields."
    ).closing()

    package static func internalError(trace: String, outcome: Outcome = .unknown) -> Problem {
        Problem(.internalError, "This is a bug; the node's log has it under trace \(trace).").with(outcome)
    }

    package static func unavailable(_ detail: String, retryAfterSeconds: Int, outcome: Outcome) -> Problem {
        Problem(.unavailable, detail).retrying(after: retryAfterSeconds).with(outcome)
    }

    package static func timeout(outcome: Outcome) -> Problem {
        Problem(.timeout, "The request was not answered within its deadline.").with(outcome)
    }
}

extension Problem {
    package func at(_ field: String?) -> Problem {
        var problem = self
        problem.field = field
        return problem
    }

    package func retrying(after seconds: Int) -> Problem {
        var problem = self
        problem.retryAfterSeconds = max(1, seconds)
        return problem
    }

    package func with(_ outcome: Outcome) -> Problem {
        var problem = self
        problem.outcome = outcome
        return problem
    }

    package func closing() -> Problem {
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
}
