import Coordinator
import CrawlModel
import ShardMessages
import Values

/// Runs a ``Crawl``, the workload for relations and reverts. Each call goes to a random node.
final class SimulatedCrawl {
    private var crawl: Crawl
    private let caller: Caller

    init(caller: Caller, seed: UInt64) {
        crawl = Crawl(seed: seed)
        self.caller = caller
    }

    func start(in cluster: SimulatedCluster) {
        for worker in Crawl.workers { cluster.add(Worker(worker, of: self)) }
        // As in the chaos run, reverts begin together with failures and repairs.
        let others = cluster.onEvent
        cluster.onEvent = { [unowned self] event in
            others(event)
            crawl.requestRevert()
        }
    }

    /// Lets the crawl finish its work and read all accounts. Reports its violations.
    func finish(in cluster: SimulatedCluster, within limit: Duration) throws {
        crawl.end()
        _ = try cluster.run(within: limit) { crawl.isFinished || !cluster.findings.isEmpty }
        guard cluster.findings.isEmpty else { return }
        for violation in crawl.record.violations { cluster.findings.report("\(violation)") }
    }

    private final class Worker: SimulatedActor {
        private let worker: Int
        private unowned let owner: SimulatedCrawl
        private var call: CrawlCall?

        init(_ worker: Int, of owner: SimulatedCrawl) {
            self.worker = worker
            self.owner = owner
        }

        func act(as number: Int, in cluster: SimulatedCluster) {
            call = owner.crawl.next(for: worker)
            if let call, cluster.submit(AnyRequest(call, by: owner.caller), by: number) != nil { return }
            if !owner.crawl.isFinished { cluster.wake(number, after: cluster.draw(10...100)) }
        }

        func answered(
            _ id: RequestID, _ answer: AnyAnswer, as number: Int, in cluster: SimulatedCluster
        ) {
            cluster.wake(number, after: owner.crawl.take(CrawlAnswer(answer, to: call), for: worker))
        }

        func lost(_ id: RequestID, as number: Int, in cluster: SimulatedCluster) {
            cluster.wake(number, after: owner.crawl.take(.retry, for: worker))
        }
    }
}

// MARK: Requests

func valid<Value>(_ value: Value?) -> Value {
    guard let value else { preconditionFailure("the workloads use only valid names and ids") }
    return value
}

extension CrawlService {
    fileprivate var name: ServiceName { valid(ServiceName(rawValue)) }
    fileprivate var marking: Marking { Marking(service: name, lane: .normal) }
}

extension AnyRequest {
    fileprivate init(_ call: CrawlCall, by caller: Caller) {
        let secret = SecretHash.simulated(200)
        func id(_ client: Int) -> ClientID { ClientID(rawValue: UInt64(client)) }
        func name(_ text: String) -> ScreenName { valid(ScreenName(text)) }
        switch call {
        case .register(let client):
            let registration = Registration(
                screenName: "crawler", secret: secret, capability: Capability(usersPerWindow: 1_000_000), invited: false
            )
            self = RegistrationCall(client: id(client), registration: registration).by(.nobody)
        case .lease(let client, let service, let key):
            let order = LeaseOrder(service: service.name, count: 1, waitSeconds: 0, key: .init(key: key, body: [1]))
            self = order.by(.client(id(client), secret))
        case .report(let client, let lease, let user, let rows):
            let results = rows.map { ReportedResult($0, about: name(user)) }
            self = ReportCall(lease: valid(LeaseID(lease)), rows: results).by(.client(id(client), secret))
        case .giveBack(let client, let lease):
            self = LeaseCall.giveBack(valid(LeaseID(lease))).by(.client(id(client), secret))
        case .create(let service):
            let change = ServiceChange(
                schema: service == .lists ? .users : .verdict,
                settings: service.settings.map { .init(name: valid(ServiceSettingName(rawValue: $0)), value: $1) },
                discoverFor: service == .lists ? CrawlService.allCases.map(\.name) : nil)
            self = RegistryCall(.putService(service.name, change)).by(caller)
        case .add(let user):
            self = AddUsersCall([UserReference(screenName: name(user))], mark: CrawlService.lists.marking).by(caller)
        case .recheck(let users, let service): self = RecheckCall(users.map(name), service.marking).by(caller)
        case .delete(let user, let block): self = UserDeletionCall(name: name(user), blocks: block).by(caller)
        case .revert(let client):
            self = CommandCall.revert(ClientWork(client: id(client))).by(caller)
        case .undo(let revert):
            let revert = valid(RevertID(revert))
            self = CommandCall.undoRevert(revert).by(caller)
        case .progress(let revert):
            let revert = valid(RevertID(revert))
            self = QueryCall.revert(revert).by(caller)
        case .reverts(let client): self = ListingCall(.reverts(of: id(client)), PageRequest()).by(caller)
        case .counts(let service): self = CountsCall(service: service.name).by(caller)
        case .user(let user): self = UserCall(name: name(user)).by(caller)
        case .relations(let user, let direction, let cursor, let limit):
            self = RelationsCall(
                of: .user(name(user), direction == .out ? .out : .in),
                filter: RelationFilter(service: CrawlService.lists.name),
                page: PageRequest(cursor: cursor, limit: limit)
            ).by(caller)
        }
    }
}

