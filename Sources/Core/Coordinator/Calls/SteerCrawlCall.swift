import HashRing
import ShardMessages
import Values

/// Stops or continues a crawl. The order holds once the registry has it, because every leader configures its shard.
///
/// Unlike a ``RegistryCall``, it does not fail beside a lost shard. The caller would take the crawl for running.
package struct SteerCrawlCall: CoordinatorCall, Operation {
    package struct Answer: Sendable {
        package var service: Service
        /// Whether every shard has the order already.
        package var isEverywhere: Bool
    }

    enum Step { case applied, configured(ShardID, Service), rested(ShardID, Service), timeIsUp(Service) }

    /// How long the shards may take to apply the order. It covers an election.
    private static let patience: Duration = .seconds(3)

    private let name: ServiceName
    private let order: CrawlRuns.Order
    private let olderThanSeconds: Int?
    /// That age as a time, from the arrival of the call.
    private var freshSince: Timestamp?
    private var outstanding: Int = 0

    /// - Parameter olderThanSeconds: for `discover`, the age above which a list is read again.
    package init(_ order: CrawlRuns.Order, of name: ServiceName, olderThanSeconds: Int? = nil) {
        (self.name, self.order, self.olderThanSeconds) = (name, order, olderThanSeconds)
    }

    package func plan(for caller: Caller, in cluster: some ClusterFacts) -> Plan<Answer> {
        var call = self
        call.freshSince = olderThanSeconds.map { cluster.registry.clocks.time($0, before: cluster.now.wall) }
        return Plan(call, needs: call.command.needs)
    }

    var delivery: DeliveryOutcome { .unknown }

    private var command: RegistryCommand { .steerCrawl(name, order, freshSince: freshSince) }

    func begin(in node: inout NodeContext) { node.propose(command, then(.applied)) }

    mutating func resume(at step: Step, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        switch step {
        case .applied:
            guard case .registry(.service(let service, _)) = reply else { throw reply.failure }
            outstanding = node.shards.count
            for shard in node.shards { configure(shard, for: service, in: &node) }
            node.wake(after: Self.patience, then(.timeIsUp(service)))
        case .configured(let shard, let service):
            guard reply.loss == nil else {
                return node.wake(after: Limits.recoveryRetry, then(.rested(shard, service)))
            }
            outstanding -= 1
            if outstanding == 0 { finish(Answer(service: service, isEverywhere: true), in: &node) }
        case .rested(let shard, let service): configure(shard, for: service, in: &node)
        case .timeIsUp(let service): finish(Answer(service: service, isEverywhere: false), in: &node)
        }
    }

    private func configure(_ shard: ShardID, for service: Service, in node: inout NodeContext) {
        node.propose(.configure(node.registry.domain), to: shard, then(.configured(shard, service)))
    }
}
