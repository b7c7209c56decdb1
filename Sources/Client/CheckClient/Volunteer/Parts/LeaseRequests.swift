import API

/// A volunteer's requests for leases, of which one is under way at a time.
struct LeaseRequests: Sendable {
    /// How the node has treated a request's wish to wait.
    enum Wait: Sendable {
        case none
        /// The answer has come early. `wasWatching`: work in another service may be the cause.
        case cutShort(wasWatching: Bool)
        case whole(seconds: Int)
    }

    private let keyPrefix: String
    private var attempts: Retry = Retry()
    /// The request without a definite answer. It is repeated unchanged and with its key, so it is granted at most once.
    private var pending: (request: LeaseRequest, key: String, isIdlePoll: Bool)?
    /// When the pending request was last sent.
    private var sentAt: Double = 0
    /// When a node first said that it cannot serve the pending request.
    private var refusedSince: Double?
    /// It numbers the keys, so it never falls.
    private var requestsMade: Int = 0
    /// The most leases that the cluster lets this client hold; at least 1.
    private(set) var cap: Int = .max
    /// Whether a request has met the cap since the last pause.
    private var hasMetCap: Bool = false
    /// Whether the pause has that cause, so that the next request is due as soon as a lease ends.
    private var waitsAtCap: Bool = false
    /// See ``ServiceRotation/Pause/endsWhenIdle``.
    private var pauseEndsWhenIdle: Bool = false
    /// Why the cluster gives no more leases. It is never reset.
    private(set) var finalRefusal: String?

    init(keyPrefix: String) { self.keyPrefix = keyPrefix }

    var isUnderWay: Bool { attempts.inFlight }
    /// Whether a stop must wait for the answer. The poll of an idle volunteer ends with its connection instead.
    var mayBringLease: Bool { isUnderWay && pending?.isIdlePoll != true }
    /// Whether a request is under way that does not wait for new work.
    var awaitsPromptAnswer: Bool { isUnderWay && pending?.request.waitSeconds == 0 }
    /// The service that the pending request names.
    var service: String? { pending?.request.service }

    func isDue(mayIdle: Bool, in agenda: inout Agenda) -> Bool {
        (mayIdle && pauseEndsWhenIdle) || agenda.isDue(attempts.readyAt)
    }

    /// The wait of the pending request, whose answer has just come. The node's clock may run a little faster.
    func wait(endingAt now: Double) -> Wait {
        guard let request = pending?.request, let seconds = request.waitSeconds, seconds > 0 else { return .none }
        let isWhole = now - sentAt >= 0.95 * Double(seconds)
        return isWhole ? .whole(seconds: seconds) : .cutShort(wasWatching: request.watchOthers == true)
    }

    /// Repeats the pending request, or else sends this one.
    mutating func send(_ request: LeaseRequest, isIdlePoll: Bool, in agenda: inout Agenda) {
        if pending == nil {
            requestsMade += 1
            refusedSince = nil
        }
        let next = pending ?? (request, "\(keyPrefix)-\(requestsMade)", isIdlePoll)
        pending = next
        sentAt = agenda.now
        // A pause that has ended early must not hold up the request after this one.
        attempts.pause(0, now: agenda.now)
        (waitsAtCap, pauseEndsWhenIdle) = (false, false)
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

    mutating func pause(_ seconds: Double, now: Double) {
        attempts.pause(seconds, now: now)
        hasMetCap = false
    }

    mutating func noteCap() { hasMetCap = true }

    /// If one of the services was at its cap, the end of a lease cuts the pause short.
    mutating func pauseAfterRound(_ asked: ServiceRotation.Pause, now: Double) {
        (waitsAtCap, pauseEndsWhenIdle) = (hasMetCap, asked.endsWhenIdle)
        pause(asked.seconds, now: now)
    }

    mutating func noteEndOfLease(now: Double) {
        if waitsAtCap { attempts.pause(0, now: now) }
    }

    /// A request that the nodes keep refusing is given up, because its key may lead to a lease in a lost shard. Such a
    /// lease expires.
    mutating func retry(after error: ClientError, in agenda: inout Agenda) {
        if error.kind == .unavailable || error.kind == .timeout {
            let since = refusedSince ?? agenda.now
            refusedSince = since
            if agenda.now >= since + Limits.overdueSeconds { pending = nil }
        }
        if error.kind == .idempotencyMismatch { pending = nil }
        attempts.retry(after: error, in: &agenda)
    }

    /// The same key would bring back leases that have ended with the old registration.
    mutating func noteNewRegistration() {
        if !isUnderWay { pending = nil }
    }

    mutating func stop(after error: ClientError) {
        finalRefusal = "the cluster gives this volunteer no more leases: \(error)"
    }
}
