import Coordinator
import ShardMessages
import Values

/// Says why the tasks of a service do not move, and what to do about it.
package struct WaitingReasons: Sendable {
    package let registry: Registry
    package let totals: ShardStatistics
    /// They are counted only while a service is idle.
    private var networksAtLimit: Int = 0
    /// The clients whose cool-down comes from a revert of their results.
    private var reverted: Set<ClientID> = []
    let proxyWarning: String?
    let blueskyWarning: String?

    package init(registry: Registry, totals: ShardStatistics, asking access: DatasetAccess) async {
        self.registry = registry
        self.totals = totals
        proxyWarning = access.environment.proxyWarning
        blueskyWarning = access.environment.blueskyWarning
        guard totals.leasesGranted > 0, totals.services.contains(where: \.counts.isIdle) else { return }

        // This only explains a wait, so a shard that cannot be read does not fail the request.
        let count = QueryCall<Int>.networksAtLimit(of: registry.settings.unreportedUsersPerSource)
        let node: any CallPerforming = access.environment.performer
        networksAtLimit = (try? await node.run(count, for: .node, stale: StaleRead())) ?? 0
        for coolDown in totals.services.flatMap({ totals.restrictions(on: [$0.service]) }) {
            if await followsRevert(coolDown, asking: node) { reverted.insert(coolDown.client) }
        }
    }

    /// Whether the client's results were reverted at most one cool-down before this one began.
    private func followsRevert(_ restriction: Restriction, asking node: any CallPerforming) async -> Bool {
        guard let seconds = restriction.service.flatMap({ registry.service($0) })?.settings.coolDownSeconds else {
            return false
        }
        let listing = ListingCall(.reverts(of: restriction.client), PageRequest(limit: CommonLimits.pageItems))
        let reverts: [RevertRecord] = (try? await node.run(listing, for: .node, stale: StaleRead()))?.items ?? []
        let earliest: Timestamp = restriction.until.adding(seconds: -2 * seconds)
        return reverts.contains { $0.order.undoneAt == nil && $0.order.startedAt >= earliest }
    }

    /// Explains a cool-down that comes from a revert; `nil` for any other restriction.
    func revertNotice(for restriction: Restriction) -> String? {
        guard restriction.service != nil, reverted.contains(restriction.client) else { return nil }
        return "The results of the client \(restriction.client) were reverted, so it cannot get these accounts again "
            + "before \(restriction.until.text). Other clients can take them now."
    }

    /// Says that a network has used up its budget, if one has.
    var networkLimit: String? {
        guard networksAtLimit > 0 else { return nil }
        let budget = registry.settings.unreportedUsersPerSource
        let networks = networksAtLimit == 1 ? "one network" : "\(networksAtLimit) networks"
        return
            "The volunteers of \(networks) get no work for up to an hour, because they took \(budget) accounts and did "
            + "not report them. If they are yours, mend their checker, and run "
            + "\"dmcheck settings set unreportedUsersPerSource=\(2 * budget)\"."
    }

    /// The cool-down, the throttle and the budget that keep volunteers from these services.
    func limits(on names: [ServiceName]) -> [String] {
        let restrictions = totals.restrictions(on: names).map(sentence)
        guard let networkLimit, names.contains(where: { counts(of: $0).isIdle }) else { return restrictions }
        return [networkLimit] + restrictions
    }

    package func counts(of name: ServiceName) -> ShardCounts {
        totals.services.first { $0.service == name }?.counts ?? ShardCounts()
    }

    /// The sentences for all services. A throttle concerns every service, and is named once.
    package var all: [String] {
        var seen: Set<String> = []
        let sentences: [String] = totals.services.flatMap { self.sentences(for: $0.service) }.filter {
            seen.insert($0).inserted
        }
        return sentences.isEmpty ? [] : sentences + [quarantineNotice].compactMap(\.self)
    }

    package func sentences(for name: ServiceName) -> [String] {
        let counts: ShardCounts = counts(of: name)
        let waiting: Int = counts.pending + counts.bucketed
        guard let service = registry.service(name), waiting > 0 else { return [] }
        if let fault = Self.fault(of: service) { return ["\(Self.accounts(waiting)): \(fault)."] }
        let trust: ServiceTrust = totals.trust.services.first { $0.service == name } ?? ServiceTrust(service: name)
        let others: Int = waiting - trust.awaitingSecond - trust.awaitingThird
        // A lone volunteer may work for hours, and the operator must learn early that nobody confirms it.
        let hasLoneVolunteer: Bool = totals.unconfirmed.count { $0.service == name } == 1
        guard counts.leased == 0 || others <= 0 || hasLoneVolunteer else { return [] }
        var sentences: [String] = limits(on: [name])
        if others > 0, counts.leased == 0, !totals.isAllInCoolDown([name]) {
            sentences.append(
                "\(Self.accounts(others)) for a volunteer (service \(name)), and none is checking them now. "
                    + remedy(for: service, accounts: others))
        }
        if trust.awaitingSecond > 0 {
            sentences.append(
                "\(Self.accounts(trust.awaitingSecond)) for a second volunteer to confirm a result (service \(name)).")
        }
        if trust.awaitingThird > 0 {
            sentences.append(
                "\(Self.accounts(trust.awaitingThird)) for a third volunteer, because \(dispute(in: [name])) (service \(name))."
            )
        }
        if others < waiting, let remedy = howToConfirm(in: service, accounts: waiting - others) {
            sentences.append(remedy)
        }
        return sentences
    }

    /// Says which client cannot get the work, until when, and how the operator can end that earlier.
    private func sentence(for restriction: Restriction) -> String {
        let client: ClientID = restriction.client
        guard let service = restriction.service else {
            return "The volunteer \(client) is throttled, and gets no work until \(restriction.until.text). "
                + "To end that now, run \"dmcheck client reinstate \(client)\". "
                + "The limits are malfunction.deadShare and malfunction.windowFactor."
        }
        let waiting: String = "Some accounts wait for another volunteer (service \(service))."
        if let notice = revertNotice(for: restriction) { return "\(waiting) \(notice)" }
        return "\(waiting) The client \(client) did not report "
            + "them, so it cannot get them again before \(restriction.until.text). Other clients can take them now. "
            + "If it is your own client and you believe all its results, \"dmcheck client vouch \(client)\" ends its "
            + "cool-down (coolDownSeconds)."
    }

    /// Why the service grants no leases, and what to do.
    package static func fault(of service: Service) -> String? {
        switch service.state {
        case .active: nil
        case .paused: "the service \(service.name) is paused. Run \"dmcheck service resume \(service.name)\""
        case .revoked: "the service \(service.name) is revoked for good. Use \"dmcheck check\" for this question"
        }
    }

    package static func accounts(_ count: Int, on platform: Platform? = nil) -> String {
        let place: String = platform.map { " on \($0.definition.title)" } ?? ""
        return count == 1 ? "1 account\(place) waits" : "\(count) accounts\(place) wait"
    }

    /// Advice on how to get a volunteer for these accounts.
    package func remedy(for service: Service, accounts: Int) -> String {
        let start: String = Self.howToStartVolunteer(for: service, accounts: accounts)
        guard networksAtLimit == 0 else { return "Other networks still get work. \(start)" }
        let agreeing: Int = service.settings.redundancy
        return start + (agreeing > 1 ? " Each needs \(agreeing) volunteers that agree." : "")
    }

    private static func howToStartVolunteer(for service: Service, accounts: Int) -> String {
        let work: String = workCommand(for: service, accounts: accounts)
        guard !service.settings.ownChecker else { return "Run \(work)." }
        let start: String = "Run \(work), or hand out the link of \"dmcheck invite create\"."
        guard !service.name.isBuiltIn else { return start }

        let question = service.schema == .users ? "follows" : "direct messages"
        return "If the service has a question of its own, run \"dmcheck service set \(service.name) ownChecker=true\" "
            + "and \(ownCheckerCommand(for: service)). If it asks about \(question): \(start)"
    }

    private static func ownCheckerCommand(for service: Service) -> String {
        "\"dmcheck work --service \(service.name) --checker exec:COMMAND\""
    }

    /// The command that checks these accounts, in quotes. If it costs money, it has a `--limit`.
    static func workCommand(for service: Service, accounts: Int) -> String {
        guard !service.settings.ownChecker else {
            return "\(ownCheckerCommand(for: service)) with the service's own checker"
        }
        let platform: Platform = service.platform
        guard platform.definition.terms.needsToken else { return "\"dmcheck work --checker \(platform)\"" }

        let cents: Int = accounts * platform.definition.terms.centsPerUser
        let lists: String = service.schema == .users ? ", and the accounts in lists count too" : ""
        return "\"dmcheck work --checker \(platform) --checker-token-file \(platform).token --limit \(accounts)\" "
            + "(\"dmcheck login \(platform) --client-id ID\" writes the file; it costs at most "
            + "\(cents / 100).\(cents % 100 / 10)\(cents % 10) USD\(lists))"
    }

    /// Says that volunteers are quarantined, if some are.
    var quarantineNotice: String? {
        guard let count = totals.clients.first(where: { $0.state == .quarantined })?.count, count > 0 else {
            return nil
        }
        return
            "\(count == 1 ? "1 volunteer was" : "\(count) volunteers were") quarantined, and \(count == 1 ? "gets" : "get") no "
            + "work: see \"dmcheck client list --state quarantined\"."
    }
}

