/// A client's declared capacity. It counts users, not buckets, so a partly filled bucket uses less of it.
public struct Capability: Hashable, Sendable {
    /// Users it can check in a window.
    public var usersPerWindow: Int
    /// The window's length.
    public var windowSeconds: Int
    /// Leases it wants to hold at once; `nil`: the service's `maxOutstanding`.
    public var maxBuckets: Int?
    /// The services it works for; `nil`: all.
    public var services: [ServiceName]?

    /// The defaults apply to fields that a registration omits.
    public init(
        usersPerWindow: Int = 180, windowSeconds: Int = 900, maxBuckets: Int? = nil, services: [ServiceName]? = nil
    ) {
        self.usersPerWindow = usersPerWindow
        self.windowSeconds = windowSeconds
        self.maxBuckets = maxBuckets
        self.services = services
    }
}

/// Whether a client may take leases.
public enum ClientState: String, Hashable, Sendable, CaseIterable {
    case active, unregistered, throttled, quarantined
}

/// A fault that is counted against a client.
public enum ClientFault: UInt8, Hashable, Sendable, CaseIterable {
    /// A row for a user that is not in the bucket.
    case unassignedUser = 1
    /// Any call on another client's lease.
    case notOwnBucket = 2
    /// A lease id that was never this client's.
    case unknownBucket = 3
    /// A `/results` body refused whole.
    case malformed = 4
}

/// A client as the API shows it.
public struct ClientRecord: Hashable, Sendable {
    public var id: ClientID
    /// Its screen name as it was given.
    public var screenName: String
    /// Whether it may take leases.
    public var state: ClientState
    /// Why it is throttled or quarantined.
    public var reason: String?
    /// Never changes.
    public var firstRegisteredAt: Timestamp
    /// The last registration.
    public var lastRegisteredAt: Timestamp
    /// The time of the last recorded call.
    public var lastAccessAt: Timestamp
    public var capability: Capability
    public var statistics: ClientStatistics

    public init(
        id: ClientID, screenName: String, state: ClientState, reason: String?, firstRegisteredAt: Timestamp,
        lastRegisteredAt: Timestamp, lastAccessAt: Timestamp, capability: Capability, statistics: ClientStatistics
    ) {
        self.id = id
        self.screenName = screenName
        self.state = state
        self.reason = reason
        self.firstRegisteredAt = firstRegisteredAt
        self.lastRegisteredAt = lastRegisteredAt
        self.lastAccessAt = lastAccessAt
        self.capability = capability
        self.statistics = statistics
    }
}

/// A client's counters. Always `assigned = done + released + held` (I4).
public struct ClientStatistics: Hashable, Sendable {
    /// Buckets granted to it.
    public var bucketsAssigned = 0
    /// Buckets that it finished.
    public var bucketsDone = 0
    /// Buckets that passed their deadline, each counted once. A dead bucket is still held until it is done or released.
    public var bucketsDead = 0
    /// Buckets that ended unfinished.
    public var bucketsReleased = 0
    /// Buckets with a live lease.
    public var bucketsHeld = 0
    /// Accepted results by verdict, in raw value order. Zero counts are omitted.
    public var usersByVerdict: [VerdictCount] = []
    /// Rows for users that were not in the bucket.
    public var unassignedUser = 0
    /// Calls on another client's lease.
    public var notOwnBucket = 0
    /// Calls on a lease that was never its own.
    public var unknownBucket = 0
    /// Reports refused whole.
    public var malformed = 0
    /// Users granted within the last window of the capability.
    public var usersInWindow = 0
    /// The results in `judged` that agreed with the verdict.
    public var agreeing = 0
    /// The client's results for verdicts that involved several clients.
    public var judged = 0

    public init() {}
}

/// The number of results with one verdict.
public struct VerdictCount: Hashable, Sendable {
    public var verdict: Verdict
    public var count: Int

    public init(verdict: Verdict, count: Int) {
        self.verdict = verdict
        self.count = count
    }
}
