import HashRing
import ShardMessages
import Values

/// The steps of ``Discovery`` in the shard of the users that a list names. It asks for budget, then adds and marks
/// them.
struct DiscoveredUsers: UsesUsers, UsesTasks, UsesQueues, UsesDatasets, UsesGraph {
    let stores: Stores

    private var marker: TaskMarker { TaskMarker(stores: stores) }
    private var adding: AddingUsers { AddingUsers(stores: stores) }
    private var discovery: Discovery { Discovery(stores: stores) }
    private var keys: UserKeys { UserKeys(stores: stores) }
    private var withdrawals: Withdrawals { Withdrawals(stores: stores) }
    private var ledger: DiscoveryLedger { graph.ledger }

    func receive(_ findings: [GraphEvent.Finding], from source: ShardID) throws {
        var settlements: [GraphEvent.Settlement] = []
        for service in Set(findings.map(\.service)).sorted() {
            let targets = context.discoveryTargets(of: service)
            var claim = GraphEvent.BudgetClaim(service: service, first: try ledger.nextCandidateID(), count: 0)
            for finding in findings where finding.service == service {
                for listed in finding.users {
                    let user: UserReference = try keys.user(forListed: listed)
                    let stop = try reach(user, at: finding.depth, for: targets)
                    if stop == nil, try ledger.addCandidate(user, of: finding, from: source) {
                        claim.count += 1
                    } else {
                        settlements.add(stop ?? .alreadyMarked, of: finding.origin)
                    }
                }
            }
            if claim.count > 0 { ledger.gather(claim) }
            if !context.version.includes(.sharedDeliveries) { try sendClaims() }
        }
        if !settlements.isEmpty { try graph.send(.settled(settlements), to: source) }
    }

    func sendClaims() throws {
        for claim in ledger.takeClaims() { try graph.send(.budgetAsked(claim), to: DiscoveryLedger.budgetShard) }
    }

    func admit(_ claim: GraphEvent.BudgetClaim, allowed: Int) throws {
        let targets = context.discoveryTargets(of: claim.service)
        let candidates = try ledger.takeCandidates(claim)
        var settlements: [ShardID: [GraphEvent.Settlement]] = [:]
        var allowed = allowed
        for candidate in candidates {
            // In earlier versions, the candidates of one claim came in one event.
            let source = context.version.includes(.sharedDeliveries) ? candidate.source : candidates[0].source
            guard let user = candidate.user else {
                settlements[source, default: []].add(.deleted, of: candidate.origin)
                continue
            }
            let stop =
                try reach(user, at: candidate.depth, for: targets) ?? (allowed > 0 ? nil : .dailyBudget)
            if stop == nil {
                try add(user, at: candidate.depth, for: targets)
                allowed -= 1
            }
            settlements[source, default: []].add(stop, of: candidate.origin)
        }
        for (source, settled) in settlements.sorted(by: { $0.key < $1.key }) {
            try graph.send(.settled(settled), to: source)
        }
    }

    /// Notes a path to a user. Returns why it leads to no new work, or `nil` if it does.
    private func reach(_ listed: UserReference, at depth: Int, for targets: [ServiceName]) throws -> DiscoveryStop? {
        let name: ScreenName = listed.screenName
        guard let user = try users.find(name) else {
            return try graph.hides(name, listed.accountID) || users.tombstones.generation(of: name) > 0
                ? .deleted : nil
        }
        try withdrawals.claim(user, as: listed.accountID)
        let marked = try targets.filter { try tasks.isMarked(user, for: $0) }
        for service in marked { try discovery.lowerDepth(of: user.uid, in: service, to: depth) }
        return marked.count == targets.count ? .alreadyMarked : nil
    }

    private func add(_ reference: UserReference, at depth: Int, for targets: [ServiceName]) throws {
        // A list never changes the account id of an existing user.
        if try users.find(reference.screenName) == nil {
            _ = try adding.add([reference], mark: nil, replacingAccounts: false)
            if context.version.includes(.roots), reference.accountID != nil,
                let user = try users.find(reference.screenName)
            {
                try users.mark(user.uid, .listedID)
            }
        }
        for service in targets {
            let marking = Marking(service: service, lane: .normal)
            guard let user = try users.find(reference.screenName) else { continue }
            try datasets.noteOrder(for: user, in: service)
            guard try marker.mark(user, marking, queues.queue(marking)) else { continue }
            try graph.lists.add(graph.ownerID(user.uid, service), depth: depth)
        }
    }
}

extension ShardContext {
    /// The services that can take the users which `name` finds.
    fileprivate func discoveryTargets(of name: ServiceName) -> [ServiceName] {
        guard let source = service(name) else { return [] }
        return source.discoversFor.compactMap(service).filter { $0.state != .revoked && $0.platform == source.platform }
            .map(\.name)
    }
}
