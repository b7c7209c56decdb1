import Values

/// The settings of a volunteer.
package struct VolunteerConfiguration: Sendable {
    /// Leases that are worked on at once.
    package var workers: Int
    /// The multiplier for the platform's rate limit.
    package var speed: Double
    /// The service to work for; `nil`: those of ``platform``, or else the node's default.
    package var service: String?
    /// Makes this run's idempotency keys differ from every other run's.
    package var keyPrefix: String
    /// The seed for retry jitter.
    package var seed: UInt64
    /// The state saved by an earlier run.
    package var saved: SavedWork
    /// The platform that the checker asks, if it is a built-in one. Its rate limit replaces ``speed``.
    package var platform: PlatformTerms?
    /// The most users to look up in this run.
    package var limit: Int?
    /// The most users to look up in any 24 hours, earlier runs included.
    package var limitPerDay: Int?
    /// Which list ``service`` asks for; `nil`: the cluster or its name tells.
    package var direction: ListDirection?
    /// The capability that the volunteer registers with; `nil`: the rate limit of its platform.
    package var capability: Capability?
    /// Whether the checker looks accounts up by id. The built-in checkers do.
    package var isByID: Bool
    /// How long its leases are to last between renewals; `nil`: as long as the service says.
    package var leaseSeconds: Int?
    /// The request rate for a platform that allows concurrent requests; `nil`: unlimited.
    package var requestsPerSecond: Double?
    /// Whether the job has no other volunteer. It then leases as many lists as possible and starts with the longest.
    /// A crash loses at most one bucket of look-ups.
    package var isAlone: Bool = false
    /// Whether it leases only the users of one small run until its checker has given a result. Users that are leased
    /// and not reported count against the budget of its whole network.
    package var triesCheckerFirst: Bool = false
    /// Whether it takes only users whose results wait for a confirmation.
    package var onlyConfirms: Bool = false
    /// The client's id, for messages that name an operator's command.
    var clientID: String = "ID"

    package init(
        workers: Int = 1, speed: Double = 1, service: String? = nil, keyPrefix: String, seed: UInt64,
        saved: SavedWork = SavedWork(), platform: PlatformTerms? = nil, limit: Int? = nil, limitPerDay: Int? = nil,
        direction: ListDirection? = nil
    ) {
        self.workers = workers
        self.speed = speed
        self.service = service
        self.keyPrefix = keyPrefix
        self.seed = seed
        self.saved = saved
        self.platform = platform
        self.limit = limit
        self.limitPerDay = limitPerDay
        self.direction = direction
        isByID = platform != nil
    }

    var checkerKind: CheckerKind {
        guard let platform else { return .program }
        return platform.requestsInFlight > 1 ? .concurrent(platform) : .sequential(platform)
    }

    /// Whether look-ups cost money.
    var isPaying: Bool { (platform?.centsPerUser ?? 0) > 0 }

    var declaredCapability: Capability { capability ?? platform?.capability ?? .volunteer(speed: speed) }

    /// - Parameter stated: The direction that the cluster reports.
    func direction(of service: String, stated: String?) -> ListDirection? {
        direction ?? stated.flatMap { ListDirection(rawValue: $0) } ?? ListDirection(service: service)
    }
}

/// How a volunteer's checker takes its work.
enum CheckerKind: Sendable {
    /// A command, a server or the demo. A run has users of one lease, and `--speed` limits them.
    case program
    /// A platform that takes one request at a time. A run is one request.
    case sequential(PlatformTerms)
    /// A platform that takes many requests at a time, at a steady pace.
    case concurrent(PlatformTerms)

    var isConcurrent: Bool { if case .concurrent = self { true } else { false } }
}
