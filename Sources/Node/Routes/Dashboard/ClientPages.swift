import Checks
import Coordinator

/// The list of clients with what sampling has found, and the page of one client.
struct ClientPages {
    let visit: DashboardVisit

    func all() async throws -> DashboardPage {
        async let groups = visit.ifAvailable {
            Self.groups(try await visit.endpoints.agreementGroups(for: visit.call))
        }
        async let sampling = visit.ifAvailable {
            Self.sampling(try await visit.endpoints.statistics(visit.call).statistics.totals.trust)
        }
        let clients = try await visit.paged("All clients", .clients, cursor: "clients", table: Self.clients)
        return try await DashboardPage(
            title: "Clients", sections: [.section("Suspicious groups", groups), sampling, clients])
    }

    func client(_ id: ClientID) async throws -> DashboardPage {
        let client = try await visit.call.run(ClientCall(client: id))
        async let reverts = visit.paged("Reverts", .reverts(of: id), cursor: "reverts", table: Self.reverts)
        async let results = visit.paged(
            "Results", .observations(ClientWork(client: id)), cursor: "results", table: Self.results)
        async let activity = visit.paged("Activity", .activity(of: id), cursor: "activity", table: HTML.events)
        let trusted = client.reliability?.trustedFor.map { HTML.pill("trusted: \($0.text)", "good") } ?? []
        return try await DashboardPage(
            title: client.screenName, labels: [Self.state(client.state)] + trusted,
            sections: Self.evidence(client) + [reverts, results, activity])
    }

    private static func evidence(_ client: ClientRecord) -> [HTML] {
        let reliability = client.reliability ?? Reliability()
        let invite = reliability.invite.map { " with invite \($0)" } ?? ""
        return [
            """
            <p class="none">Client \(client.id.description) registered on \(HTML.time(client.firstRegisteredAt))\(invite). \
            Last seen on \(HTML.time(client.lastAccessAt)).</p>
            """,
            client.reason.map { "<p>Reason: \($0)</p>" } ?? "",
            .tiles([
                ("reliability", score(reliability.agreement)),
                ("compared", HTML.number(reliability.agreement.compared)),
                ("agreed", HTML.number(reliability.agreement.agreed)),
                ("known answers right", ratio(reliability.known)),
                ("open disputes", HTML.number(reliability.disputes)), ("results", HTML.number(resultCount(client))),
            ]),
            .section(
                "Compared with",
                agreements(reliability.partners.sorted { $0.agreement.compared > $1.agreement.compared })),
        ]
    }

    private static func groups(_ groups: [AgreementGroup]) -> HTML {
        let heads = ["clients", "quarantined", "agreed with each other", "with others", "shared invites"]
        let table = HTML.table(heads, groups) { group in
            let invites: [HTML] = group.invites.map { "\($0.invite.description) (\($0.clients) clients)" }
            let hidden = group.clients.count - DashboardVisit.rows
            var members = group.clients.prefix(DashboardVisit.rows).map(HTML.link)
            if hidden > 0 { members.append("and \(hidden) more") }
            return [
                .wrapping(members), "\(group.quarantined) of \(group.clients.count)", "\(ratio(group.inside))",
                "\(ratio(group.outside))", invites.isEmpty ? "–" : .wrapping(invites),
            ]
        }
        let note = HTML.note(
            "These clients agree mostly with each other. They may be one person, or share a faulty checker.")
        return groups.isEmpty ? table : "\(table)\(note)"
    }

    private static func sampling(_ totals: TrustTotals) -> HTML {
        guard !totals.services.isEmpty else {
            return .section("Sampling", .note("No service uses sampled trust or known answers."))
        }
        let heads = ["service", "trusted clients", "known answers", "waiting for a second client", "for a third"]
        let services = HTML.table(heads, totals.services) {
            [
                "\($0.service.text)", "\($0.trustedClients)", "\($0.knownUsers)", "\($0.awaitingSecond)",
                "\($0.awaitingThird)",
            ]
        }
        return
            "\(HTML.section("Sampling", services))\(HTML.section("Least reliable", agreements(totals.leastReliable)))"
    }

    private static func clients(_ clients: [ClientRecord]) -> HTML {
        .table(["client", "name", "state", "reliability", "agreed", "results", "last seen"], clients) { client in
            let agreement = client.reliability?.agreement ?? Agreement()
            return [
                .link(client.id), "\(client.screenName)", state(client.state), "<b>\(score(agreement))</b>",
                "\(ratio(agreement))", "\(resultCount(client))", .time(client.lastAccessAt),
            ]
        }
    }

    private static func agreements(_ entries: [ClientAgreement]) -> HTML {
        .table(["client", "agreement", "agreed"], entries) {
            [.link($0.client), "<b>\(score($0.agreement))</b>", "\(ratio($0.agreement))"]
        }
    }

    private static func results(_ items: [ObservationItem]) -> HTML {
        .observations(items, "user") { .link($0.result.screenName) }
    }

    private static func reverts(_ reverts: [RevertRecord]) -> HTML {
        .table(["revert", "started", "shards done", "results", "users", "undone"], reverts) {
            [
                "\($0.order.id.description)", .time($0.order.startedAt), "\($0.shardsDone) of \($0.shards)",
                "\($0.counts.observations)", "\($0.counts.users)", $0.order.undoneAt.map(HTML.time) ?? "–",
            ]
        }
    }

    private static func state(_ state: ClientState) -> HTML {
        switch state {
        case .active: .pill(state.rawValue, "good")
        case .unregistered: .pill(state.rawValue, "")
        case .throttled: .pill(state.rawValue, "busy")
        case .quarantined: .pill(state.rawValue, "bad")
        }
    }

    private static func resultCount(_ client: ClientRecord) -> Int {
        client.statistics.usersByVerdict.reduce(0) { $0 + $1.count }
    }

    /// A client that was never compared has no score.
    private static func score(_ agreement: Agreement) -> String {
        agreement.compared == 0 ? "–" : HTML.percent(agreement.agreed, of: agreement.compared)
    }

    private static func ratio(_ agreement: Agreement) -> String {
        agreement.compared == 0 ? "–" : "\(HTML.number(agreement.agreed)) of \(HTML.number(agreement.compared))"
    }
}
