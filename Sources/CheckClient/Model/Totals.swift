/// A service's task counts by state.
public struct Counts: Decodable, Hashable, Sendable {
    /// Users that were never marked for the service.
    public let unmarked: Int
    /// Tasks that wait for a bucket.
    public let pending: Int
    /// Tasks in a bucket that is not leased yet.
    public let bucketed: Int
    /// Tasks leased to a client.
    public let leased: Int
    /// Tasks with a verdict.
    public let done: Int
    /// Tasks given up after too many attempts.
    public let failed: Int
    /// Tasks whose user was deleted.
    public let deleted: Int
    /// Users under whose name a client found another account; `nil` from older nodes.
    public let possiblyRenamed: Int?
    /// What discovery has added and left out, if lists are in use.
    public let discovery: DiscoveryCounts?
    /// Current verdicts.
    public let byVerdict: [String: Int]
    /// The age of the oldest waiting task; 0 or `nil` if there is none.
    public let oldestWaitingSeconds: Double?

    /// Tasks that are neither done nor failed.
    public var unfinished: Int { pending + bucketed + leased }
}

/// The cluster's statistics.
public struct Stats: Decodable, Hashable, Sendable {
    /// Users known.
    public let users: Int
    /// Tasks by state.
    public let tasksByState: [String: Int]
    /// Clients by state.
    public let clientsByState: [String: Int]
    /// Live leases.
    public let leasesLive: Int
    /// The recent rate of granted leases.
    public let grantsPerSecond: Double
    /// The recent rate of accepted results.
    public let resultsPerSecond: Double
    /// Database statements for each user checked.
    public let databaseStatementsPerUser: Double?
    /// Bytes written to disk for each user checked.
    public let databaseBytesPerUser: Double?
    /// Flushes to disk for each user checked.
    public let fsyncsPerUser: Double?
    /// The age of the oldest waiting task; 0 or `nil` if there is none.
    public let oldestWaitingSeconds: Double?
}

/// A limit that the cluster advertises.
public struct AdvertisedLimit: Decodable, Hashable, Sendable {
    /// The limit's name.
    public let name: String
    /// The limit.
    public let value: Double
    /// The unit of `value`.
    public let unit: String
    /// Where the number comes from.
    public let source: String
}
