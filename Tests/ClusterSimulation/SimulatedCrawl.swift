import Checks
import Coordinator
import CrawlModel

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
            if let call, cluster.submit(Request(call, by: owner.caller), by: number) != nil { return }
            if !owner.crawl.isFinished { cluster.wake(number, after: cluster.draw(10...100)) }
        }

        func answered(
            _ id: RequestID, _ answer: Result<Response, Refusal>, as number: Int, in cluster: SimulatedCluster
        ) {
            cluster.wake(number, after: owner.crawl.take(CrawlAnswer(answer, to: call), for: worker))
        }

        func lost(_ id: RequestID, as number: Int, in cluster: SimulatedCluster) {
            cluster.wake(number, after: owner.crawl.take(.retry, for: worker))
        }
    }
}

// MARK: Requests

private func valid<Value>(_ value: Value?) -> Value {
    guard let value else { preconditionFailure("the crawl uses only valid names and ids") }
    return value
}

extension CrawlService {
    fileprivate var name: ServiceName { valid(ServiceName(rawValue)) }
    fileprivate var marking: Marking { Marking(service: name, lane: .normal) }
}

extension Request {
    fileprivate init(_ call: CrawlCall, by caller: Caller) {
        let secret = SecretHash.simulated(200)
        func id(_ client: Int) -> ClientID { ClientID(rawValue: UInt64(client)) }
        func name(_ text: String) -> ScreenName { valid(ScreenName(text)) }
        switch call {
        case .register(let client):
            let registration = Registration(
                screenName: "crawler", secret: secret, capability: Capability(usersPerWindow: 1_000_000), invited: false
            )
            self = .register(id(client), registration, invite: nil)
        case .lease(let client, let service, let key):
            let order = LeaseOrder(service: service.name, count: 1, waitSeconds: 0, key: .init(key: key, body: [1]))
            self = .lease(.client(id(client), secret), order)
        case .report(let client, let lease, let user, let rows):
            let results = rows.map { ReportedResult($0, about: name(user)) }
            self = .report(.client(id(client), secret), valid(LeaseID(lease)), rows: results, release: false)
        case .giveBack(let client, let lease): self = .giveBack(.client(id(client), secret), valid(LeaseID(lease)))
        case .create(let service):
            let change = ServiceChange(
                schema: service == .lists ? .users : .verdict,
                settings: service.settings.map { .init(name: valid(ServiceSettingName(rawValue: $0)), value: $1) },
                discoverFor: service == .lists ? CrawlService.allCases.map(\.name) : nil)
            self = .changeRegistry(caller, .putService(service.name, change))
        case .add(let user):
            self = .addUsers(caller, [UserReference(screenName: name(user))], mark: CrawlService.lists.marking)
        case .recheck(let users, let service): self = .recheck(caller, users.map(name), service.marking)
        case .delete(let user, let block): self = .deleteUser(caller, name(user), block: block)
        case .revert(let client):
            self = .command(caller, .revert(ClientWork(client: id(client))), to: .client(id(client)))
        case .undo(let revert):
            let revert = valid(RevertID(revert))
            self = .command(caller, .undoRevert(revert), to: .revert(revert))
        case .progress(let revert):
            let revert = valid(RevertID(revert))
            self = .query(caller, .audit(.revert(revert)), of: .revert(revert))
        case .reverts(let client): self = .list(caller, PagedQuery.reverts(of: id(client)).plan, PageRequest())
        case .counts(let service): self = .counts(caller, service.name)
        case .user(let user): self = .user(caller, name(user), asOf: nil)
        case .relations(let user, let direction, let cursor, let limit):
            self = .relations(
                caller, name(user), direction == .out ? .out : .in, RelationFilter(service: CrawlService.lists.name),
                PageRequest(cursor: cursor, limit: limit))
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
    fileprivate init(_ answer: Result<Response, Refusal>, to call: CrawlCall?) {
        switch answer {
        case .success(.done), .success(.registered), .success(.service), .success(.added), .success(.rechecked):
            self = .done
        case .success(.leased(let answer)):
            self = .leases(answer.leases.map { ("\($0.id)", $0.users.map(\.screenName.folded)) })
        case .success(.reported(let receipt)):
            self = .receipt(accepted: receipt.accepted, replayed: receipt.replayed, discarded: receipt.discarded)
        case .success(.outcome(.revert(let revert))), .success(.found(.audit(.revert(let revert)))):
            self = .revert(id: "\(revert.order.id)", isDone: revert.isDone)
        case .success(.page(let parts, _)):
            let counts = parts.map { if case .audit(.reverts(let part)) = $0 { part.items.count } else { 0 } }
            self = .reverts(count: counts.reduce(0, +))
        case .success(.counts(let counts)): self = .waiting(counts.pending + counts.bucketed + counts.leased)
        case .success(.user(let user)): self = .user(Account(user))
        case .success(.relations(let page)):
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
