import API
import Coordinator
import ShardMessages
import Values

/// Says whether a service's crawl runs, or what has ended it.
struct CrawlStatus {
    private let service: Values.Service
    private let found: ShardMessages.DiscoveryCounts
    private let crawl: CrawlCounts
    /// The tasks that are neither done nor failed.
    private let waiting: Int
    private let registry: Registry

    /// `nil` if the service has had no crawl. A dataset's lists make none.
    init?(of name: ServiceName, _ counts: ShardCounts, in registry: Registry) {
        guard let service = registry.service(name), service.schema == .users, let found = counts.discovery else {
            return nil
        }
        (self.service, self.found, self.registry) = (service, found, registry)
        crawl = found.crawl ?? CrawlCounts()
        waiting = counts.pending + counts.bucketed + counts.leased

        // Other signs than a seed are needed for a crawl of an earlier release, and for one that another service feeds.
        let hasFollowedLists = found.discovered > 0 || DiscoveryStop.allCases.contains { found[$0] > 0 }
        guard crawl.lastSeedRun != nil || hasFollowedLists else { return nil }
    }

    private var isStopped: Bool {
        let hasLaterSeed: Bool = crawl.lastSeedRun.map { $0 >= service.runs.afterStop } ?? false
        return service.runs.isStopped && !hasLaterSeed
    }

    var isRunning: Bool { !isStopped && service.state != .revoked && waiting + found.ownUnderWay > 0 }

    func secondsLeft(at now: Timestamp) -> Double? {
        guard isRunning, service.state == .active, waiting > 0, crawl.recentLists > 0 else { return nil }
        let elapsed = now.seconds(since: crawl.recentSince)
        return max(1, elapsed * Double(waiting) / Double(crawl.recentLists)).rounded(.up)
    }

    func sentence(at now: Timestamp) -> String {
        let command = "\"dmcheck service discover \(service.name)\""
        if service.state == .revoked { return "has ended, because the service is revoked" }
        if isStopped {
            let rest = waiting == 0 ? "" : ", but \(waitingLists) that a stop does not withdraw"
            return "was stopped\(rest); to continue it, run \(command)"
        }
        if isRunning { return progress(at: now) }

        if let unknown = service.discoversFor.first(where: { registry.service($0) == nil }) {
            return "has ended, because \(unknown) in discoverFor is no service; correct that, and run \(command)"
        }
        if let revoked = service.discoversFor.first(where: { registry.service($0)?.state == .revoked }) {
            return "has ended, because \(revoked) in discoverFor is revoked; correct that, and run \(command)"
        }
        if found[.dailyBudget] > 0 {
            return service.settings.resumeDaily
                ? "was ended by dailyBudget, and goes on after midnight UTC; to continue it now, raise that limit and run \(command)"
                : "was ended by dailyBudget; to continue it, raise that limit or wait for midnight UTC, and run \(command)"
        }
        let hasSkippedLists: Bool = found.crawl?.hasSkippedLists ?? (found.skippedRelations > 0)
        let limits = (found[.maxDepth] > 0 ? ["maxDepth"] : []) + (hasSkippedLists ? ["maxConnections"] : [])
        guard !limits.isEmpty else {
            return service.runs.isStopped
                ? "has ended for the seeds since its stop; to continue the earlier ones too, run \(command)"
                : "has ended"
        }
        return "was ended by \(limits.joined(separator: " and ")); to go further, raise "
            + "\(limits.count == 1 ? "that limit" : "a limit") and run \(command)"
    }

    private var waitingLists: String { waiting == 1 ? "1 list waits" : "\(waiting) lists wait" }

    private func progress(at now: Timestamp) -> String {
        guard waiting > 0 else { return "runs; it goes over the stored lists" }
        if service.state == .paused { return "runs, but the service is paused; \(waitingLists)" }
        return "runs; \(waitingLists)"
            + (secondsLeft(at: now).map { ", about \(Wording.duration(seconds: $0)) left for that" } ?? "")
    }
}