extension ReportedResult {
    fileprivate init(_ row: CrawlCall.Row, about user: ScreenName) {
        switch row {
        case .verdict(let word): self.init(screenName: user, verdict: valid(Verdict.allCases.first { $0.name == word }))
        case .part(let number, let names, let isLast):
            let related = names.map { UserReference(screenName: valid(ScreenName($0))) }
            self.init(
                screenName: user, verdict: .listed, list: ListPart(related: related, number: number, isLast: isLast))
        }
    }
}

// MARK: Answers

extension CrawlAnswer {
    fileprivate init(_ answer: AnyAnswer, to call: CrawlCall?) {
        switch answer {
        case .success(is Void), .success(is Upserted<ClientRecord>), .success(is UserTally), .success(is RecheckTally):
            self = .done
        case .success(let answer as LeaseAnswer):
            self = .leases(answer.leases.map { ("\($0.id)", $0.users.map(\.screenName.folded)) })
        case .success(let receipt as ReportReceipt):
            self = .receipt(accepted: receipt.accepted, replayed: receipt.replayed, discarded: receipt.discarded)
        case .success(let revert as RevertRecord):
            self = .revert(id: "\(revert.order.id)", isDone: revert.isDone)
        case .success(let page as Listing<RevertRecord>): self = .reverts(count: page.items.count)
        case .success(let counts as ShardCounts): self = .waiting(counts.pending + counts.bucketed + counts.leased)
        case .success(let user as UserRecord): self = .user(Account(user))
        case .success(let page as Listing<Relation>):
            let isOutgoing = if case .relations(_, .out, _, _) = call { true } else { false }
            let relations = page.items.map {
                Account.Relation(
                    other: (isOutgoing ? $0.to : $0.from).folded, lease: "\($0.lease)",
                    validFrom: $0.validFrom.milliseconds, validTo: $0.validTo?.milliseconds)
            }
            self = .relations(relations, next: page.next)
        case .failure(.notFound): self = .notFound
        case .failure(.leaseGone): self = .leaseGone
        case .failure(.timeout), .failure(.unavailable), .failure(.rateLimited): self = .retry
        default: self = .unexpected("\(answer)")
        }
    }
}

extension Account {
    fileprivate init(_ user: UserRecord) {
        self.init(
            tasks: Dictionary(user.tasks.map { ("\($0.service)", "\($0.state)") }) { first, _ in first },
            verdicts: user.verdicts.map {
                Verdict(
                    service: "\($0.service)", verdict: $0.verdict.name, leases: $0.leases.map(\.description),
                    validFrom: $0.validFrom.milliseconds, validTo: $0.validTo?.milliseconds)
            })
    }
}
