import Checks

extension Refusal {
    /// Maps a shard's refusal to the one returned to the caller.
    init(_ refusal: CheckRefusal) {
        switch refusal {
        case .unauthenticated: self = .unauthenticated
        case .notYours: self = .leaseNotYours
        case .leaseGone, .givenBack: self = .leaseGone
        case .identityTaken(let field): self = .identityTaken(field: field)
        case .inviteRequired: self = .inviteRequired
        case .quarantined(let reason): self = .quarantined(reason: reason)
        case .throttled(let seconds): self = .rateLimited(retryAfterSeconds: seconds)
        case .serviceNotInCapability: self = .forbidden("the client's capability does not list this service")
        case .unknownService: self = .notFound("no such service")
        case .revokedService: self = .conflict("the service is revoked")
        case .wrongSchema: self = .wrongSchema
        case .unknownUser, .possiblyListed: self = .notFound("no such user")
        case .unknownClient: self = .notFound("no such client")
        case .unknownRevert: self = .notFound("no such revert")
        case .renewalTooEarly: self = .conflict("a renewal would not move the deadline")
        case .idempotencyMismatch: self = .idempotencyMismatch
        case .registeredAgain, .notConfigured:
            self = .unavailable(.notApplied, retryAfterSeconds: Limits.busyRetrySeconds)
        case .confirmSlots, .notFinished: self = .internalError("a shard asked for a step that was taken")
        }
    }

    /// A shard's reply has the wrong type for its command or query.
    static let unexpectedReply = Refusal.internalError("a shard answered another question")

    /// No row of a report is of the schema of its lease's service.
    package static let wrongSchema = Refusal.invalidFields(field: "results", detail: "rows of another schema")
}
