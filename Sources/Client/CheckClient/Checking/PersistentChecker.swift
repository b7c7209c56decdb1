import Synchronization
import Values

/// Wraps a platform's checker, so that one account cannot block others. It splits a failing batch until it has found
/// the accounts at fault, and skips those.
///
/// In a cluster, other volunteers retry what one cannot check. If this is the job's only volunteer, the checker also
/// retries through outages, gives up after a long one, and makes conditional results final, with the flag
/// `conditional`.
package actor PersistentChecker: Checker {
    /// The users of one request, and the earliest time to send it.
    private struct Attempt {
        var users: [UserReference]
        var notBefore: Duration = .zero
        /// How often the request has failed for a single user while the platform was up. A timeout counts several
        /// times.
        var strikes: Int = 0
    }

    private static let strikesPerAccount: Int = 5
    /// A failure after this long counts as a timeout. Two timeouts give enough strikes to skip the account.
    private static let hanging: (time: Duration, strikes: Int) = (.seconds(10), 3)
    /// The first pause after a failure. It doubles four times at most.
    private static let firstPause: Duration = .milliseconds(250)
    /// If no account has been answered yet, the platform's own is the probe after this many failures in a row. Where a
    /// probe costs money, they mean that the platform is down.
    private static let failuresOfOutage: Int = 12
    /// How long to retry without progress. Including the last request's timeout, that is at most two minutes.
    private static let patience: Duration = .seconds(90)
    /// A rate limit counts as permanent after this many refusals, if they last longer than the platform's window.
    private static let refusalsOfEndlessLimit: Int = 3

    private let base: any Checker
    private let terms: PlatformTerms
    /// Whether the job has no other volunteer.
    private let isAlone: Bool
    private let hasReachedPlatform: @Sendable () -> Bool
    private let clock: Stopwatch
    /// The account that was answered last. Asking about it again shows whether the platform works.
    private var probeAccount: UserReference?
    /// When the platform first failed after the last progress.
    private var stuckSince: Duration?
    /// Whether the probe with ``probeAccount`` has succeeded since the last failure.
    private var hasProbeSucceeded: Bool = false
    /// Whether a whole batch was given up since the last progress.
    private var hasDroppedBatch: Bool = false
    private var failuresInARow: Int = 0
    private var refusalsInARow: Int = 0
    private var lastRefusal: Duration = .zero
    /// The accounts for which the platform kept failing, in lower case.
    package private(set) var failed: Set<String> = []

    /// A monotonic clock that can sleep. Tests replace it.
    package struct Stopwatch: Sendable {
        let now: @Sendable () -> Duration
        let sleep: @Sendable (Duration) async throws -> Void

        package init(
            now: @escaping @Sendable () -> Duration, sleep: @escaping @Sendable (Duration) async throws -> Void
        ) {
            self.now = now
            self.sleep = sleep
        }

        package init() {
            let start: ContinuousClock.Instant = .now
            self.init(now: { .now - start }, sleep: { try await Task.sleep(for: $0) })
        }
    }

    /// - Parameter hasReachedPlatform: whether any request has had an answer, even an error.
    package init(
        _ base: any Checker, terms: PlatformTerms, isAlone: Bool = true, clock: Stopwatch = Stopwatch(),
        hasReachedPlatform: @escaping @Sendable () -> Bool
    ) {
        self.base = base
        self.terms = terms
        self.isAlone = isAlone
        self.clock = clock
        self.hasReachedPlatform = hasReachedPlatform
    }

    /// The checker that it wraps, if that is Bluesky's.
    package nonisolated var bluesky: BlueskyChecker? { base as? BlueskyChecker }

    package func close() async { await base.close() }

    package func check(_ users: [UserReference], say: @escaping @Sendable (CheckerLine) -> Void) async throws {
        try await persist(with: users, say: say) { [base] users, record in
            try await base.check(users) { say(record($0)) }
        }
    }

    package func list(_ job: ListJob, say: @escaping @Sendable (CheckerLine) async -> Void) async throws {
        try await persist(with: job.users, say: say) { [base] users, record in
            try await base.list(ListJob(service: job.service, users: users, page: job.page)) { await say(record($0)) }
        }
    }

    /// Sends requests until every user has a result or is skipped. `request` must pass each output line through `record`.
    private func persist(
        with users: [UserReference], say: @Sendable (CheckerLine) async -> Void,
        request:
            @Sendable ([UserReference], _ record: @escaping @Sendable (CheckerLine) -> CheckerLine) async throws -> Void
    ) async throws {
        var queue: [Attempt] = [Attempt(users: users)]
        while !queue.isEmpty {
            var attempt: Attempt = queue.removeFirst()
            if attempt.notBefore > clock.now() { try await clock.sleep(attempt.notBefore - clock.now()) }
            let recorded = RecordedLines(isFinal: isAlone)
            var failure = PlatformFailure.temporary("the platform's answer leaves the account out")
            var isLeftOut: Bool = false
            let began: Duration = clock.now()
            do {
                try await request(attempt.users, recorded.record)
                isLeftOut = true
            } catch let error as PlatformFailure {
                failure = error
            }
            let strikes: Int = clock.now() - began < Self.hanging.time ? 1 : Self.hanging.strikes
            attempt.users = unanswered(of: attempt.users, after: recorded.all)
            guard !attempt.users.isEmpty else { continue }
            // The platform may have charged for the missing accounts. The volunteer retries them, so that its limit
            // counts the cost.
            if isLeftOut, terms.centsPerUser > 0 { return }
            if isLeftOut, !isAlone { continue }
            try Task.checkCancellation()
            let left: [UserReference] = attempt.users + queue.flatMap(\.users)
            guard try isWorthTrying(after: failure, on: left) else {
                for user in left { await say(.skipped(screenName: user.screenName)) }
                return
            }
            let isPlatformUp: Bool = try await isPlatformUp()
            guard isPlatformUp || isAlone else {
                // The volunteer waits for the platform, and gives its leases back if that takes long.
                failuresInARow = 0
                throw failure
            }
            if attempt.users.count > 1 {
                let half: Int = attempt.users.count / 2
                queue += [attempt.users[..<half], attempt.users[half...]].map {
                    Attempt(users: Array($0), strikes: strikes - 1)
                }
                continue
            }
            if isPlatformUp { attempt.strikes += strikes }
            attempt.notBefore = clock.now() + Self.pause(after: attempt.strikes)
            guard attempt.strikes >= Self.strikesPerAccount else {
                queue.append(attempt)
                continue
            }
            failed.insert(attempt.users[0].screenName.lowercased())
            await say(.skipped(screenName: attempt.users[0].screenName))
        }
    }

    /// Records the progress that the checker's output shows, and returns the users that it does not mention.
    private func unanswered(of users: [UserReference], after lines: [CheckerLine]) -> [UserReference] {
        var left: [UserReference] = users
        for line in lines {
            switch line {
            case .result(let result):
                probeAccount = users.first { $0.screenName == result.screenName } ?? probeAccount
                left.removeAll { $0.screenName == result.screenName }
                stuckSince = nil
                hasDroppedBatch = false
            case .step(.page, _):
                left = []
                stuckSince = nil
                hasDroppedBatch = false
            case .step(.account, let name):
                probeAccount = users.first { name == nil || $0.screenName == name }
                left.removeAll { name == nil || $0.screenName == name }
            case .skipped(let name):
                failed.insert(name.lowercased())
                left.removeAll { $0.screenName == name }
            case .remark, .pause: break
            }
        }
        if left.count < users.count {
            failuresInARow = 0
            refusalsInARow = 0
        }
        return left
    }

    /// Decides whether to retry. Throws the failures that the volunteer must handle: rate limits, permanent failures,
    /// and those that may cost money.
    ///
    /// - Returns: `false` to give up these users and go on with others.
    private func isWorthTrying(after failure: PlatformFailure, on users: [UserReference]) throws(PlatformFailure)
        -> Bool
    {
        guard isAlone else {
            guard case .temporary(_, let mayBeCharged) = failure, hasReachedPlatform(),
                !mayBeCharged || terms.centsPerUser == 0
            else { throw failure }
            return true
        }
        if stuckSince == nil || failure.isWait && refusalsInARow == 0 { stuckSince = clock.now() }
        switch failure {
        case .permanent, .listsRefused: throw failure
        case .wait:
            // Concurrent requests are refused together, so they count as one refusal.
            if refusalsInARow == 0 || clock.now() >= lastRefusal + Self.hanging.time {
                refusalsInARow = refusalsInARow + 1
                lastRefusal = clock.now()
            }
            guard refusalsInARow >= Self.refusalsOfEndlessLimit,
                clock.now() - (stuckSince ?? .zero) > .seconds(terms.windowSeconds)
            else { throw failure }
            throw .permanent("the platform's rate limit does not end")
        case .temporary(let reason, let mayBeCharged):
            // Time spent waiting for a rate limit does not count as an outage.
            if refusalsInARow > 0 {
                refusalsInARow = 0
                stuckSince = clock.now()
            }
            guard clock.now() - (stuckSince ?? .zero) < Self.patience else {
                if hasReachedPlatform() { failed.formUnion(users.map { $0.screenName.lowercased() }) }
                guard hasProbeSucceeded, !hasDroppedBatch else { throw .permanent(reason, mayBeCharged: mayBeCharged) }
                hasDroppedBatch = true
                stuckSince = nil
                return false
            }
            if mayBeCharged, terms.centsPerUser > 0 { throw failure }
            return true
        }
    }

    /// Counts a failure, and finds out whether the platform as a whole is at fault. Pauses if it may be.
    private func isPlatformUp() async throws -> Bool {
        failuresInARow += 1
        var isUp: Bool = hasReachedPlatform() && failuresInARow < Self.failuresOfOutage
        let isInDoubt: Bool = hasReachedPlatform() && !isUp
        if let probeAccount = probeAccount ?? (isInDoubt ? terms.platform.ownAccount : nil), terms.centsPerUser == 0 {
            let recorded = RecordedLines(isFinal: isAlone)
            // The error can be ignored, because a failed probe gives no result.
            try? await base.check([probeAccount]) { _ = recorded.record($0) }
            isUp = recorded.all.contains { if case .result = $0 { true } else { false } }
            hasProbeSucceeded = isUp
            if isUp {
                failuresInARow = 0
                self.probeAccount = probeAccount
            }
        }
        if failuresInARow > 0 { try await clock.sleep(Self.pause(after: isUp ? 1 : failuresInARow)) }
        return isUp
    }

    private static func pause(after failures: Int) -> Duration { firstPause * (1 << min(max(0, failures - 1), 4)) }
}

