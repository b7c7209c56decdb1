import Foundation

/// Identifies a user. The account id is a string, because JSON numbers can lose digits of 64-bit ids.
public struct UserReference: Codable, Hashable, Sendable {
    /// An X screen name, or a Bluesky handle. Only a handle has a dot.
    public var screenName: String
    /// The account's id, 1-19 digits (X) or a DID (Bluesky), where it is known.
    public var accountID: String?

    /// Creates a reference to a user.
    public init(screenName: String, accountID: String? = nil) {
        self.screenName = screenName
        self.accountID = accountID
    }
}

/// An exclusive, time-limited right to report on the users of a bucket.
public struct Lease: Decodable, Hashable, Sendable {
    /// Unguessable, compared as an exact string.
    public let id: String
    /// The service that the users are checked for.
    public let service: String
    /// When it was granted, by the node's clock.
    public let grantedAt: Date
    /// Until when it lasts unless renewed, by the node's clock.
    public let deadline: Date
    /// `open`, or `dead`: past its deadline, results still taken until the grace period ends.
    public let state: String
    /// Half of its time has passed without a report.
    public let slow: Bool?
    /// The attempt number for these users, from 1.
    public let attempt: Int?
    /// The users still to be reported.
    public let users: [UserReference]
    /// The number of users still to be reported.
    public let remaining: Int
    /// Set if the service has the schema `users`. Longer lists end as `skipped`, so they need not be read.
    public let maxConnections: Int?
    /// The number of the next part, by screen name, for each list that is partly reported.
    public let nextParts: [String: Int]

    private enum CodingKeys: String, CodingKey {
        case id, service, grantedAt, deadline, state, slow, attempt, users, remaining, maxConnections
    }

    private struct Entry: Decodable {
        let screenName: String
        let accountID: String?
        let nextPart: Int32?
    }

    /// Reads a lease of either schema.
    public init(from decoder: any Decoder) throws {
        let fields = try decoder.container(keyedBy: CodingKeys.self)
        id = try fields.decode(String.self, forKey: .id)
        service = try fields.decode(String.self, forKey: .service)
        grantedAt = try fields.decode(Date.self, forKey: .grantedAt)
        deadline = try fields.decode(Date.self, forKey: .deadline)
        state = try fields.decode(String.self, forKey: .state)
        slow = try fields.decodeIfPresent(Bool.self, forKey: .slow)
        attempt = try fields.decodeIfPresent(Int.self, forKey: .attempt)
        remaining = try fields.decode(Int.self, forKey: .remaining)
        maxConnections = try fields.decodeIfPresent(UInt32.self, forKey: .maxConnections).map { Int($0) }
        let entries = try fields.decode([Entry].self, forKey: .users)
        users = entries.map { UserReference(screenName: $0.screenName, accountID: $0.accountID) }
        nextParts = entries.reduce(into: [:]) { parts, entry in
            if let part = entry.nextPart { parts[entry.screenName] = Int(part) }
        }
    }

    package init(
        id: String, service: String, grantedAt: Date, deadline: Date, state: String = "open", slow: Bool = false,
        users: [UserReference], maxConnections: Int? = nil, nextParts: [String: Int] = [:]
    ) {
        self.id = id
        self.service = service
        self.grantedAt = grantedAt
        self.deadline = deadline
        self.state = state
        self.slow = slow
        attempt = 1
        self.users = users
        remaining = users.count
        self.maxConnections = maxConnections
        self.nextParts = nextParts
    }
}

/// The body of a lease request.
public struct LeaseRequest: Codable, Hashable, Sendable {
    /// The service to work for; left out: `dmcheck`.
    public var service: String?
    /// Leases wanted.
    public var count: Int
    /// How long the node may wait for work, 0-30.
    public var waitSeconds: Int

    /// Creates a request.
    public init(service: String? = nil, count: Int = 1, waitSeconds: Int = 0) {
        self.service = service
        self.count = count
        self.waitSeconds = waitSeconds
    }
}

/// The answer to a lease request.
public struct Grant: Decodable, Hashable, Sendable {
    /// Leases asked for.
    public let requested: Int
    /// Leases given.
    public let granted: Int
    /// Leases that this client may hold at once.
    public let cap: Int
    /// Leases of this service that the client held before the request.
    public let outstanding: Int
    /// The leases given.
    public let leases: [Lease]
    /// When to ask again, if nothing was given.
    public let retryAfterSeconds: Double?

    package init(leases: [Lease], requested: Int, cap: Int, outstanding: Int, retryAfterSeconds: Double?) {
        self.requested = requested
        granted = leases.count
        self.cap = cap
        self.outstanding = outstanding
        self.leases = leases
        self.retryAfterSeconds = retryAfterSeconds
    }
}

/// The answer to a renewal.
public struct Renewal: Decodable, Hashable, Sendable {
    /// The new deadline, by the node's clock.
    public let deadline: Date

    package init(deadline: Date) { self.deadline = deadline }
}
