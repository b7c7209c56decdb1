import API
import NIOCore
import Values

/// An error as a client sees it: RFC 9457, with the fields of the API page (Errors).
package struct HTTPProblem: Error, Equatable, Sendable {

    package var slug: ProblemKind
    package var detail: String
    /// The offending field, as a path.
    package var field: String?
    package var retryAfterSeconds: Int?
    package var outcome: DeliveryOutcome?
    /// Why the node is not ready, or why a dataset is not deleted, one sentence each.
    package var reasons: [String] = []
    /// Whether the client is throttled; for `429`.
    var isThrottle: Bool = false
    /// Set if a file is refused: the options that would read it, which may be none.
    package var readingOptions: String?
    /// The places of a refused file that seem to hold refusals, and contacts.
    package var possibleRefusals: [String] = [], possibleContacts: [String] = []
    /// The methods that the path supports; for `405`.
    var allow: [String] = []
    /// Whether the connection ends with this answer.
    var closesConnection = false

    package var status: Int { slug.status }

    package init(
        slug: ProblemKind, detail: String, field: String? = nil, retryAfterSeconds: Int? = nil,
        outcome: DeliveryOutcome? = nil, allow: [String] = []
    ) {
        self.slug = slug
        self.detail = detail
        self.field = field
        self.retryAfterSeconds = retryAfterSeconds
        self.outcome = outcome
        self.allow = allow
    }
}

extension HTTPProblem {
    package static let contentType = "application/problem+json"

    /// The body of the answer.
    package var json: [UInt8] {
        var body = API.Problem(
            slug: slug.rawValue, status: status, title: slug.title, detail: detail, field: field,
            retryAfterSeconds: retryAfterSeconds.map { Double($0) }, outcome: outcome?.rawValue)
        if !reasons.isEmpty { body.reasons = reasons }
        if isThrottle { body.throttled = true }
        body.readingOptions = readingOptions
        if !possibleRefusals.isEmpty { body.possibleRefusals = possibleRefusals }
        if !possibleContacts.isEmpty { body.possibleContacts = possibleContacts }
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
    func wireBytes(node: String, date: Timestamp, trace: TraceContext) -> ByteBuffer {
        Answer(self).with("traceparent", trace.traceparent).wireBytes(to: nil, node: node, date: date, isLast: true)
    }
}

extension HTTPProblem {
    package static func invalidRequest(_ detail: String, field: String? = nil) -> HTTPProblem {
        HTTPProblem(slug: .invalidRequest, detail: detail, field: field)
    }

    package static func invalidFields(_ detail: String, field: String?) -> HTTPProblem {
        HTTPProblem(slug: .invalidFields, detail: detail, field: field)
    }

    /// The same answer for every cause, so that a caller cannot find out which ids exist.
    package static let unauthenticated = HTTPProblem(
        slug: .unauthenticated, detail: "Send Authorization: Bearer ID.SECRET of a registered client or of an operator."
    )

    package static func notFound(_ detail: String = "There is nothing at this path.") -> HTTPProblem {
        HTTPProblem(slug: .notFound, detail: detail)
    }

    package static func methodNotAllowed(allow: [String]) -> HTTPProblem {
        HTTPProblem(slug: .methodNotAllowed, detail: "This path allows \(allow.joined(separator: ", ")).", allow: allow)
    }

    static func requestTimeout(_ detail: String) -> HTTPProblem {
        HTTPProblem(slug: .requestTimeout, detail: detail).closing()
    }

    package static let leaseGone = HTTPProblem(
        slug: .leaseGone, detail: "This lease has ended or does not exist.")

    package static func tooLarge(_ detail: String) -> HTTPProblem { HTTPProblem(slug: .tooLarge, detail: detail) }

    package static func unsupportedMediaType(expected: [String]) -> HTTPProblem {
        HTTPProblem(slug: .unsupportedMediaType, detail: "This call takes \(expected.joined(separator: ", ")).")
    }

    /// - Parameter rest: how the sentence "This client is throttled" goes on.
    package static func throttled(_ rest: String, retryAfterSeconds: Int) -> HTTPProblem {
        var problem: HTTPProblem = rateLimited("This client is throttled \(rest)", retryAfterSeconds: retryAfterSeconds)
        problem.isThrottle = true
        return problem
    }

    package static func rateLimited(_ detail: String, retryAfterSeconds: Int) -> HTTPProblem {
        HTTPProblem(slug: .rateLimited, detail: detail, retryAfterSeconds: max(1, retryAfterSeconds))
    }

    static let headersTooLarge = HTTPProblem(
        slug: .headersTooLarge,
        detail: "The request line and the header fields may have \(HTTPLimits.headBytes) bytes together, one field "
            + "\(HTTPLimits.headFieldBytes), and there may be \(HTTPLimits.headFields) fields."
    ).closing()

    package static func internalError(trace: String) -> HTTPProblem {
        HTTPProblem(
            slug: .internalError, detail: "The node has met a bug, which it has logged under trace \(trace).",
            outcome: .unknown)
    }

    package static func unavailable(
        _ detail: String, retryAfterSeconds: Int = 1, outcome: DeliveryOutcome = .notApplied
    )
        -> HTTPProblem
    {
        HTTPProblem(slug: .unavailable, detail: detail, retryAfterSeconds: max(1, retryAfterSeconds), outcome: outcome)
    }

    package func closing() -> HTTPProblem {
        var problem = self
        problem.closesConnection = true
        return problem
    }
}

extension HTTPProblem {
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
