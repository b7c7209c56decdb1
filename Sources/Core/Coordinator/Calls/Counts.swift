import HashRing
import ShardMessages
import Values

/// Sums the counts of a service over all shards.
package struct CountsCall: OperatorCall {
    package typealias Answer = ShardCounts
    enum Step { case counted, committed }

    let service: ServiceName
    var outstanding = 0
    var counts = ShardCounts()
    var began = Duration.zero
    var rounds = 0
    /// The counts of the round before.
    var previous: ShardCounts?

    package init(service: ServiceName) { self.service = service }

    var needs: Needs { Needs(service: service) }
    var delivery: DeliveryOutcome { .notApplied }

    mutating func begin(in node: inout NodeContext) {
        began = node.now.monotonic
        askAll(in: &node)
    }

    mutating func resume(at step: Step, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        switch step {
        case .counted:
            guard case .answer(.counts(let part)) = reply else { throw reply.failure }
            counts.add(part)
            outstanding -= 1
            guard outstanding == 0 else { return }
            try concludeRound(in: &node)
        case .committed: askAll(in: &node)
        }
    }

    private mutating func askAll(in node: inout NodeContext) {
        rounds += 1
        outstanding = node.shards.count
        for shard in node.shards { node.ask(.counts(service), of: shard, then(.counted)) }
    }

    private mutating func beginNextRound(in node: inout NodeContext) {
        (previous, counts) = (counts, ShardCounts())
        if previous?.discovery?.ownUnderWay == 0 { return askAll(in: &node) }
        let round = Limits.discoveryRound(shards: node.shards.count)
        guard round == .zero else { return node.wake(after: min(round, Limits.countsPatience.time), then(.committed)) }
        // Discovery advances commit by commit, so wait for one empty command instead of a fixed time.
        node.propose(.touch([]), to: node.shards[0], then(.committed))
    }

    private mutating func concludeRound(in node: inout NodeContext) throws(Refusal) {
        guard let discovery = counts.discovery, !node.readsStale, !isComplete else { return finish(counts, in: &node) }
        let patience = counts.hasWork ? Limits.countsPatience : Limits.finalCountsPatience
        if rounds < patience.rounds, node.now.monotonic - began < patience.time { return beginNextRound(in: &node) }
        // Counts that show work may be a little off. Those that show none would end a program that waits for the crawl.
        guard !counts.hasWork, discovery.ownUnderWay == 0 else { return finish(counts, in: &node) }
        // If discovery has ended just now, one more round confirms that.
        guard let before = previous?.discovery, before.ownUnderWay > 0 else { throw .because(of: .change) }
        beginNextRound(in: &node)
    }

    /// Shards answer at different moments, so a round can miss a user that discovery is moving between two of them.
    /// A round is complete if the previous one saw no discovery in progress. "No work is left" needs two equal rounds.
    private var isComplete: Bool {
        guard let previous, previous.discovery?.ownUnderWay == 0 else { return false }
        return counts.hasWork || previous.ownPart == counts.ownPart
    }
}

extension ShardCounts {
    /// A service that another one feeds is not finished while that one's lists wait.
    fileprivate var hasWork: Bool {
        pending + bucketed + leased + (discovery?.crawl?.reasons?.waitingInFeeders ?? 0) > 0
    }

    /// The counts without what an import or a crawl for another service changes.
    fileprivate var ownPart: ShardCounts {
        var own = self
        own.unmarked = 0
        own.discovery?.underWay = discovery?.ownUnderWay ?? 0
        return own
    }

    /// Adds the counts of another shard.
    package mutating func add(_ other: ShardCounts) {
        unmarked += other.unmarked
        pending += other.pending
        bucketed += other.bucketed
        leased += other.leased
        done += other.done
        failed += other.failed
        deleted += other.deleted
        possiblyRenamed += other.possiblyRenamed
        for count in other.byVerdict {
            if let position = byVerdict.firstIndex(where: { $0.verdict == count.verdict }) {
                byVerdict[position].count += count.count
            } else {
                byVerdict.append(count)
            }
        }
        byVerdict.sort { $0.verdict.rawValue < $1.verdict.rawValue }
        oldestWaiting = [oldestWaiting, other.oldestWaiting].compactMap(\.self).min()
        if var sum = other.discovery {
            if let discovery { sum.add(discovery) }
            discovery = sum
        }
    }
}

/// Totals over all shards. The node computes rates from two samples.
package struct ClusterStatistics: Hashable, Sendable {
    /// The sum over all shards.
    package var totals: ShardStatistics
    /// The time of the sample.
    package var at: Timestamp
    /// The tasks of each shard, in their order.
    package var shards: [ShardCounts]
    package init(totals: ShardStatistics, at: Timestamp, shards: [ShardCounts] = []) {
        self.totals = totals
        self.shards = shards
        self.at = at
    }
}

extension ShardStatistics {
    /// Adds the counts of another shard.
    mutating func add(_ other: ShardStatistics) {
        users += other.users
        tasks.add(other.tasks)
        for part in other.services {
            if let position = services.firstIndex(where: { $0.service == part.service }) {
                services[position].counts.add(part.counts)
            } else {
                services.append(part)
            }
        }
        services.sort { $0.service < $1.service }
        clients = ClientState.allCases.map { state in
            let count = (clients + other.clients).filter { $0.state == state }.reduce(0) { $0 + $1.count }
            return ClientStateCount(state: state, count: count)
        }
        leasesLive += other.leasesLive
        leasesGranted += other.leasesGranted
        resultsAccepted += other.resultsAccepted
        history.add(other.history)
        trust.add(other.trust)
        restrictions += other.restrictions
        unconfirmed = (unconfirmed + other.unconfirmed).summed
        confirmations.add(other.confirmations)
    }
}