/// Collects the checker's output for one request.
private final class RecordedLines: Sendable {
    private let lines: Mutex<[CheckerLine]> = Mutex([])
    /// Whether a conditional result becomes final.
    private let isFinal: Bool

    init(isFinal: Bool) { self.isFinal = isFinal }

    var all: [CheckerLine] { lines.withLock { $0 } }

    /// Records a line and returns it, with a conditional result made final if ``isFinal`` is set.
    @Sendable
    func record(_ line: CheckerLine) -> CheckerLine {
        lines.withLock { $0.append(line) }
        guard isFinal, case .result(var result) = line, result.followsChecker == true else { return line }
        result.followsChecker = nil
        result.flags.append("conditional")
        return .result(result)
    }
}

/// A platform's API that remembers whether it has ever answered.
package final class WatchedPlatform: PlatformAPI {
    private let base: any PlatformAPI
    private let isReached: Atomic<Bool> = Atomic(false)

    package init(_ base: any PlatformAPI) { self.base = base }

    package var hasAnswered: Bool { isReached.load(ordering: .relaxed) }

    package func send(_ request: PlatformRequest) async throws(PlatformFailure) -> PlatformResponse {
        let response: PlatformResponse = try await base.send(request)
        isReached.store(true, ordering: .relaxed)
        return response
    }

    package func close() async { await base.close() }
}