extension ShardStatistics {
    /// The cool-down and the throttle that best explain why nobody works for these services.
    package func restrictions(on names: [ServiceName]) -> [Restriction] {
        let idle: [ServiceName] = services.filter { names.contains($0.service) && $0.counts.isIdle }.map(\.service)
        guard !idle.isEmpty else { return [] }
        let coolDown: Restriction? = idle.compactMap(largestCoolDown).min { $0.until < $1.until }
        // While other volunteers are working, one client's throttle is not the reason that tasks wait.
        let throttle: Restriction? = restrictions.filter { $0.service == nil && leasesLive == 0 }.min {
            $0.until < $1.until
        }
        return [coolDown, throttle].compactMap(\.self)
    }

    /// Whether each of these services has only tasks that one volunteer has given back.
    func isAllInCoolDown(_ names: [ServiceName]) -> Bool {
        let open: [ServiceCounts] = services.filter { names.contains($0.service) && $0.counts.unleased > 0 }
        return !open.isEmpty
            && open.allSatisfy { $0.counts.isIdle && largestCoolDown(in: $0.service)?.users ?? 0 >= $0.counts.unleased }
    }

    /// Adds up each client's cool-downs over all shards, and returns the one with the most users.
    private func largestCoolDown(in service: ServiceName) -> Restriction? {
        let parts: [(ClientID, Restriction)] = restrictions.filter { $0.service == service }.map { ($0.client, $0) }
        let sums: [ClientID: Restriction] = Dictionary(parts) { first, second in
            var sum: Restriction = first.until < second.until ? first : second
            sum.users = first.users + second.users
            return sum
        }
        return sums.values.max { ($0.users, $0.until, $0.client) < ($1.users, $1.until, $1.client) }
    }
}

extension ShardCounts {
    fileprivate var unleased: Int { pending + bucketed }
    /// Whether tasks wait and none is leased.
    fileprivate var isIdle: Bool { unleased > 0 && leased == 0 }
}
