import Coding
import HashRing
import ShardMessages
import Values

/// Why a request was refused; each maps to one problem of the interface.
package enum Refusal: Error, Hashable, Sendable {
    case invalidRequest(field: String, detail: String)
    case invalidFields(field: String, detail: String)
    case unauthenticated
    case forbidden(String)
    case identityTaken(field: String)
    case inviteRequired
    case quarantined(reason: String)
    case leaseNotYours
    case notFound(String)
    case conflict(String)
    case leaseGone
    case idempotencyMismatch
    case rateLimited(retryAfterSeconds: Int)
    /// No leader, or too many requests under way: it may be tried again.
    case unavailable(DeliveryOutcome, retryAfterSeconds: Int, cause: Unavailability = .change)
    case timeout(DeliveryOutcome)
    case internalError(String)
}

/// Why a request is refused for the moment (I23).
package enum Unavailability: Hashable, Sendable {
    case noLeader(GroupKey)
    case capacity
    case shutdown
    /// A change that is under way, such as a shard's first configuration or another registration of the client.
    case change
    /// The state version is below the floor, and its rise waits for the members of these names.
    case upgrade(waitsFor: [String])
}

/// The failure of a command or query: it was not executed, or its outcome is unknown.
package struct Loss: Error, Hashable, Sendable, PackedRecord {
    package enum Reason: String, Hashable, Sendable, CodedByProxy { case noLeader, overloaded, tooLarge, fault }
    package let reason: Reason
    /// Whether it may have been executed anyway.
    package let outcome: DeliveryOutcome
    /// The group that was asked. It is not sent, because the calling node knows it.
    private(set) var group: GroupKey?

    package init(reason: Reason, outcome: DeliveryOutcome) {
        self.reason = reason
        self.outcome = outcome
    }

    static let noLeader = Loss(reason: .noLeader, outcome: .notApplied)
    static let overloaded = Loss(reason: .overloaded, outcome: .notApplied)
    static let deposed = Loss(reason: .noLeader, outcome: .unknown)
    static let tooLarge = Loss(reason: .tooLarge, outcome: .notApplied)
    static let fault = Loss(reason: .fault, outcome: .unknown)

    /// Whether nothing was done, and the group's leader is elsewhere.
    var isMisdirected: Bool { reason == .noLeader && outcome == .notApplied }

    func at(_ group: GroupKey?) -> Loss {
        var loss = self
        loss.group = group
        return loss
    }

    /// The refusal returned to the caller.
    var refusal: Refusal {
        switch reason {
        case .noLeader: .because(of: group.map { .noLeader($0) } ?? .change, outcome)
        case .overloaded: .because(of: .capacity, outcome)
        case .tooLarge: .invalidFields(field: "body", detail: "too large for one log entry; send it in smaller parts")
        case .fault: .internalError("the shard's store failed; see the node's log")
        }
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(reason: coder.next(\.reason), outcome: coder.next(\.outcome))
    }
}

extension Refusal {
    /// Maps a shard's refusal to the one returned to the caller.
    package init(_ refusal: CheckRefusal) {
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
        case .unknownDataset: self = .notFound("no such dataset; dmcheck dataset list shows those that exist")
        case .datasetExists:
            self = .conflict("a dataset of that name exists; give --replace (replace=true), or another name")
        case .tooManyDatasets:
            self = .conflict(
                "there are already \(ShardMessages.Limits.datasets) datasets and uploads; delete one first")
        case .noteChanged:
            self = .conflict(
                "the note has changed since that revision, so nothing was saved; read it, and send it again")
        case .renewalTooEarly: self = .conflict("a renewal would not move the deadline")
        case .idempotencyMismatch: self = .idempotencyMismatch
        case .registeredAgain, .notConfigured:
            self = .unavailable(.notApplied, retryAfterSeconds: Limits.busyRetrySeconds)
        case .confirmSlots, .notFinished: self = .internalError("a shard requested a completed step")
        }
    }

    /// The node is unavailable, and asks for the usual delay.
    package static func because(of cause: Unavailability, _ outcome: DeliveryOutcome = .notApplied) -> Refusal {
        .unavailable(outcome, retryAfterSeconds: Limits.busyRetrySeconds, cause: cause)
    }

    /// A shard's reply has the wrong type for its command or query.
    static let unexpectedReply = Refusal.internalError("unexpected reply from a shard")

    /// No row of a report is of the schema of its lease's service.
    package static let wrongSchema = Refusal.invalidFields(
        field: "results", detail: "the rows do not match the service's schema (verdicts or lists)")

    static let invalidCursor = Refusal.invalidRequest(field: "cursor", detail: "not a cursor of this listing")
    static let operatorsOnly = Refusal.forbidden("only an operator may do this")
    static let clientsOnly = Refusal.forbidden("only a client may do this")
    static let ownOnly = Refusal.forbidden("a client may only do this for itself")

    static func noNode(_ name: String, in registry: Registry) -> Refusal {
        // Shorter names come first, so that n2 precedes n10.
        let names: [String] = registry.members.map(\.name).sorted { ($0.count, $0) < ($1.count, $1) }
        let others: String = names.dropLast().joined(separator: ", ")
        let members: String = others.isEmpty ? "the only member is" : "the members are \(others) and"
        return .notFound("no node \(name); \(members) \(names.last ?? "this node")")
    }

    static func noShard(_ shard: ShardID, among count: Int) -> Refusal {
        .notFound("no shard \(shard); " + (count == 1 ? "the only shard is 1" : "the shards are 1 to \(count)"))
    }

    /// Refuses a field whose value is out of range.
    static func ifOutside(_ range: ClosedRange<Int>, _ value: Int, _ field: String) -> Refusal? {
        range.contains(value) ? nil : .invalidFields(field: field, detail: "\(range.lowerBound) to \(range.upperBound)")
    }
}
