import Coding
import ShardMessages
import ShardStore
import Values

/// A client's record in its home shard.
struct HomeClient: Hashable {
    /// The raw values are stored: add cases, never renumber them.
    enum Status: Int64, Hashable, ColumnProxy {
        case active = 0
        case throttled = 1
        case quarantined = 2
        /// Being unregistered: its slots are being closed and no new ones are opened.
        case ending = 3
        case unregistered = 4
        /// Unregistered by an operator, and free to register with a new secret and screen name.
        case reset = 5
    }

    private(set) var id: ClientID
    var status = Status.active
    var screenName: String
    var secret: SecretHash
    var capability: Capability
    /// Why it is throttled or quarantined.
    var sanction: Sanction?
    var throttledUntil: Timestamp?
    /// Incremented by every registration, including repeated ones, so that a delayed unregistration cannot end a newer
    /// registration.
    var generation: UInt64 = 1
    /// Whether the current unregistration is a reset.
    var endsInReset = false
    private(set) var firstRegisteredAt: Timestamp
    var lastRegisteredAt: Timestamp
    var lastAccessAt: Timestamp
    var counters = Counters()
    var window = UsageWindow()
    var conduct = Conduct()

    /// Lifetime counters. The number of held buckets is derived from them: assigned - done - released.
    struct Counters: Hashable, PackedRecord {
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

        static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            // `conclusive` is not coded here. It is stored at the end of the client's record.
            try Self(
                assigned: coder.next(\.assigned), done: coder.next(\.done), dead: coder.next(\.dead),
                released: coder.next(\.released),
                verdicts: coder.next { $0.verdicts.trimmed(to: 6, 8) }.padded(to: Verdict.allCases.count),
                faults: coder.next(\.faults).padded(to: ClientFault.allCases.count), agreeing: coder.next(\.agreeing),
                judged: coder.next(\.judged))
        }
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
        /// The client's latest absence, from state version 9 on.
        var absence: Absence?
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

    /// Whether the client has finished a bucket and reported a conclusive result. Only a proven client's expired leases
    /// count as attempts.
    var isProven: Bool { counters.done > 0 && counters.conclusive > 0 }

    var cause: SanctionCause? { sanction?.cause }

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
        statistics.usersByVerdict = ([0] + counters.verdicts).verdictCounts
        statistics.unassignedUser = counters.faults[Int(ClientFault.unassignedUser.rawValue) - 1]
        statistics.notOwnBucket = counters.faults[Int(ClientFault.notOwnBucket.rawValue) - 1]
        statistics.unknownBucket = counters.faults[Int(ClientFault.unknownBucket.rawValue) - 1]
        statistics.malformed = counters.faults[Int(ClientFault.malformed.rawValue) - 1]
        statistics.usersInWindow = window.users(within: capability.windowSeconds, at: now)
        statistics.agreeing = counters.agreeing
        statistics.judged = counters.judged
        // An unregistered client shows the reason of a quarantine that applies when it registers again.
        let isSanctioned = state == .unregistered ? throttledUntil == nil : state != .active
        return ClientRecord(
            id: id, screenName: screenName, state: state, reason: isSanctioned ? cause?.sentence : nil,
            firstRegisteredAt: firstRegisteredAt, lastRegisteredAt: lastRegisteredAt, lastAccessAt: lastAccessAt,
            capability: capability, statistics: statistics)
    }

    /// Registers the client again. A throttle or a quarantine outlasts unregistering: only an operator lifts it.
    mutating func resume() {
        status = if throttledUntil != nil { .throttled } else if sanction != nil { .quarantined } else { .active }
    }

    func isThrottled(at now: Timestamp) -> Bool {
        guard status == .throttled, let until = throttledUntil else { return false }
        return now < until
    }
}

extension HomeClient: PackedRecord {
    /// Decodes a row of the table, where the id and the status have columns of their own.
    init(id: ClientID, status: Status, record: [UInt8]) throws(CodingError) {
        try self.init(encoded: record)
        self.id = id
        self.status = status
    }

