/// Spaces the requests to a platform that does not say when its limit is near. If it refuses one, none is
/// sent until its pause has ended.
package actor PacedPlatform: PlatformAPI {
    private let base: any PlatformAPI
    private let spacing: Duration
    private let clock: PersistentChecker.Stopwatch
    /// When the next request would be sent if all had kept their distance.
    private var due: Duration
    private var pausedUntil: Duration = .zero

    /// No `windowSeconds` have more than `requests` requests, although a few may go at once after a rest.
    package init(
        _ base: any PlatformAPI, requests: Int, windowSeconds: Int,
        clock: PersistentChecker.Stopwatch = PersistentChecker.Stopwatch()
    ) {
        (self.base, self.clock, due) = (base, clock, clock.now())
        spacing = .seconds(windowSeconds) / max(1, requests - Limits.requestsAtOnce)
    }

    package func send(_ request: PlatformRequest) async throws(PlatformFailure) -> PlatformResponse {
        try refuseInPause()
        let now: Duration = clock.now()
        let wait: Duration = due - now - spacing * (Limits.requestsAtOnce - 1)
        due = max(due, now) + spacing
        if wait > .zero, (try? await clock.sleep(wait)) == nil { throw .temporary("the volunteer is stopping") }
        try refuseInPause()
        let response: PlatformResponse = try await base.send(request)
        if let pause = response.rateLimitPause(prefix: "ratelimit") {
            pausedUntil = max(pausedUntil, clock.now() + .seconds(pause))
        }
        return response
    }

    private func refuseInPause() throws(PlatformFailure) {
        let left: Duration = pausedUntil - clock.now()
        guard left <= .zero else { throw .wait(seconds: left / .seconds(1)) }
    }

    package func close() async { await base.close() }
}
