import Values

package struct AddKnownUsers: APIOperation {
    package static let endpoint = Endpoint<KnownOutcome>(
        Self(), .POST, "/v1/known", "Add users whose verdict is known, to measure clients", access: .operator,
        body: .users, answers: .json(200, "Counts, and the first rows that were not stored"),
        problems: [.notFound, .conflict])
    @BodyText(note: "dm on each platform if not given") package var service: ServiceName? = nil
    @Field(.rows, note: "at most \(CommonLimits.usersPerRequest); a row that is wrong is an invalid row") package
        var users: [KnownUser] = []
}

package struct ShowTrust: APIOperation {
    package static let endpoint = Endpoint<TrustTotals>(
        Self(), .GET, "/v1/trust", "Trusted clients, and users that wait for confirmation", access: .operator,
        answers: .json(200, "Totals"))
}

package struct ListClientGroups: APIOperation {
    package static let endpoint = Endpoint<Page<ClientGroup>>(
        Self(), .GET, "/v1/trust/groups", "Clients that agree with each other and with nobody else", access: .operator,
        answers: .json(200, "A page of groups"))
}

extension Call {
    /// Adds up to 18,000 known users. They are mixed into buckets to measure clients.
    public static func addKnown(_ users: [KnownUser], service: String? = nil) -> Self where Answer == KnownOutcome {
        Self(AddKnownUsers(users: users)) { $0.$service = service }
    }

    /// What sampling has found in the whole cluster.
    package static var trust: Call<TrustTotals> { .init(ShowTrust()) }

    /// The groups of clients that may collude.
    public static var clientGroups: Call<Page<ClientGroup>> { .init(ListClientGroups()) }
}

/// A user whose verdict is known.
public struct KnownUser: Model {
    /// The user's name.
    @Field(.valid(.screenName)) public var screenName = ""
    /// The account's id, if known.
    @Field(.valid(.accountID), note: "give it if the other users have one") public var accountID: String? = nil
    /// The correct verdict.
    @Field(.valid(.knownVerdict)) public var verdict = ""

    package init() {}

    /// Creates a known user.
    public init(screenName: String, accountID: String? = nil, verdict: String) {
        self.screenName = screenName
        self.accountID = accountID
        self.verdict = verdict
    }
}

/// The result of adding known users.
public struct KnownOutcome: Model {
    /// New known users.
    public var added = 0
    /// Users that were known before.
    public var existing = 0
    /// Rows that were not taken.
    public var invalidCount = 0
    /// The first 100 of them.
    public var invalid: [ImportOutcome.InvalidRow] = []

    package static let schemaName = "KnownAddition"
    package static let schemaNote = "existing: known before; their verdicts were replaced"
    package init() {}
}

/// How well a client's results agree with others. Only operators see it.
public struct Reliability: Model {
    /// The comparisons with one other client.
    public struct Partner: Model {
        /// The other client's id.
        public var client = ""
        /// Results that were compared.
        public var compared = 0
        /// Those that agreed.
        public var agreed = 0

        package static let schemaName = "ClientAgreement"
        package init() {}
    }

    /// Results that were compared.
    public var compared = 0
    /// Those that agreed.
    public var agreed = 0
    /// From 0 to 1.
    public var score = 0.0
    /// Results that were compared with a known answer.
    public var knownCompared = 0
    /// Those that agreed with it.
    public var knownAgreed = 0
    /// Results that wait for a third client.
    public var disputed = 0
    /// Whether it is trusted for any service.
    public var trusted = false
    /// The services for which only a sample of its results is compared.
    public var trustedFor: [String] = []
    /// The clients that it was compared with.
    public var partners: [Partner] = []

    package static let schemaNote = "score: agreed / compared; disputed: results that wait for a third client"
    package init() {}

    /// What a share for people is taken of. Without the open disputes, two clients that disagree would both look perfect.
    package var comparedOrDisputed: Int { compared + disputed }
}

extension TrustTotals: Shaped {
    package static var shape: Shape { .object(name: "TrustTotals", FieldDescription.all(of: Self())) }
}

extension ServiceTrust: Shaped {
    package static var shape: Shape {
        .object(
            name: "ServiceTrust",
            note: "awaitingSecond: users that wait for a confirmation; awaitingThird: clients disagree",
            FieldDescription.all(of: Self(service: .blank)))
    }
}

extension ClientAgreement: Shaped {
    package static var shape: Shape { Reliability.Partner.shape }
}

/// Clients that agree with each other and not with others.
public struct ClientGroup: Model {
    /// The outcome of comparisons.
    public struct Agreement: Model {
        /// Results that were compared.
        public var compared = 0
        /// Those that agreed.
        public var agreed = 0

        package init() {}
    }

    /// An invite that members registered with.
    public struct SharedInvite: Model {
        /// The invite's id.
        public var invite = ""
        /// The number of members that used it.
        public var clients = 0

        package static let schemaNote = "invite: its id"
        package init() {}
    }

    /// The members' ids.
    public var clients: [String] = []
    /// Members that are quarantined.
    public var quarantined = 0
    /// Comparisons between members.
    public var inside = Agreement()
    /// Comparisons with everybody else.
    public var outside = Agreement()
    /// The invites that members share.
    public var invites: [SharedInvite] = []
    /// Whether this is the larger of two camps at work. It is listed for comparison, and nothing else speaks against it.
    public var majority: Bool = false

    package static let schemaName = "AgreementGroup"
    package static let schemaNote = "inside: comparisons between members; outside: with others and with known answers"
    package init() {}
}
