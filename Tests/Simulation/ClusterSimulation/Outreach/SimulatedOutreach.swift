import Coordinator
import CrawlModel
import ShardMessages
import Values

/// Runs an ``Outreach``, the workload for senders, groups, contacts and private leases.
final class SimulatedOutreach {
    private var outreach: Outreach
    private let caller: Caller
    private unowned let cluster: SimulatedCluster

    init(caller: Caller, cluster: SimulatedCluster, seed: UInt64, waitsForDeadlines: Bool) {
        outreach = Outreach(seed: seed, waitsForDeadlines: waitsForDeadlines)
        self.caller = caller
        self.cluster = cluster
    }

    func start() { for worker in Outreach.workers { cluster.add(Worker(worker, of: self)) } }

    /// Lets the organiser finish a whole season, and reports the violations.
    func finish(within limit: Duration) throws {
        _ = try cluster.run(within: limit) {
            if outreach.record.tally.seasons > 0 { outreach.end() }
            return outreach.isFinished || !cluster.findings.isEmpty
        }
        cluster.counters.outreach = outreach.record.tally
        guard cluster.findings.isEmpty else { return }
        for violation in outreach.record.violations { cluster.findings.report("\(violation)") }
    }

    /// Carries out one call after the other, each as a series of requests to random nodes.
    private final class Worker: SimulatedActor {
        private let worker: Int
        private unowned let owner: SimulatedOutreach
        /// What is left of the present call.
        private var step: OutreachStep?

        init(_ worker: Int, of owner: SimulatedOutreach) {
            self.worker = worker
            self.owner = owner
        }

        func act(as number: Int, in cluster: SimulatedCluster) {
            guard !owner.outreach.isFinished else { return }
            let routes = OutreachRoutes(caller: owner.caller, shards: cluster.allShards)
            step = step ?? owner.outreach.next(for: worker, at: cluster.time).map(routes.begin)
            switch step {
            case .answer(let answer):
                step = nil
                cluster.wake(number, after: owner.outreach.take(answer, for: worker, at: cluster.time))
            case .request(let request, _) where cluster.submit(request, by: number) != nil:
                delayCopy(of: request, in: cluster)
            case .request, nil: cluster.wake(number, after: cluster.draw(10...100))
            }
        }

        /// A node that stalls in the middle of a page of a group sends its command when the reading is long over. The
        /// volunteer has repeated the page at another node meanwhile.
        private func delayCopy(of request: AnyRequest, in cluster: SimulatedCluster) {
            guard let call = request.submission.call as? CommandCall<DatasetStep>,
                case .dataset(.reach(.seeMembers)) = call.command, cluster.random.oneIn(3)
            else { return }
            cluster.after(cluster.draw(1_000...20_000)) { [unowned cluster] in cluster.submit(request) }
        }

        func answered(_ id: RequestID, _ answer: AnyAnswer, as number: Int, in cluster: SimulatedCluster) {
            guard case .request(_, let next) = step else { return }
            if cluster.wasResubmitted(id) { owner.outreach.noteUnknownOutcome(for: worker, at: cluster.time) }
            switch answer {
            case .success(let value): step = next(value)
            case .failure(.timeout(.unknown)), .failure(.unavailable(.unknown, _, _)):
                owner.outreach.noteUnknownOutcome(for: worker, at: cluster.time)
                fallthrough
            case .failure(.timeout), .failure(.unavailable), .failure(.rateLimited):
                return cluster.wake(number, after: .milliseconds(250))
            case .failure(.notFound): step = .answer(.notFound)
            case .failure(.conflict): step = .answer(.conflict)
            case .failure(.leaseGone): step = .answer(.leaseGone)
            case .failure(let refusal): step = .answer(.unexpected("\(refusal)"))
            }
            cluster.wake(number, after: cluster.draw(0...2))
        }

        /// The node has died in the middle of the call, so its caller begins again.
        func lost(_ id: RequestID, as number: Int, in cluster: SimulatedCluster) {
            owner.outreach.noteUnknownOutcome(for: worker, at: cluster.time)
            step = .answer(.retry)
            cluster.wake(number, after: .zero)
        }
    }
}
