import Values

/// The services in which the platform fails for a node's own volunteer, and what the node does about that.
///
/// Newcomers wait for the node. So it stays through a short outage, and stands aside in a long one. It keeps trying with
/// real work, and the first answer ends the outage. Times are monotonic seconds.
package struct Outages: Sendable {
    /// Failures without an answer between them.
    private struct Outage {
        let since: Double
        var lastFailure: Double
        /// How long the platform has asked to be left alone after that failure.
        var statedPause: Double = 0
        var cause: String
        /// The accounts that were skipped.
        var skipped: Set<String> = []

        var end: Double { lastFailure + statedPause }
        var retryAt: Double { lastFailure + max(statedPause, Outages.retrySeconds) }

        func isLong(for service: Service, at now: Double) -> Bool {
            max(now - since, statedPause) >= Double(service.settings.patienceSeconds)
        }
    }

    private static let retrySeconds: Double = 15
    /// So long after its last failure, an outage says nothing any more. The next job then begins with new patience.
    private static let memorySeconds: Double = 120
    /// The status names no shorter outage, unless the node stands aside.
    private static let shownSeconds: Double = 10
    private static let mostUnreadable: Int = 10_000

    private var failing: [ServiceName: Outage] = [:]
    /// A rate limit holds for all services.
    private var rateLimit: Outage?
    /// Accounts that were skipped, after which others were answered. That they fail again says nothing about the platform.
    private var unreadable: [ServiceName: Set<String>] = [:]

    package init() {}

    // MARK: What happens

    package mutating func noteAnswer(in service: ServiceName, at now: Double) {
        if let skipped = failing.removeValue(forKey: service)?.skipped, !skipped.isEmpty {
            if unreadable[service]?.count ?? 0 > Self.mostUnreadable { unreadable[service] = nil }
            unreadable[service, default: []].formUnion(skipped)
        }
        // An answer that was under way does not end the pause.
        if let limit = rateLimit, now >= limit.end { rateLimit = nil }
    }

    package mutating func noteFailure(in service: ServiceName, because cause: String, at now: Double) {
        let earlier: Outage? = current(failing[service], now)
        failing[service] = Outage(
            since: earlier?.since ?? now, lastFailure: now, cause: cause, skipped: earlier?.skipped ?? [])
    }

    /// A run has ended without an error. Skipped accounts are failures too, unless the platform answers about others.
    package mutating func noteRun(
        in service: ServiceName, skipping skipped: Set<String>, hasAnswers: Bool, at now: Double
    ) {
        if !skipped.isSubset(of: unreadable[service] ?? []) {
            noteFailure(in: service, because: "it gives no answer about some accounts", at: now)
            failing[service]?.skipped.formUnion(skipped)
        }
        if hasAnswers { noteAnswer(in: service, at: now) }
    }

    package mutating func noteRateLimit(seconds: Double, at now: Double) {
        let earlier: Outage? = current(rateLimit, now)
        rateLimit = Outage(
            since: earlier?.since ?? now, lastFailure: now, statedPause: max(seconds, (earlier?.end ?? now) - now),
            cause: "its rate limit is used up")
    }

    // MARK: What follows

    /// Whether the other volunteers should no longer wait for the node.
    package func standsAside(from service: Service, at now: Double) -> Bool {
        outages(of: service, now).contains { $0.isLong(for: service, at: now) }
    }

    /// Whether the node may hold leases. While it stands aside, it takes some only for each new try.
    package func mayWork(for service: Service, at now: Double) -> Bool {
        !outages(of: service, now).contains { $0.isLong(for: service, at: now) && now < $0.retryAt }
    }

    /// Whether the platform has asked for a pause that is not over.
    package func isPaused(at now: Double) -> Bool { rateLimit.map { now < $0.end } ?? false }

    /// Whether a volunteer that began at `start` should begin anew. Its own pauses would grow beyond the node's patience.
    package func isRetryDue(for services: [Service], since start: Double, at now: Double) -> Bool {
        services.compactMap { current(failing[$0.name], now) }.contains { start < $0.retryAt && $0.retryAt <= now }
    }

    /// What the status should say; `nil` if nothing is wrong for long.
    package func obstacle(among services: [Service], at now: Double) -> String? {
        for service in services {
            for outage in outages(of: service, now)
            where outage.end - outage.since >= Self.shownSeconds || outage.isLong(for: service, at: now) {
                return outage.statedPause > 0 ? outage.cause : "service \(service.name): \(outage.cause)"
            }
        }
        return nil
    }

    private func outages(of service: Service, _ now: Double) -> [Outage] {
        [rateLimit, failing[service.name]].compactMap { current($0, now) }
    }

    private func current(_ outage: Outage?, _ now: Double) -> Outage? {
        outage.flatMap { now < $0.end + Self.memorySeconds ? $0 : nil }
    }
}
