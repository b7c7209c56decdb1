import Values

/// Where a service's crawl stands, by the counts of all shards.
package enum CrawlState: Hashable, Sendable {
    case revoked
    case stopped(isWithdrawing: Bool)
    case running
    /// Nothing is left to do under the present settings.
    case ended(by: [Limit])

    /// A setting that has left lists or names out. The names are those of the interface.
    package enum Limit: String, Hashable, Sendable { case dailyBudget, maxDepth, maxConnections }

    /// `nil` if the service has had no crawl. A dataset's lists make none.
    package init?(of service: Service, _ counts: ShardCounts) {
        guard service.schema == .users, let found = counts.discovery else { return nil }
        let crawl = found.crawl ?? CrawlCounts()
        let reasons = crawl.reasons ?? CrawlCounts.Reasons()

        // A crawl of an earlier release has not noted its seeds.
        let hasFollowedLists = found.discovered > 0 || DiscoveryStop.allCases.contains { found[$0] > 0 }
        guard crawl.lastSeedRun != nil || hasFollowedLists || reasons.isFed else { return nil }

        let hasLaterSeed = crawl.lastSeedRun.map { $0 >= service.runs.afterStop } ?? false
        let isFedAgain = service.runs.afterFeeder > service.runs.afterStop
        if service.state == .revoked {
            self = .revoked
        } else if service.runs.isStopped, !hasLaterSeed, !isFedAgain {
            self = .stopped(isWithdrawing: reasons.isRunBeginning)
        } else if counts.waitingForCrawl + reasons.waitingInFeeders + found.ownUnderWay > 0 {
            self = .running
        } else {
            var limits: [Limit] = []
            if found[.dailyBudget] > 0 { limits.append(.dailyBudget) }
            if found[.maxDepth] > 0 { limits.append(.maxDepth) }
            if found.crawl?.hasSkippedLists ?? (found.skippedRelations > 0) { limits.append(.maxConnections) }
            self = .ended(by: limits)
        }
    }
}

extension ShardCounts {
    /// The tasks that are neither done nor failed, without those that only datasets need.
    package var waitingForCrawl: Int { pending + bucketed + leased - (discovery?.crawl?.reasons?.onlyForDatasets ?? 0) }
}
