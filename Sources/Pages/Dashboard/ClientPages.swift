import API
import Foundation
import Values

/// The list of clients with what sampling has found, and the page of one client.
struct ClientPages {
    let visit: Visit

    func all() async throws -> DashboardPage {
        async let groups = visit.ifAvailable {
            Self.groups(try await visit.items(of: .clientGroups))
        }
        async let sampling = visit.ifAvailable {
            Self.sampling(try await visit.ask(.trust))
        }
        let clients = try await visit.paged("All clients", .clients, cursor: "clients", table: Self.clients)
        return try await DashboardPage(
            title: "Clients", sections: [.section("Suspicious groups", groups), sampling, clients])
    }

    func client(_ clientID: ClientID) async throws -> DashboardPage {
        let id: String = clientID.description
        let client = try await visit.ask(.client(id))
        async let reverts = visit.paged("Reverts", .reverts(of: id), cursor: "reverts", table: Self.reverts)
        async let results = visit.paged(
            "Results", .observations(of: id), cursor: "results", table: Self.results)
        async let activity = visit.paged("Activity", .clientActivity(id), cursor: "activity", table: HTML.events)
        let trusted = client.reliability?.trustedFor.map { HTML.pill("trusted: \($0)", "good") } ?? []
        return try await DashboardPage(
            title: client.screenName,
            labels: [Self.state(client.state)] + (client.vouched == true ? [.pill("vouched for", "good")] : trusted),
            sections: Self.evidence(client) + [reverts, results, activity])
    }

    private static func evidence(_ client: Client) -> [HTML] {
        let reliability = client.reliability ?? Reliability()
        let invite = client.invite.map { " with invite \($0)" } ?? ""
        return [
            """
            <p class="none">Client \(client.id) registered on \(HTML.time(client.firstRegisteredAt))\(invite). \
            Last seen on \(HTML.time(client.lastAccessAt)).</p>
            """,
            client.reason.map { "<p>Reason: \($0)</p>" } ?? "",
            .tiles([
                ("reliability", score(Agreement(compared: reliability.compared, agreed: reliability.agreed))),
                ("compared", HTML.number(reliability.compared)),
                ("agreed", HTML.number(reliability.agreed)),
                (
                    "known answers right",
                    ratio(Agreement(compared: reliability.knownCompared, agreed: reliability.knownAgreed))
                ),
                ("open disputes", HTML.number(reliability.disputed)), ("results", HTML.number(resultCount(client))),
            ]),
            .section(
                "Compared with",
                agreements(
                    reliability.partners.map { ($0.client, Agreement(compared: $0.compared, agreed: $0.agreed)) })),
        ]
    }

    private static func groups(_ groups: [ClientGroup]) -> HTML {
        let heads = ["clients", "quarantined", "agreed with each other", "with others", "shared invites"]
        let table = HTML.table(heads, groups) { group in
            let invites: [HTML] = group.invites.map { "\($0.invite) (\($0.clients) clients)" }
            let hidden = group.clients.count - Visit.rows
            var members = group.clients.prefix(Visit.rows).map(HTML.client)
            if hidden > 0 { members.append("and \(hidden) more") }
            return [
                .wrapping(members), "\(group.quarantined) of \(group.clients.count)",
                "\(ratio(Agreement(group.inside)))",
                "\(ratio(Agreement(group.outside)))", invites.isEmpty ? "–" : .wrapping(invites),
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
            "\(HTML.section("Sampling", services))\(HTML.section("Least reliable", agreements(totals.leastReliable.map { ($0.client.description, $0.agreement) })))"
    }

    private static func clients(_ clients: [Client]) -> HTML {
        .table(["client", "name", "state", "reliability", "agreed", "results", "last seen"], clients) { client in
            let agreement =
                client.reliability.map { Agreement(compared: $0.compared, agreed: $0.agreed) } ?? Agreement()
            return [
                .client(client.id), "\(client.screenName)", state(client.state), "<b>\(score(agreement))</b>",
                "\(ratio(agreement))", "\(resultCount(client))", .time(client.lastAccessAt),
            ]
        }
    }

    private static func agreements(_ entries: [(client: String, agreement: Agreement)]) -> HTML {
        .table(["client", "agreement", "agreed"], entries) {
            [.client($0.client), "<b>\(score($0.agreement))</b>", "\(ratio($0.agreement))"]
        }
    }

    private static func results(_ items: [Detailed<ClientObservation>]) -> HTML {
        .observations(items, "user") { .user($0.screenName) }
    }

    private static func reverts(_ reverts: [Revert]) -> HTML {
        .table(["revert", "started", "shards done", "results", "users", "undone"], reverts) {
            [
                "\($0.id)", .time($0.startedAt), "\($0.shardsDone) of \($0.shards)",
                "\($0.observations)", "\($0.users)", $0.undoneAt.map(HTML.time) ?? "–",
            ]
        }
    }

    private static func state(_ state: String) -> HTML {
        .pill(state, ["active": "good", "throttled": "busy", "quarantined": "bad"][state] ?? "")
    }

    private static func resultCount(_ client: Client) -> Int {
        client.statistics.usersByVerdict.values.reduce(0, +)
    }

    /// A client that was never compared has no score.
    private static func score(_ agreement: Agreement) -> String {
        agreement.compared == 0 ? "–" : HTML.percent(agreement.agreed, of: agreement.compared)
    }

    private static func ratio(_ agreement: Agreement) -> String {
        agreement.compared == 0 ? "–" : "\(HTML.number(agreement.agreed)) of \(HTML.number(agreement.compared))"
    }
}

extension Agreement {
    fileprivate init(_ shown: ClientGroup.Agreement) { self.init(compared: shown.compared, agreed: shown.agreed) }
}
