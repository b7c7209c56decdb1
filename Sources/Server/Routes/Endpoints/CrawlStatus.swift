import API
import Coordinator
import ShardMessages
import Values

/// Says whether a service's crawl runs, or what has ended it.
struct CrawlStatus {
    let state: CrawlState
    private let service: Values.Service
    private let crawl: CrawlCounts
    /// The crawl's tasks that are neither done nor failed.
    private let waiting: Int
    private let registry: Registry

    /// `nil` if the service has had no crawl.
    init?(of name: ServiceName, _ counts: ShardCounts, in registry: Registry) {
        guard let service = registry.service(name), let state = CrawlState(of: service, counts) else { return nil }
        (self.service, self.state, self.registry) = (service, state, registry)
        crawl = counts.discovery?.crawl ?? CrawlCounts()
        waiting = counts.waitingForCrawl
    }

    func secondsLeft(at now: Timestamp) -> Double? {
        guard state == .running, service.state == .active, waiting > 0, crawl.recentLists > 0 else { return nil }
        let elapsed = now.seconds(since: crawl.recentSince)
        return max(1, elapsed * Double(waiting) / Double(crawl.recentLists)).rounded(.up)
    }

    func sentence(at now: Timestamp) -> String {
        switch state {
        case .revoked: return "has ended, because the service is revoked"
        case .stopped(isWithdrawing: true):
            return "was stopped, and its waiting lists are being withdrawn; to continue it, run \(command)"
        case .stopped(isWithdrawing: false):
            let rest = waiting == 0 ? "" : ", but \(waitingLists) that a stop does not withdraw"
            return "was stopped\(rest); to continue it, run \(command)"
        case .running: return progress(at: now)
        case .ended(let limits): return ending(by: limits)
        }
    }

    private var command: String { "\"dmcheck service discover \(service.name)\"" }
    private var waitingLists: String { waiting == 1 ? "1 list waits" : "\(waiting) lists wait" }

    private func progress(at now: Timestamp) -> String {
        guard waiting > 0 else {
            let isFed = crawl.reasons?.waitingInFeeders ?? 0 > 0
            return isFed ? "runs; it waits for the lists of another service" : "runs; it goes over the stored lists"
        }
        if service.state == .paused { return "runs, but the service is paused; \(waitingLists)" }
        return "runs; \(waitingLists)"
            + (secondsLeft(at: now).map { ", about \(Wording.duration(seconds: $0)) left for that" } ?? "")
    }

    private func ending(by limits: [CrawlState.Limit]) -> String {
        if let unknown = service.discoversFor.first(where: { registry.service($0) == nil }) {
            return "has ended, because \(unknown) in discoverFor is no service; correct that, and run \(command)"
        }
        if let revoked = service.discoversFor.first(where: { registry.service($0)?.state == .revoked }) {
            return "has ended, because \(revoked) in discoverFor is revoked; correct that, and run \(command)"
        }
        if limits.contains(.dailyBudget) {
            return service.settings.resumeDaily
                ? "was ended by dailyBudget, and goes on after midnight UTC; to continue it now, raise that limit and run \(command)"
                : "was ended by dailyBudget; to continue it, raise that limit or wait for midnight UTC, and run \(command)"
        }
        guard !limits.isEmpty else {
            return service.runs.isStopped
                ? "has ended for the seeds since its stop; to continue the earlier ones too, run \(command)"
                : "has ended"
        }
        return "was ended by \(limits.map(\.rawValue).joined(separator: " and ")); to go further, raise "
            + "\(limits.count == 1 ? "that limit" : "a limit") and run \(command)"
    }
}
