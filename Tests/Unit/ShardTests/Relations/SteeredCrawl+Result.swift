import HashRing
import Shard
import ShardMessages
import Testing
import Values

/// Holds the result of `service discover` to a plain search.
extension SteeredCrawl {
    struct Expectation {
        let limits: CrawlTruth.Limits
        let depths: [ListKey: Int]
        /// How often each list must be read.
        let reads: [ListKey: Int]
    }

    /// Call it before the crawl is continued.
    func expectation(under limits: CrawlTruth.Limits) -> Expectation {
        let depths = truth.search(from: seeds, limits)
        let missing = depths.keys.filter { $0.service != .dmcheck && truth.isMissing($0, limit: limits.connections) }
        let reads = missing.map { ($0, readingsPerList - votes[$0, default: []].count) }
        return Expectation(limits: limits, depths: depths, reads: Dictionary(uniqueKeysWithValues: reads))
    }

    /// - Parameter others: the lists that an order or a dataset may have asked for meanwhile.
    func check(_ expected: Expectation, besides others: Set<ListKey>) throws {
        let readForCrawl = reads.filter { !others.contains($0.key) }
        #expect(readForCrawl == expected.reads.filter { !others.contains($0.key) })
        let stillMissing = expected.reads.keys.filter { truth.isMissing($0, limit: expected.limits.connections) }
        #expect(stillMissing == [])

        let relations = try crawl.relations(.all, asOf: shards.now)
        #expect(relations.map { "\($0.service) \($0.from) \($0.to)" }.sorted() == truth.edges)
        let absent = try absentAccounts()
        #expect(absent == truth.absent)

        for service in truth.services {
            try checkLists(of: service, expected)
            try checkCounts(of: service, expected)
        }
        if others.isEmpty { try checkAlreadyMarked(expected) }
        try checkVerdictTasks(expected)
        try shards.expectReasonsForTasks()
    }

    private func checkLists(of service: ServiceName, _ expected: Expectation) throws {
        let lists = try crawl.askedLists(of: service)
        let read = Set(truth.readings.map(\.key)).filter { $0.service == service }
        let states = read.compactMap { key in truth.state(of: key).map { (key.account, $0) } }
        #expect(lists.mapValues(\.state) == Dictionary(uniqueKeysWithValues: states))
        let shownSeeds = Set(lists.filter { $0.value.origin == .seed }.keys)
        #expect(shownSeeds == (service == .followings ? seeds : []))

        let reached = expected.depths.filter { $0.key.service == service }
        let depths = try reached.keys.reduce(into: [ListKey: Int]()) { depths, key in
            depths[key] = try lists[key.account]?.origin == .seed ? 0 : crawl.depth(of: key.account, in: service)
        }
        #expect(depths == reached)
    }

    private func checkCounts(of service: ServiceName, _ expected: Expectation) throws {
        let limit = expected.limits.connections
        let reached = expected.depths.filter { $0.key.service == service }
        let beyondDepth = reached.filter { $0.value == expected.limits.depth }.keys.flatMap {
            truth.names(in: $0, limit: limit)
        }
        let hasSkipped = reached.keys.contains {
            if case .skipped = truth.answer(for: $0, limit: limit) { true } else { false }
        }

        var counts = try shards.counts(service)
        let found = try crawl.discovery(of: service)
        counts.discovery = found
        #expect([found.shown(.maxDepth), found.shown(.dailyBudget)] == [beyondDepth.count, 0])
        #expect([counts.pending, counts.bucketed, counts.leased, found.crawl?.stopped] == [0, 0, 0, 0])
        let limits: [CrawlState.Limit] =
            (beyondDepth.isEmpty ? [] : [.maxDepth]) + (hasSkipped ? [.maxConnections] : [])
        let state = CrawlState(of: try #require(shards.services.first { $0.name == service }), counts)
        #expect(state == .ended(by: limits))
    }

    /// Each entry of a list that was followed has either reached an account for the first time, or is `alreadyMarked`.
    private func checkAlreadyMarked(_ expected: Expectation) throws {
        let followed = expected.depths.filter { $0.value < expected.limits.depth && $0.key.service != .dmcheck }.keys
        // A short list is followed together with the earlier ones that it continues.
        guard !followed.contains(where: { truth.short.contains($0.account) && truth.validReadings(of: $0).count > 1 })
        else { return }

        let entries = followed.flatMap { truth.names(in: $0, limit: expected.limits.connections) }
        let marked = truth.targets[.followings] == [.followings] ? seeds : []
        let shown = try truth.services.map { try crawl.discovery(of: $0).shown(.alreadyMarked) }.reduce(0, +)
        #expect(shown == entries.count - Set(entries).subtracting(marked).count)
    }

    /// Nobody checks verdicts here, so exactly those wait that the crawl has reached.
    private func checkVerdictTasks(_ expected: Expectation) throws {
        let waiting = try CrawlTruth.accounts.map { ListKey(.dmcheck, $0) }.filter { try state(of: $0) != .unmarked }
        #expect(waiting.sorted() == expected.depths.keys.filter { $0.service == .dmcheck }.sorted())
    }

    /// Those whose edges the graph leaves out.
    private func absentAccounts() throws -> [String] {
        try shards.ids.flatMap { id -> [String] in
            let query = Query.past(.states(uids: Array(1...100), asOf: nil))
            guard case .past(let result) = try shards.query(query, of: id) else { return [] }
            return result.states.compactMap { $0?.isAbsent == true ? $0?.key.folded : nil }
        }.sorted()
    }
}
