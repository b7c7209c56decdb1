/// The users to mark or recheck.
public enum UserSelection: Hashable, Sendable {
    /// These users.
    case names([String])
    /// Every user that was never marked for the service (markings only).
    case unmarked
    /// Every user whose verdict is older than `seconds` (rechecks only).
    case olderThan(seconds: Int)
}

/// The body of `POST /v1/marks` and `POST /v1/rechecks`.
public struct Marking: Encodable, Hashable, Sendable {
    /// The service; left out: `dmcheck`.
    public var service: String?
    /// `normal` or `urgent`.
    public var priority: String?
    /// The users to mark or recheck.
    public var selection: UserSelection

    /// Creates a request body.
    public init(service: String? = nil, priority: String? = nil, selection: UserSelection) {
        self.service = service
        self.priority = priority
        self.selection = selection
    }

    private enum CodingKeys: String, CodingKey { case service, priority, users, olderThanSeconds }

    /// Encodes the selection as `users` or `olderThanSeconds`.
    public func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: CodingKeys.self)
        try container.encodeIfPresent(service, forKey: .service)
        try container.encodeIfPresent(priority, forKey: .priority)
        switch selection {
        case .names(let names): try container.encode(names, forKey: .users)
        case .unmarked: try container.encode("unmarked", forKey: .users)
        case .olderThan(let seconds): try container.encode(seconds, forKey: .olderThanSeconds)
        }
    }
}

/// The result of marking users.
public struct MarkOutcome: Decodable, Hashable, Sendable {
    /// New tasks.
    public let marked: Int
    /// Users marked before, those raised to urgent included.
    public let already: Int
    /// Names that were never added.
    public let unknown: [String]
    /// Users of another platform than the service's; `nil` from a node that knows only X.
    public let unsuitable: [String]?
}

/// The result of a recheck request.
public struct RecheckOutcome: Decodable, Hashable, Sendable {
    /// Tasks that start again.
    public let requeued: Int
    /// Tasks that were waiting or running.
    public let running: Int
    /// Names that were never added.
    public let unknown: [String]
    /// Users of another platform than the service's; `nil` from a node that knows only X.
    public let unsuitable: [String]?
}
