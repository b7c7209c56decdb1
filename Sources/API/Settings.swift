import Values

package struct ShowSettings: APIOperation {
    package static let endpoint = Endpoint<SettingsChange>(
        Self(), .GET, "/v1/settings", "The cluster's settings", access: .operator, answers: .json(200, "The settings"))
}

package struct ChangeSettings: APIOperation {
    package static let endpoint = Endpoint<SettingsChange>(
        Self(), .PATCH, "/v1/settings", "Change the settings named", access: .operator,
        answers: .json(200, "The settings"))
    @Body package var changes: SettingsChange = SettingsChange()
}

package struct CreateInvite: APIOperation {
    package static let endpoint = Endpoint<Invite>(
        Self(), .POST, "/v1/invites", "Make an invite to register", access: .operator, answers: .json(201, "The invite")
    )
    @Field(.range(1...CommonLimits.usesPerInvite)) package var uses = 0
    @Field(.range(1...CommonLimits.tokenSeconds)) package var expiresInSeconds = 0
    @Field(note: "true: its clients are vouched for") package var vouch: Bool? = nil
}

extension Call {
    /// The settings of the whole cluster.
    public static var settings: Call<Settings> { Call<SettingsChange>(ShowSettings()).answering(Settings.self) }

    /// Creates an invite for `uses` registrations.
    public static func createInvite(uses: Int, expiresInSeconds: Int) -> Self where Answer == Invite {
        Self(CreateInvite(uses: uses, expiresInSeconds: expiresInSeconds))
    }

    /// Creates an invite whose clients are vouched for.
    public static func createVouchingInvite(uses: Int, expiresInSeconds: Int) -> Self where Answer == Invite {
        Self(CreateInvite(uses: uses, expiresInSeconds: expiresInSeconds, vouch: true))
    }

    /// Changes the given settings, also those that only a newer node knows. Nested settings are objects.
    public static func changeSettings(_ changes: JSONValue) -> Self where Answer == Settings {
        var call: Self = Call<SettingsChange>(ChangeSettings()).answering(Settings.self)
        call.body = changes
        return call
    }
}

/// The settings of the whole cluster. ``Call/verbatim`` also gives those that are not named here.
public struct Settings: Model {
    /// When a client counts as malfunctioning.
    public struct Malfunction: Model {
        /// Whether the rules are applied.
        public var enabled: Bool?
        /// The largest allowed share of ended buckets that passed their deadline.
        public var deadShare: Double?
        /// The number of ended buckets needed before `deadShare` applies.
        public var minimumBuckets: Int?
        /// Requests beyond `usersPerWindow` that are tolerated per window, as a multiple of the client's cap.
        public var windowFactor: Int?

        package init() {}
    }

    /// `open` or `invite`.
    public var enrollment: String?
    /// Registrations a minute from one peer address.
    public var registrationsPerMinutePerSource: Int?
    /// Users that one network may be shown within an hour without reporting them, besides twice what it reports.
    public var unreportedUsersPerSource: Int?
    /// Requests a second from one client.
    public var requestsPerSecondPerClient: Int?
    /// How long a node is dead before its replicas are replaced.
    public var replaceAfterSeconds: Int?
    /// Whether the page for volunteers is open to anyone; `nil` from a node that has no such page.
    public var publicPage: Bool?
    /// When a client counts as malfunctioning.
    public var malfunction: Malfunction?

    package init() {}
}

/// An invitation.
public struct Invite: Model {
    /// Names the invite in the records of its clients.
    @Always public var id: String? = nil
    /// The code to send in a registration's `invite` field.
    public var invite = ""
    /// The addresses, the authority's fingerprint and the invite, for `dmcheck work` or a browser. Older nodes send none.
    @Always public var link: String? = nil
    /// When it ends, RFC 3339.
    @Field(.valid(.time)) public var expiresAt = ""

    package static let schemaNote = "id: names the invite in the records of its clients"
    package init() {}
}
