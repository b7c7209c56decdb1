import API

/// A volunteer's requests for leases, of which one is under way at a time.
struct LeaseRequests: Sendable {
    private let keyPrefix: String
    private var attempts: Retry = Retry()
    /// The request without a definite answer. It is repeated unchanged and with its key, so it is granted at most once.
    private var pending: (request: LeaseRequest, key: String)?
    /// It numbers the keys, so it never falls.
    private var requestsMade: Int = 0
    /// The most leases that the cluster lets this client hold; at least 1.
    private(set) var cap: Int = .max
    /// Whether the last request has met the cap, so that the next is due as soon as a lease ends.
    private var waitsAtCap: Bool = false
    /// Until this time, requests omit the fields that an older node has refused.
    private var omitsNewFieldsUntil: Double = 0
    /// Why the cluster gives no more leases. It is never reset.
    private(set) var finalRefusal: String?

    init(keyPrefix: String) { self.keyPrefix = keyPrefix }

    var isUnderWay: Bool { attempts.inFlight }
    /// Whether a request is under way that does not wait for new work.
    var awaitsPromptAnswer: Bool { isUnderWay && pending?.request.waitSeconds == 0 }
    /// The service that the pending request names.
    var service: String? { pending?.request.service }

    func isDue(in agenda: inout Agenda) -> Bool { agenda.isDue(attempts.readyAt) }

    func maySendNewFields(now: Double) -> Bool { now >= omitsNewFieldsUntil }

    /// Repeats the pending request, or else sends this one.
    mutating func send(_ request: LeaseRequest, in agenda: inout Agenda) {
        if pending == nil { requestsMade += 1 }
        let next = pending ?? (request, "\(keyPrefix)-\(requestsMade)")
        pending = next
        waitsAtCap = false
        attempts.send(.lease(next.request, key: next.key), in: &agenda)
    }

    mutating func note(_ grant: Grant) {
        finish()
        cap = max(1, grant.cap)
    }

    /// Ends the pending request. The next one has a new key.
    mutating func finish() {
        attempts.succeeded()
        pending = nil
    }

    /// - Parameter untilLeaseEnds: whether the end of a lease cuts the pause short.
    mutating func pause(_ seconds: Double, untilLeaseEnds: Bool = false, now: Double) {
        attempts.pause(seconds, now: now)
        waitsAtCap = untilLeaseEnds
    }

    mutating func noteEndOfLease(now: Double) {
        if waitsAtCap { attempts.pause(0, now: now) }
    }

    mutating func retry(after error: ClientError, in agenda: inout Agenda) {
        if error.kind == .idempotencyMismatch { pending = nil }
        attempts.retry(after: error, in: &agenda)
    }

    /// An older node refuses a field that it does not know. Returns whether that may be the error's cause.
    mutating func omitNewFields(after error: ClientError, now: Double) -> Bool {
        guard [.invalidRequest, .invalidFields].contains(error.kind), pending?.request.hasNewFields == true else {
            return false
        }
        omitsNewFieldsUntil = now + Limits.memorySeconds
        finish()
        return true
    }

    /// The same key would bring back leases that have ended with the old registration.
    mutating func noteNewRegistration() {
        if !isUnderWay { pending = nil }
    }

    mutating func stop(after error: ClientError) {
        finalRefusal = "the cluster gives this volunteer no more leases: \(error)"
    }
}

extension LeaseRequest {
    fileprivate var hasNewFields: Bool { leaseSeconds != nil || maxUsers != nil }
}
