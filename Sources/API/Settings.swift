package struct ShowSettings: APIOperation {
    package static let endpoint = Endpoint<Settings>(
        Self(), .GET, "/v1/settings", "The cluster's settings", access: .operator, answers: .json(200, "The settings"))
}

package struct ChangeSettings: APIOperation {
    package static let endpoint = Endpoint<Settings>(
        Self(), .PATCH, "/v1/settings", "Change the settings named", access: .operator,
        answers: .json(200, "The settings"))
    @Body package var changes = Settings()
}

package struct CreateInvite: APIOperation {
    package static let endpoint = Endpoint<Invite>(
        Self(), .POST, "/v1/invites", "Make an invite to register", access: .operator, answers: .json(201, "The invite")
    )
    @Field(.range(1...1_000_000)) package var uses = 0
    @Field(.range(1...31_536_000)) package var expiresInSeconds = 0
}

extension Call {
    /// The settings of the whole cluster.
    public static var settings: Call<Settings> { .init(ShowSettings()) }

    /// Creates an invite for `uses` registrations.
    public static func createInvite(uses: Int, expiresInSeconds: Int) -> Self where Answer == Invite {
        Self(CreateInvite(uses: uses, expiresInSeconds: expiresInSeconds))
    }

    /// Changes the given settings, also those that only a newer node knows. Nested settings are objects.
    public static func changeSettings(_ changes: JSONValue) -> Self where Answer == Settings {
        var call = Self(ChangeSettings())
        call.body = changes
        return call
    }
}

/// The settings of the whole cluster. A change names some of them; an answer has all.
public struct Settings: Model {
    /// When a client counts as malfunctioning.
    public struct Malfunction: Model {
        /// Whether the rules are applied.
        @Always public var enabled: Bool? = nil
        /// The largest allowed share of ended buckets that passed their deadline.
        @Always(.range(0...1)) public var deadShare: Double? = nil
        /// The number of ended buckets needed before `deadShare` applies.
        @Always(.range(1...Int(Int32.max))) public var minimumBuckets: Int? = nil
        /// Requests beyond `usersPerWindow` that are tolerated per window, as a multiple of the client's cap.
        @Always(.range(1...Int(Int32.max))) public var windowFactor: Int? = nil

        package static let schemaNote = "when a client counts as malfunctioning"
        package init() {}
    }

    /// `open` or `invite`.
    @Always(.oneOf(["open", "invite"])) public var enrollment: String? = nil
    /// Registrations a minute from one peer address.
    @Always(.range(1...1_000_000)) public var registrationsPerMinutePerSource: Int? = nil
    /// Users that one network may be shown within an hour without reporting them, besides twice what it reports.
    @Always(
        .range(1...1_000_000_000),
        note: "users that one network may be shown within an hour without reporting them, besides twice what it reports"
    )
    public var unreportedUsersPerSource: Int? = nil
    /// Requests a second from one client.
    @Always(.range(1...1_000_000)) public var requestsPerSecondPerClient: Int? = nil
    /// How long a node is dead before its replicas are replaced.
    @Always(.range(1...Int(Int32.max))) public var replaceAfterSeconds: Int? = nil
    /// Whether the page for volunteers is open to anyone; `nil` from a node that has no such page.
    @Always(note: "whether the page for volunteers and its figures are open to anyone")
    public var publicPage: Bool? = nil
    /// When a client counts as malfunctioning.
    @Always public var malfunction: Malfunction? = nil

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
