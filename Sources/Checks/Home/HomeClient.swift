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

extension HomeClient {
    /// The record as it is stored. Fields are only ever appended.
    func packed() -> [UInt8] {
        var writer = PackedWriter(capacity: 160)
        writer.text(screenName)
        writer.raw(secret.bytes)
        writer.optionalText(reason)
        writer.optionalTime(throttledUntil)
        writer.varint(generation)
        writer.flag(endsInReset)
        writer.time(firstRegisteredAt)
        writer.time(lastRegisteredAt)
        writer.time(lastAccessAt)
        writer.count(capability.usersPerWindow)
        writer.count(capability.windowSeconds)
        writer.count(capability.maxBuckets ?? 0)
        writer.flag(capability.services != nil)
        writer.count(capability.services?.count ?? 0)
        for service in capability.services ?? [] { writer.text(service.text) }
        for value in [counters.assigned, counters.done, counters.dead, counters.released] { writer.count(value) }
        for list in [counters.verdicts.withoutZeros(after: 6), counters.faults] {
            writer.count(list.count)
            for value in list { writer.count(value) }
        }
        writer.count(counters.agreeing)
        writer.count(counters.judged)
        writer.count(window.bins.count)
        for bin in window.bins {
            writer.time(bin.first)
            writer.time(bin.last)
            writer.count(bin.users)
        }
        for value in [conduct.ended, conduct.dead, conduct.refused, conduct.strikes] { writer.count(value) }
        writer.time(conduct.refusedFrom)
        writer.time(conduct.strikeAt)
        writer.count(counters.conclusive)
        return writer.bytes
    }

    /// Decodes a stored record.
    ///
    /// - Throws: ``CommandDecodingError`` if the record is malformed.
    init(id: ClientID, status: Int64, packed bytes: [UInt8]) throws {
        var reader = PackedReader(bytes)
        let screenName = reader.text()
        let secret = SecretHash(Array(reader.raw(32)))
        let reason = reader.optionalText()
        let throttledUntil = reader.optionalTime()
        let generation = reader.varint()
        let endsInReset = reader.flag()
        let (first, last, access) = (reader.time(), reader.time(), reader.time())
        var capability = Capability(usersPerWindow: reader.count(), windowSeconds: reader.count())
        let maxBuckets = reader.count()
        capability.maxBuckets = maxBuckets == 0 ? nil : maxBuckets
        let hasServices = reader.flag()
        let services = (0..<min(reader.count(), 1024)).map { _ in ServiceName(stored: reader.text()) }
        capability.services = hasServices ? services : nil
        guard let secret, let status = Status(rawValue: status) else {
            throw CommandDecodingError.malformed("a client's record")
        }
        self.init(
            id: id, screenName: screenName, secret: secret, capability: capability, first: first, last: last,
            access: access)
        self.status = status
        self.reason = reason
        self.throttledUntil = throttledUntil
        self.generation = generation
        self.endsInReset = endsInReset
        counters.assigned = reader.count()
        counters.done = reader.count()
        counters.dead = reader.count()
        counters.released = reader.count()
        counters.verdicts = Self.list(&reader, atLeast: Verdict.allCases.count)
        counters.faults = Self.list(&reader, atLeast: ClientFault.allCases.count)
        counters.agreeing = reader.count()
        counters.judged = reader.count()
        window = UsageWindow(
            bins: (0..<min(reader.count(), 128)).map { _ in
                UsageWindow.Bin(first: reader.time(), last: reader.time(), users: reader.count())
            })
        conduct.ended = reader.count()
        conduct.dead = reader.count()
        conduct.refused = reader.count()
        conduct.strikes = reader.count()
        conduct.refusedFrom = reader.time()
        conduct.strikeAt = reader.time()
        counters.conclusive = reader.count()
        if reader.failed { throw CommandDecodingError.malformed("a client's record") }
    }

    private static func list(_ reader: inout PackedReader, atLeast count: Int) -> [Int] {
        var list = (0..<min(reader.count(), 256)).map { _ in reader.count() }
        while list.count < count { list.append(0) }
        return list
    }
}

/// A sliding window over the number of users granted to a client.
///
/// Each bin covers a sixtieth of the window and counts until its last grant has left the window. So there are at most
/// 61 bins at any rate of work, and the count is never too low.
struct UsageWindow: Hashable {
    struct Bin: Hashable {
        var first: Timestamp
        var last: Timestamp
        var users: Int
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
