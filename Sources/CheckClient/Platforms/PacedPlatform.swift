/// Spaces the requests to a platform that does not say when its limit is near.
package actor PacedPlatform: PlatformAPI {
    private let base: any PlatformAPI
    private let spacing: Duration
    private let clock: PersistentChecker.Stopwatch
    /// When the next request would be sent if all had kept their distance.
    private var due: Duration

    /// No `windowSeconds` have more than `requests` requests, although a few may go at once after a rest.
    package init(
        _ base: any PlatformAPI, requests: Int, windowSeconds: Int,
        clock: PersistentChecker.Stopwatch = PersistentChecker.Stopwatch()
    ) {
        (self.base, self.clock, due) = (base, clock, clock.now())
        spacing = .seconds(windowSeconds) / max(1, requests - Limits.requestsAtOnce)
    }

    package func send(_ request: PlatformRequest) async throws(PlatformFailure) -> PlatformResponse {
        let now: Duration = clock.now()
        let wait: Duration = due - now - spacing * (Limits.requestsAtOnce - 1)
        due = max(due, now) + spacing
        if wait > .zero, (try? await clock.sleep(wait)) == nil { throw .temporary("the volunteer is stopping") }
        return try await base.send(request)
    }

    package func close() async { await base.close() }
}
