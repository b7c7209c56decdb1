import Coordinator
import ShardMessages
import Values

/// Compares what a cluster at rest says about accounts with the ``SimulatedPlatform``.
struct AccountAudit {
    private let workload: SimulatedAccounts
    private unowned let cluster: SimulatedCluster

    init(of workload: SimulatedAccounts, in cluster: SimulatedCluster) {
        self.workload = workload
        self.cluster = cluster
    }

    private var living: [Int] { (0..<SimulatedPlatform.size).filter { !workload.deleted.contains($0) } }

    private func report(_ rule: String, _ text: String) { cluster.findings.report("accounts, \(rule): \(text)") }

    /// Asks until a node answers.
    private func ask<Answer>(_ call: some CoordinatorCall<Answer>) throws -> Answer {
        for _ in 0..<50 {
            if case .success(let answer) = try cluster.answer(to: call.by(workload.caller)) { return answer }
            try cluster.run(for: .milliseconds(200))
        }
        throw Refusal.internalError("no node answers \(call)")
    }

    private func all<Item>(_ page: (PageRequest) throws -> Listing<Item>) throws -> [Item] {
        var (items, cursor): ([Item], [UInt8]?) = ([], nil)
        repeat {
            let next = try page(PageRequest(cursor: cursor, limit: 7))
            (items, cursor) = (items + next.items, next.next)
        } while cursor != nil
        return items
    }

    private func users() throws -> [AccountAnswer] {
        try all { try ask(ListingCall(.askedAccounts(SimulatedAccounts.service, asOf: nil), $0)) }
    }

    /// No user has an id or a name that only the liar gave.
    func checkReverted() throws {
        for user in try users() {
            let hasFalseID = !user.user.screenName.isID && user.user.accountID?.text.contains("invented") == true
            if hasFalseID || user.currentName?.folded.hasPrefix("junk") == true {
                report("revert", "\(user) rests on the liar")
            }
        }
    }

    func checkAll() throws {
        try checkDeleted()
        try checkHistory()
        try checkGraph()
        try checkNames()
    }

    private func checkDeleted() throws {
        for user in try users()
        where SimulatedPlatform.number(user.user.accountID).map(workload.deleted.contains) == true {
            report("deletion", "\(user.user) is a deleted account")
        }
        for number in workload.deleted.sorted() {
            var location = AccountLocation(workload.platform.accounts[number].name)
            location.account = SimulatedPlatform.id(number)
            let left = try all {
                try ask(RelationsCall(of: .account(location, .in), filter: RelationFilter(), page: $0))
            }
            if !left.isEmpty { report("deletion", "the deleted account \(number) is in \(left)") }
        }
    }

    /// Whoever never unfollowed anybody has no closed relation, unless a lie has closed it.
    private func checkHistory() throws {
        for user in try users()
        where SimulatedPlatform.number(user.user.accountID).map(SimulatedPlatform.isSteady) == true {
            let key = user.user.screenName
            let record = try ask(QueryCall.user(key))
            guard record.verdicts.allSatisfy({ !$0.clients.contains(SimulatedAccounts.liar) }) else { continue }
            let relations = try all { try ask(RelationsCall(of: .user(key, .out), filter: RelationFilter(), page: $0)) }
            for closed in relations where closed.validTo != nil { report("unfollow", "\(closed) is closed") }
        }
    }

    /// The graph equals the true one, in its ids and its names.
    private func checkGraph() throws {
        var lists: [Int: Set<Int>] = [:]
        let filter = FollowFilter(service: SimulatedAccounts.service)
        for piece in try all({ try ask(ListingCall(.follows(filter), $0)) }) {
            guard let owner = SimulatedPlatform.number(piece.owner.account) else {
                report("graph", "\(piece.owner) has a list")
                continue
            }
            for entry in piece.entries + piece.carried {
                let other = SimulatedPlatform.number(entry.account) ?? -1
                lists[owner, default: []].insert(other)
                let truth = workload.platform.accounts.dropFirst(max(0, other)).first
                if truth?.isBroken == false, entry.name != truth?.name {
                    report("graph", "\(entry) has the wrong name")
                }
            }
        }
        for number in 0..<SimulatedPlatform.size {
            let truth =
                living.contains(number) ? workload.platform.accounts[number].follows.subtracting(workload.deleted) : []
            if lists[number] ?? [] != truth {
                report("graph", "\(number) follows \(truth.sorted()), not \((lists[number] ?? []).sorted())")
            }
        }
    }

    /// Every account answers to its id and to the name that it has now.
    private func checkNames() throws {
        for number in living {
            let (id, truth) = (SimulatedPlatform.id(number), workload.platform.accounts[number])
            for name in [ScreenName(id: id)] + (truth.isBroken ? [] : [truth.name]) {
                let found = try ask(AccountCall(name: name))
                if found.account != id { report("names", "\(name) means \(found), not account \(number)") }
            }
        }
    }
}
