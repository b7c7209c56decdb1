/// How well a client's results agree with others. Only operators see it.
public struct Reliability: Decodable, Hashable, Sendable {
    /// The comparisons with one other client.
    public struct Partner: Decodable, Hashable, Sendable {
        /// The other client's id.
        public let client: String
        /// Results that were compared.
        public let compared: Int
        /// Those that agreed.
        public let agreed: Int
    }

    /// From 0 to 1.
    public let score: Double
    /// Results that were compared.
    public let compared: Int
    /// Those that agreed.
    public let agreed: Int
    /// Results that were compared with a known answer.
    public let knownCompared: Int
    /// Those that agreed with it.
    public let knownAgreed: Int
    /// The services for which only a sample of its results is compared.
    public let trustedFor: [String]
    /// The clients that it was compared with.
    public let partners: [Partner]
}

/// Clients that agree with each other and not with others.
public struct ClientGroup: Decodable, Hashable, Sendable {
    /// The outcome of comparisons.
    public struct Agreement: Decodable, Hashable, Sendable {
        /// Results that were compared.
        public let compared: Int
        /// Those that agreed.
        public let agreed: Int
    }

    /// An invite that members registered with.
    public struct SharedInvite: Decodable, Hashable, Sendable {
        /// The invite's id.
        public let invite: String
        /// The number of members that used it.
        public let clients: Int
    }

    /// The members' ids.
    public let clients: [String]
    /// Members that are quarantined.
    public let quarantined: Int
    /// Comparisons between members.
    public let inside: Agreement
    /// Comparisons with everybody else.
    public let outside: Agreement
    /// The invites that members share.
    public let invites: [SharedInvite]
}

/// A user whose verdict is known.
public struct KnownUser: Encodable, Hashable, Sendable {
    /// The user's name.
    public let screenName: String
    /// The account's id, if known.
    public let accountID: String?
    /// The correct verdict.
    public let verdict: String

    /// Creates a known user.
    public init(screenName: String, accountID: String? = nil, verdict: String) {
        self.screenName = screenName
        self.accountID = accountID
        self.verdict = verdict
    }
}

/// The result of adding known users.
public struct KnownOutcome: Decodable, Hashable, Sendable {
    /// New known users.
    public let added: Int
    /// Users that were known before.
    public let existing: Int
    /// Rows that were not taken.
    public let invalidCount: Int
    /// The first 100 of them.
    public let invalid: [ImportOutcome.InvalidRow]
}

private struct KnownRequest: Encodable, Sendable {
    let service: String?
    let users: [KnownUser]
}

extension Call where Answer == KnownOutcome {
    /// Adds up to 18,000 known users. They are mixed into buckets to measure clients.
    public static func addKnown(_ users: [KnownUser], service: String? = nil) -> Call {
        Call(.POST, "v1", "known", body: KnownRequest(service: service, users: users))
    }
}

extension Call where Answer == Page<ClientGroup> {
    /// The groups of clients that may collude.
    public static var clientGroups: Call { Call(.GET, "v1", "trust", "groups") }
}
