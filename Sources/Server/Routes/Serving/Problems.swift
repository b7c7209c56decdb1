import API
import Coordinator
import HTTPServer
import Tables
import Values

// What the node's errors look like in HTTP.

extension HTTPProblem {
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
        readingOptions = error.advisedOptions ?? ""
        (possibleRefusals, possibleContacts) = (error.question.refused, error.question.contacted)
    }

    /// A refusal of the coordinator.
    package init(_ refusal: Refusal, trace: String) {
        self =
            switch refusal {
            case .invalidRequest(let field, let detail): .invalidRequest(detail, field: field)
            case .invalidFields(let field, let detail): .invalidFields(detail, field: field)
            case .unauthenticated: .unauthenticated
            case .forbidden(let detail): HTTPProblem(slug: .forbidden, detail: detail)
            case .identityTaken(let field):
                HTTPProblem(
                    slug: .identityTaken,
                    detail: "This client id is already registered with another secret or screen name.", field: field)
            case .inviteRequired:
                HTTPProblem(slug: .inviteRequired, detail: "Registering needs an invite that is valid and not used up.")
            case .quarantined(let reason): HTTPProblem(slug: .quarantined, detail: reason)
            case .leaseNotYours: HTTPProblem(slug: .leaseNotYours, detail: "This lease belongs to another client.")
            case .notFound(let detail): .notFound(detail)
            case .conflict(let detail): HTTPProblem(slug: .conflict, detail: detail)
            case .leaseGone: .leaseGone
            case .idempotencyMismatch:
                HTTPProblem(
                    slug: .idempotencyMismatch, detail: "This Idempotency-Key was sent before with a different body.")
            case .rateLimited(let seconds):
                .throttled("for \(seconds) s more. Its record has the reason.", retryAfterSeconds: seconds)
            case .unavailable(let outcome, let seconds, let cause):
                .unavailable(cause.detail, retryAfterSeconds: seconds, outcome: outcome)
            case .timeout(let outcome):
                HTTPProblem(
                    slug: .timeout, detail: "The request was not answered within its deadline.", outcome: outcome)
            case .internalError: .internalError(trace: trace)
            }
    }
}

extension Unavailability {
    fileprivate var detail: String {
        let advice = "If that lasts, an operator can find the cause with dmcheck node list."
        return switch self {
        case .noLeader(.shard(let shard)): "Shard \(shard) has no leader that answers. \(advice)"
        case .noLeader(.registry): "The registry has no leader that answers. \(advice)"
        case .capacity: "The cluster is at its capacity. \(advice)"
        case .shutdown: "This node is shutting down."
        case .change: "The request met another change that is still under way."
        case .upgrade(let names) where names.isEmpty: "The cluster is finishing its upgrade. \(advice)"
        case .upgrade(let names):
            "The cluster's upgrade waits for \(names.joinedWithAnd). An operator must start the new program there, or "
                + "remove a node that cannot return with dmcheck node remove."
        }
    }
}

extension HTTPProblem {
    /// Names the damaged file and the way to recover.
    package init(damage: any Error) { self.init(slug: .internalError, detail: "\(damage)", outcome: .unknown) }
}

// A command that runs a node in its own process meets these errors without HTTP in between.

extension HTTPProblem: CustomStringConvertible {
    package var description: String { detail }
}

extension Refusal: CustomStringConvertible {
    package var description: String {
        if case .internalError(let cause) = self { cause } else { HTTPProblem(self, trace: "").detail }
    }
}
