import Coding
import HashRing

/// A kind of check. Services are data, created and changed at run time.
package struct Service: Hashable, Sendable, NumberedRecord {
    /// Whether the service forms and grants buckets.
    package enum State: String, Hashable, Sendable, CaseIterable, CodedByProxy { case active, paused, revoked }

    /// The kind of result.
    package enum Schema: String, Hashable, Sendable, CaseIterable, CodedByProxy {
        /// One verdict for each user.
        case verdict
        /// A list of other users for each user.
        case users

        var kind: any ResultKind.Type {
            switch self {
            case .verdict: VerdictKind.self
            case .users: ListKind.self
            }
        }

        package var stateVersion: UInt32 { kind.stateVersion }
        package var verdicts: [Verdict] { kind.verdicts }
    }

    /// `[a-z][a-z0-9-]{0,31}`.
    package let name: ServiceName
    /// Never changes.
    package let schema: Schema
    /// The platform whose users it checks; never changes.
    package let platform: Platform
    /// Whether it forms and grants buckets.
    package var state: State
    package var settings: ServiceSettings

    /// The services that discovered users are marked for.
    package var discoversFor: [ServiceName] { settings.discoverFor ?? [name] }

    /// Which list it reads: by its setting, else by its name. `nil` if neither says, or if it reads no lists.
    package var direction: Question? { schema == .users ? settings.direction ?? name.direction : nil }

    package init(name: ServiceName, schema: Schema, platform: Platform = .x, state: State, settings: ServiceSettings) {
        self.name = name
        self.schema = schema
        self.platform = platform
        self.state = state
        self.settings = settings
    }

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        var service = try Self(
            name: coder.field(1, \.name), schema: coder.field(2, \.schema), platform: coder.field(5, \.platform),
            state: coder.field(3, \.state), settings: ServiceSettings())
        let numbers = try coder.rows(4) { service in
            service.settings.storedNames.map { UInt32(clamping: service.settings[$0]) }
        }
        for (name, number) in zip(ServiceSettingName.allCases, numbers) { service.settings[name] = Int(number) }
        service.settings.discoverFor = try coder.field(6, \.settings.discoverFor?.wire).map([ServiceName].init(wire:))
        service.settings.direction = try coder.field(7, \.settings.direction)
        return service
    }
}

/// The name of a service: `[a-z][a-z0-9-]{0,31}`.
package struct ServiceName: Hashable, Comparable, Sendable, CustomStringConvertible, CodedByProxy {
    package let text: String

    /// `nil` when the name does not follow the rule.
    package init?(_ text: String) {
        let utf8 = Array(text.utf8)
        guard (1...32).contains(utf8.count), (0x61...0x7A).contains(utf8[0]),
            utf8.allSatisfy({ (0x61...0x7A).contains($0) || (0x30...0x39).contains($0) || $0 == 0x2D })
        else { return nil }
        self.text = text
    }

    package init(stored: String) { text = stored }

    /// The default service: whether a user can be messaged.
    package static let dmcheck = ServiceName(stored: "dmcheck")
    /// The same check for users of Bluesky.
    package static let dmcheckBluesky = ServiceName(stored: "dmcheck-bluesky")
    /// The followers of a user of X.
    package static let followers = ServiceName(stored: "followers")
    /// The accounts that a user of X follows.
    package static let followings = ServiceName(stored: "followings")

    /// The list that the name suggests; `nil` if it suggests both or neither. Older volunteers go by this rule, so it
    /// never changes.
    package var direction: Question? {
        func has(_ words: String...) -> Bool { words.contains { text.firstRange(of: $0) != nil } }
        return
            switch (has("follower", "followed-by", "followedby"), has("following", "follows", "followee", "friends"))
        {
        case (true, false): .followers
        case (false, true): .followings
        case (true, true), (false, false): nil
        }
    }

    package static func < (lhs: ServiceName, rhs: ServiceName) -> Bool { lhs.text < rhs.text }
    package var description: String { text }

    package var proxy: String { text }
    package init?(proxy: String) { self.init(proxy) }
}

