/// The waiting of one lease request between its attempts. See ``Readiness`` for the queue in which it waits.
package struct LongPoll: Sendable {
    /// What to do when a wait begins.
    package struct Wait: Equatable, Sendable {
        /// The delay of the timer that ends the poll. Only the first wait sets one.
        package let timer: Duration?
        /// Whether to wake the next request in the queue, because there may be work that this one could not take.
        package let wakesNext: Bool
    }

    /// When the request is answered even without work, in monotonic time.
    private let deadline: Duration
    /// The readiness round in which the latest attempt began. It never falls.
    package private(set) var triedRound: UInt64 = 0
    /// Whether an earlier wait has set the timer. Only new work leads from a wait to another attempt.
    private(set) var hasWaited: Bool = false

    package init(until deadline: Duration) { self.deadline = deadline }

    /// From when on work in other services is news to the caller of a poll of this length.
    func startOfNews(waitSeconds: Int) -> Duration { deadline - .seconds(waitSeconds) - Limits.gapBetweenPolls }

    package mutating func beginAttempt(inRound round: UInt64) { triedRound = round }

    /// Whether the request must be answered now. A node that shuts down lets no request wait.
    package func isOver(at now: Duration, isDraining: Bool) -> Bool { isDraining || now >= deadline }

    /// Whether a request that has lost a race may still try another shard. Its answer must come before its timeout.
    func leavesTimeToSearch(at now: Duration) -> Bool { now < deadline + Limits.leaseSearch }

    /// Begins a wait after an attempt that found nothing.
    package mutating func beginWait(at now: Duration, inRound round: UInt64) -> Wait {
        let wasWoken = hasWaited
        let hasWorkArrived = triedRound < round
        let timer = hasWaited ? nil : deadline - now
        hasWaited = true
        return Wait(timer: timer, wakesNext: wasWoken || hasWorkArrived)
    }
}
