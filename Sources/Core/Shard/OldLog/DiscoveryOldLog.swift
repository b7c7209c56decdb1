import HashRing
import ShardMessages
import Values

/// Discovery before state version 14, when every name travelled in events. Old logs replay by these rules, and so do the
/// events that were on their way during an upgrade. Never change what they do.
///
/// 1. The list's shard sends the names to their shards (`found`).
/// 2. Those keep the new ones as candidates, and ask for budget (`budgetAsked`).
/// 3. They add as many as the budget allows (`budgetGranted`).
/// 4. The list's shard records the outcome of each name (`settled`).
struct OldLogDiscovery: UsesUsers, UsesTasks, UsesQueues, UsesGraph {
    /// Names that one shard has under way. It bounds the outboxes, their cache and the candidates.
    private static let window: Int = 2000

    let stores: Stores

    private var lists: ListSource { ListSource(stores: stores) }
    private var marker: TaskMarker { TaskMarker(stores: stores) }
    private var adding: AddingUsers { AddingUsers(stores: stores) }
    private var discovery: Discovery { Discovery(stores: stores) }
    private var keys: UserKeys { UserKeys(stores: stores) }
    private var withdrawals: Withdrawals { Withdrawals(stores: stores) }
    private var ledger: DiscoveryLedger { graph.ledger }
    private var candidates: OldLogCandidates { graph.candidates }

    /// When the waiting lists are due, if that is in the future.
    var nextWakeUp: Timestamp? {
        guard !context.version.includes(.discoveryPasses) else { return nil }
        return ledger.flow.due.flatMap { $0 > context.now ? $0 : nil }
    }

    /// Whether the jobs of discovery may take a step.
    var hasWork: Bool {
        graph.jobs.discoveryCount > 0 && !ledger.isPaused && nextWakeUp == nil && ledger.flow.inFlight < Self.window
    }

    func take(_ event: GraphEvent, from source: ShardID) throws {
        switch event {
        case .found(let findings):
            try graph.beginUse()
            try receive(findings, from: source)
        case .budgetAsked(let claim):
            try graph.send(.budgetGranted(claim, allowed: ledger.spend(claim.count, of: claim.service)), to: source)
        case .budgetGranted(let claim, let allowed): try admit(claim, allowed: allowed)
        case .settled(let settlements): try record(settlements)
        case .listsInUse, .names: break
        }
    }

    /// Asks for the budget of all candidates again, after events were lost. Other shards still wait to hear of them.
    func claimAgain() throws {
        for claim in try candidates.claimsOfCandidates() { try graph.send(.budgetAsked(claim), to: .budgets) }
    }

    // MARK: In the list's shard

    /// Groups the next names of a job's list by the shards that they belong to. Returns the next cursor, or `nil` at
    /// the end.
    func collect(
        _ job: GraphJob, into findings: inout [ShardID: [GraphEvent.Finding]], _ rows: inout Int
    ) throws -> Int64? {
        guard var list = try graph.lists.list(job.list), let owner = try graph.lists.owner(job.list.owner),
            let history = try ListHistory(owner, in: lists)
        else { return nil }
        if context.version.includes(.roots), try !history.counts(list.id.number) {
            list.state = .interrupted
            try graph.lists.save(list)
            return nil
        }
        let service: Service = history.service
        let witnesses: Int = try owner.lists > 1 ? history.witnesses() : 1
        let names = ListedUsers(list: list, history: history, witnesses: witnesses, graph: graph) { key in
            try graph.relations.named.takeAccount(key, in: job.list, witnesses: witnesses)
        }
        var users: [ShardID: [UserReference]] = [:]
        let cursor = try graph.visitChunks(of: job, &rows) { chunk in
            for entry in chunk.entries {
                try names.visit(entry) { users[context.shard(of: $0.screenName), default: []].append($0) }
            }
        }
        let origin = GraphEvent.Origin(list: list.id, isRepeated: job.kind == .followListAgain)
        for (shard, users) in users {
            findings[shard, default: []].append(
                GraphEvent.Finding(origin: origin, service: service.name, depth: owner.depth + 1, users: users))
            ledger.flow.inFlight += users.count
        }
        return cursor
    }

    func send(_ findings: [ShardID: [GraphEvent.Finding]]) throws {
        for (shard, found) in findings.sorted(by: { $0.key < $1.key }) { try graph.send(.found(found), to: shard) }
    }

    private func record(_ settlements: [GraphEvent.Settlement]) throws {
        for settlement in settlements {
            let (list, count) = (settlement.origin.list, settlement.count)
            ledger.flow.inFlight = max(0, ledger.flow.inFlight - count)
            guard let service = graph.service(of: list.owner)?.name else { continue }
            if let reason = settlement.stop {
                if !settlement.origin.isRepeated || reason == .dailyBudget {
                    try discovery.leaveOut(count, of: list, reason, service)
                }
            } else {
                try ledger.add(count, to: .discovered, of: service)
            }
        }
    }

    // MARK: In the name's shard

    private func receive(_ findings: [GraphEvent.Finding], from source: ShardID) throws {
        var settlements: [GraphEvent.Settlement] = []
        for service in Set(findings.map(\.service)).sorted() {
            let targets = context.discoveryTargets(of: service)
            var claim = GraphEvent.BudgetClaim(service: service, first: try candidates.nextCandidateID(), count: 0)
            for finding in findings where finding.service == service {
                for listed in finding.users {
                    let user: UserReference = try keys.find(listed: listed).user
                    let stop = try reach(user, at: finding.depth, for: targets)
                    if stop == nil, try candidates.addCandidate(user, of: finding, from: source) {
                        claim.count += 1
                    } else {
                        settlements.add(stop ?? .alreadyMarked, of: finding.origin)
                    }
                }
            }
            if claim.count > 0 { candidates.gather(claim) }
            if !context.version.includes(.sharedDeliveries) { try sendClaims() }
        }
        if !settlements.isEmpty { try graph.send(.settled(settlements), to: source) }
    }

    func sendClaims() throws {
        for claim in candidates.takeClaims() { try graph.send(.budgetAsked(claim), to: .budgets) }
    }

    private func admit(_ claim: GraphEvent.BudgetClaim, allowed: Int) throws {
        let targets = context.discoveryTargets(of: claim.service)
        let waiting = try candidates.takeCandidates(claim)
        var settlements: [ShardID: [GraphEvent.Settlement]] = [:]
        var allowed = allowed
        for candidate in waiting {
            // In earlier versions, the candidates of one claim came in one event.
            let source = context.version.includes(.sharedDeliveries) ? candidate.source : waiting[0].source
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
        for service in marked { try lowerDepth(of: user.uid, in: service, to: depth) }
        return marked.count == targets.count ? .alreadyMarked : nil
    }

    /// Keeps the depth at the length of the shortest path, so that the order of reports does not change what is found.
    func lowerDepth(of uid: Int64, in service: ServiceName, to depth: Int) throws {
        guard graph.isInUse, var owner = try graph.lists.owner(graph.ownerID(uid, service)), depth < owner.depth else {
            return
        }
        owner.depth = depth
        try graph.lists.save(owner)
        try discovery.followAgain(owner)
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
            try OldLogUnwantedTasks(stores: stores).noteOrder(for: user, in: service)
            guard try marker.mark(user, marking, queues.queue(marking), origin: .need) else { continue }
            try graph.lists.add(graph.ownerID(user.uid, service), depth: depth)
        }
    }
}
