/// A client's record in its home shard.
struct HomeClient: Hashable {
    /// The raw values are stored: add cases, never renumber them.
    enum Status: Int64, Hashable {
        case active = 0
        case throttled = 1
        case quarantined = 2
        /// Being unregistered: its slots are being closed and no new ones are opened.
        case ending = 3
        case unregistered = 4
        /// Unregistered by an operator, and free to register with a new secret and screen name.
        case reset = 5
    }

    let id: ClientID
    var status = Status.active
    var screenName: String
    var secret: SecretHash
    var capability: Capability
    /// Why it is throttled or quarantined.
    var reason: String?
    var throttledUntil: Timestamp?
    /// Incremented by every registration, including repeated ones, so that a delayed unregistration cannot end a newer
    /// registration.
    var generation: UInt64 = 1
    /// Whether the current unregistration is a reset.
    var endsInReset = false
    let firstRegisteredAt: Timestamp
    var lastRegisteredAt: Timestamp
    var lastAccessAt: Timestamp
    var counters = Counters()
    var window = UsageWindow()
    var conduct = Conduct()

    /// Lifetime counters. The number of held buckets is derived from them (I4).
    struct Counters: Hashable {
        var assigned = 0
        var done = 0
        var dead = 0
        var released = 0
        /// By ``Verdict``'s raw value, from 1.
        var verdicts = [Int](repeating: 0, count: Verdict.allCases.count)
        /// Results that are neither `unknown` nor conditional.
        var conclusive = 0
        /// By ``ClientFault``'s raw value, from 1.
        var faults = [Int](repeating: 0, count: ClientFault.allCases.count)
        var agreeing = 0
        var judged = 0
    }

    /// The input of the malfunction rules. It is cleared when the client is reinstated.
    struct Conduct: Hashable {
        var ended = 0
        var dead = 0
        /// Requests refused since `refusedFrom` because the usage window was full.
        var refused = 0
        var refusedFrom = Timestamp(milliseconds: 0)
        /// Successive windows with an offence, and when the last of them began.
        var strikes = 0
        var strikeAt = Timestamp(milliseconds: 0)
    }

    init(id: ClientID, screenName: String, secret: SecretHash, capability: Capability, at now: Timestamp) {
        self.id = id
        self.screenName = screenName
        self.secret = secret
        self.capability = capability
        firstRegisteredAt = now
        lastRegisteredAt = now
        lastAccessAt = now
    }

    init(
        id: ClientID, screenName: String, secret: SecretHash, capability: Capability, first: Timestamp, last: Timestamp,
        access: Timestamp
    ) {
        self.id = id
        self.screenName = screenName
        self.secret = secret
        self.capability = capability
        firstRegisteredAt = first
        lastRegisteredAt = last
        lastAccessAt = access
    }

    /// Whether the client has finished a bucket and reported a conclusive result. Only a proven client's expired leases
    /// count as attempts.
    var isProven: Bool { counters.done > 0 && counters.conclusive > 0 }

    /// Whether the client can authenticate.
    var isRegistered: Bool {
        switch status {
        case .active, .throttled, .quarantined: true
        case .ending, .unregistered, .reset: false
        }
    }

    /// The record that the API shows at `now`.
    func record(at now: Timestamp) -> ClientRecord {
        let state: ClientState =
            switch status {
            case .active: .active
            case .throttled: isThrottled(at: now) ? .throttled : .active
            case .quarantined: .quarantined
            case .ending, .unregistered, .reset: .unregistered
            }
        var statistics = ClientStatistics()
        statistics.bucketsAssigned = counters.assigned
        statistics.bucketsDone = counters.done
        statistics.bucketsDead = counters.dead
        statistics.bucketsReleased = counters.released
        statistics.bucketsHeld = counters.assigned - counters.done - counters.released
        statistics.usersByVerdict = Verdict.allCases.compactMap { verdict in
            let count = counters.verdicts[Int(verdict.rawValue) - 1]
            return count == 0 ? nil : VerdictCount(verdict: verdict, count: count)
        }
        statistics.unassignedUser = counters.faults[Int(ClientFault.unassignedUser.rawValue) - 1]
        statistics.notOwnBucket = counters.faults[Int(ClientFault.notOwnBucket.rawValue) - 1]
        statistics.unknownBucket = counters.faults[Int(ClientFault.unknownBucket.rawValue) - 1]
        statistics.malformed = counters.faults[Int(ClientFault.malformed.rawValue) - 1]
        statistics.usersInWindow = window.users(within: capability.windowSeconds, at: now)
        statistics.agreeing = counters.agreeing
        statistics.judged = counters.judged
        // An unregistered client shows the reason of a quarantine that waits for its return.
        let isSanctioned = state == .unregistered ? throttledUntil == nil : state != .active
        return ClientRecord(
            id: id, screenName: screenName, state: state, reason: isSanctioned ? reason : nil,
            firstRegisteredAt: firstRegisteredAt, lastRegisteredAt: lastRegisteredAt, lastAccessAt: lastAccessAt,
            capability: capability, statistics: statistics)
    }

    /// Registers the client again. A throttle or a quarantine outlasts unregistering: only an operator lifts it.
    mutating func resume() {
        status = if throttledUntil != nil { .throttled } else if reason != nil { .quarantined } else { .active }
    }

    func isThrottled(at now: Timestamp) -> Bool {
        guard status == .throttled, let until = throttledUntil else { return false }
        return now < until
    }
}
