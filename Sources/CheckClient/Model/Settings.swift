/// The settings of the whole cluster.
public struct Settings: Decodable, Hashable, Sendable {
    /// When a client counts as malfunctioning.
    public struct Malfunction: Decodable, Hashable, Sendable {
        /// Whether the rules are applied.
        public let enabled: Bool
        /// The largest allowed share of ended buckets that passed their deadline.
        public let deadShare: Double
        /// The number of ended buckets needed before `deadShare` applies.
        public let minimumBuckets: Int
        /// Requests beyond `usersPerWindow` that are tolerated per window, as a multiple of the client's cap.
        public let windowFactor: Double
    }

    /// `open` or `invite`.
    public let enrollment: String
    /// Registrations a minute from one peer address.
    public let registrationsPerMinutePerSource: Int
    /// Users that one network may be shown within an hour without reporting them, besides twice what it reports.
    public let unreportedUsersPerSource: Int
    /// Whether the page for volunteers is open to anyone; `nil` from a node that has no such page.
    public let publicPage: Bool?
    /// Requests a second from one client.
    public let requestsPerSecondPerClient: Int
    /// How long a node is dead before its replicas are replaced.
    public let replaceAfterSeconds: Int
    /// When a client counts as malfunctioning.
    public let malfunction: Malfunction
}