    static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var client = try Self(
            id: ClientID(rawValue: 0), screenName: coder.next(\.screenName), secret: coder.next(\.secret),
            capability: Capability(), at: Timestamp(milliseconds: 0))
        client.sanction = try coder.next { $0.sanction?.fields.sentence }.map(Sanction.sentence)
        client.throttledUntil = try coder.next(\.throttledUntil)
        client.generation = try coder.next(\.generation)
        client.endsInReset = try coder.next(\.endsInReset)
        client.firstRegisteredAt = try coder.next(\.firstRegisteredAt)
        client.lastRegisteredAt = try coder.next(\.lastRegisteredAt)
        client.lastAccessAt = try coder.next(\.lastAccessAt)
        client.capability.usersPerWindow = try coder.next(\.capability.usersPerWindow)
        client.capability.windowSeconds = try coder.next(\.capability.windowSeconds)
        let maxBuckets = try coder.next { $0.capability.maxBuckets ?? 0 }
        client.capability.maxBuckets = maxBuckets == 0 ? nil : maxBuckets
        let isRestricted = try coder.next { $0.capability.services != nil }
        let services = try coder.next { $0.capability.services ?? [] }
        client.capability.services = isRestricted ? services : nil
        client.counters = try coder.next(\.counters)
        client.window = try UsageWindow(bins: coder.next(\.window.bins))
        client.conduct.ended = try coder.next(\.conduct.ended)
        client.conduct.dead = try coder.next(\.conduct.dead)
        client.conduct.refused = try coder.next(\.conduct.refused)
        client.conduct.strikes = try coder.next(\.conduct.strikes)
        client.conduct.refusedFrom = try coder.next(\.conduct.refusedFrom)
        client.conduct.strikeAt = try coder.next(\.conduct.strikeAt)
        client.counters.conclusive = try coder.next(\.counters.conclusive)
        // An optional field at the end of the record is written if it, or a later one, has a value.
        let (isByID, hasAbsence): (UInt8, UInt8) = (1, 2)
        let flags: UInt8 =
            try coder.trailing { (client: Self) -> UInt8? in
                let flags: UInt8 = isByID.when(client.capability.byID) | hasAbsence.when(client.conduct.absence != nil)
                return flags != 0 || client.sanction?.fields.typed != nil ? flags : nil
            } ?? 0
        try coder.require(flags <= isByID | hasAbsence, "flags")
        client.capability.byID = flags.has(isByID)
        client.conduct.absence = try coder.next(if: flags.has(hasAbsence), \.conduct.absence)
        if let cause = try coder.trailing({ $0.sanction?.fields.typed }) { client.sanction = .typed(cause) }
        return client
    }
}

/// A sliding window over the number of users granted to a client.
///
/// Each bin covers a sixtieth of the window and counts until its last grant has left the window. So there are at most
/// 61 bins at any rate of work, and the count is never too low.
struct UsageWindow: Hashable {
    struct Bin: Hashable, PackedRecord {
        var first: Timestamp
        var last: Timestamp
        var users: Int

        static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(first: coder.next(\.first), last: coder.next(\.last), users: coder.next(\.users))
        }
    }

    private static let binsPerWindow: Int64 = 60

    private(set) var bins: [Bin] = []

    init(bins: [Bin] = []) { self.bins = bins }

    /// Counts a grant and drops expired bins.
    mutating func add(_ users: Int, windowSeconds: Int, at now: Timestamp) {
        bins.removeAll { $0.last.adding(seconds: windowSeconds) <= now }
        let width = max(1, Int64(windowSeconds) * 1000 / Self.binsPerWindow)
        if let last = bins.indices.last, now.milliseconds - bins[last].first.milliseconds < width {
            bins[last].last = max(bins[last].last, now)
            bins[last].users += users
        } else {
            bins.append(Bin(first: now, last: now, users: users))
        }
    }

    /// Users given within the window that ends now.
    func users(within windowSeconds: Int, at now: Timestamp) -> Int {
        bins.reduce(0) { $1.last.adding(seconds: windowSeconds) > now ? $0 + $1.users : $0 }
    }

    /// Seconds until another user may be granted; at least 1. `pending` are undecided asks, which count as granted.
    func secondsUntilRoom(for capability: Capability, pending: [Bin], at now: Timestamp) -> Int {
        let window = capability.windowSeconds
        let counting = (bins + pending).filter { $0.last.adding(seconds: window) > now }.sorted { $0.last < $1.last }
        var used = counting.reduce(0) { $0 + $1.users }
        for bin in counting {
            used -= bin.users
            if used < capability.usersPerWindow {
                let wait = bin.last.adding(seconds: window).milliseconds - now.milliseconds
                return max(1, Int((wait + 999) / 1000))
            }
        }
        return 1
    }
}