/// The settings of the whole cluster.
package struct ClusterSettings: Hashable, Sendable {
    /// Who may register.
    package enum Enrollment: String, Hashable, Sendable, CodedByProxy { case open, invite }

    /// When a client counts as malfunctioning.
    package struct Malfunction: Hashable, Sendable {
        /// Whether the rules are applied.
        package var enabled = true
        /// The share of ended buckets that may have died, in thousandths (apply has no floating point).
        package var deadShareThousandths = 500
        /// The number of ended buckets required before the dead share is evaluated.
        package var minimumBuckets = 10
        /// The allowed number of refusals for a full usage window, per window, as a multiple of the client's cap.
        package var windowFactor = 3

        fileprivate var storedEnabled: Int {
            get { enabled ? 1 : 0 }
            set { enabled = newValue != 0 }
        }

        package init() {}
    }

    /// Who may register.
    package var enrollment = Enrollment.open
    /// Registrations a minute from one peer address.
    package var registrationsPerMinutePerSource = 120
    /// Users that one network may be shown within an hour without reporting them, besides twice what it reports.
    package var unreportedUsersPerSource = 2000
    /// Whether the page for volunteers and its figures are open to anyone.
    package var publicPage = false
    /// Requests a second from one client.
    package var requestsPerSecondPerClient = 100
    /// How long a node is dead before its replicas are replaced.
    package var replaceAfterSeconds = 300
    /// When a client counts as malfunctioning.
    package var malfunction = Malfunction()

    package init() {}
}

/// The part of the registry that shards need to apply commands: all services and the settings, at one version.
package struct DomainConfiguration: Hashable, Sendable, NumberedRecord {
    /// The registry version. A shard ignores an older configuration.
    package var version: UInt64
    /// All services, by name.
    package var services: [Service]
    /// The cluster's settings.
    package var settings: ClusterSettings
    /// The number of shards in the cluster; 0 before state version 3.
    package var shardCount: Int
    /// The state version in force; 0 before state version 4, because older programs would not store it.
    package private(set) var stateVersion: UInt32

    package init(
        version: UInt64, services: [Service], settings: ClusterSettings, shardCount: Int = 0, stateVersion: UInt32 = 0
    ) {
        self.stateVersion = stateVersion >= StateVersion.exclusiveKnownAnswers ? stateVersion : 0
        self.shardCount = shardCount
        self.version = version
        self.services = services
        self.settings = settings
    }

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        var all = try Self(
            version: coder.field(1, \.version), services: coder.repeated(2, \.services), settings: ClusterSettings())
        all.settings.enrollment = try coder.field(3, \.settings.enrollment)
        let numbers = try coder.rows(4) { all in storedNumbers.map { UInt32(clamping: all.settings[keyPath: $0]) } }
        for (path, number) in zip(storedNumbers, numbers) { all.settings[keyPath: path] = Int(number) }
        all.settings.publicPage = try coder.field(5, \.settings.publicPage)
        all.shardCount = try coder.field(6, \.shardCount)
        all.stateVersion = try coder.field(7, \.stateVersion)
        try coder.require(all.shardCount <= ShardID.valid.upperBound, "shard count")
        return all
    }

    /// The order is stored: only append.
    private static let storedNumbers: [any WritableKeyPath<ClusterSettings, Int> & Sendable] = [
        \.registrationsPerMinutePerSource, \.requestsPerSecondPerClient, \.replaceAfterSeconds,
        \.malfunction.deadShareThousandths, \.malfunction.minimumBuckets, \.malfunction.windowFactor,
        \.unreportedUsersPerSource, \.malfunction.storedEnabled,
    ]
}

extension [ServiceName] {
    /// The names, separated by spaces.
    package var wire: String { map(\.text).joined(separator: " ") }

    package init(wire: String) { self = wire.split(separator: " ").compactMap { ServiceName(String($0)) } }
}
