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

extension Call {
    /// The settings of the whole cluster.
    public static var settings: Call<Settings> { Call<SettingsChange>(ShowSettings()).answering(Settings.self) }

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
    /// The heading of that page: who asks.
    public var publicTitle: String?
    /// The text below it: why.
    public var publicAbout: String?
    /// When a client counts as malfunctioning.
    public var malfunction: Malfunction?

    package init() {}
}
