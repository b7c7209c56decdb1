import API
import Foundation
import Values

/// The list of clients with what sampling has found, and the page of one client.
struct ClientPages {
    let visit: Visit

    func all() async throws -> DashboardPage {
        async let groups = visit.ifAvailable {
            try await self.groups(visit.items(of: .clientGroups))
        }
        async let sampling = visit.ifAvailable {
            try await self.sampling(visit.ask(.trust))
        }
        async let invites = InviteSections(visit: visit).all()
        let clients = try await visit.paged("All volunteers", .clients, cursor: "clients", table: clients)
        return try await DashboardPage(
            title: "Volunteers", sections: [clients] + invites + [.section("Suspicious groups", groups), sampling])
    }

    func client(_ clientID: ClientID) async throws -> DashboardPage {
        let id: String = clientID.description
        let client = try await visit.ask(.client(id))
        async let reverts = visit.paged("Reverts", .reverts(of: id), cursor: "reverts", table: self.reverts)
        async let results = visit.paged(
            "Results", .observations(of: id), cursor: "results", table: Self.results)
        async let activity = visit.paged("Activity", .clientActivity(id), cursor: "activity") {
            await HTML.events($0, visit)
        }
        let trusted =
            client.reliability?.trustedFor.map { HTML.pill("trusted: \(PlainWords.service($0))", "good") } ?? []
        return try await DashboardPage(
            title: client.name,
            labels: [Self.state(client.state)] + (client.vouched == true ? [.pill("vouched for", "good")] : trusted),
            sections: [buttons(for: client)] + evidence(client) + [reverts, results, activity])
    }

    private func buttons(for client: Client) -> HTML {
        guard visit.source.isSignedIn else { return "" }
        let (path, name): (String, String) = ("/v1/clients/\(client.id)", client.name)
        let all: [HTML] = [
            client.vouched == true
                ? .button("Stop vouching", call: "DELETE \(path)/vouch", about: name)
                : .button("Vouch", call: "POST \(path)/vouch", about: name),
            ["quarantined", "throttled"].contains(client.state)
                ? .button("Reinstate", call: "POST \(path)/reinstate", about: name)
                : .button("Quarantine", call: "POST \(path)/quarantine", action: "quarantine", about: name),
            .button("Revert", call: "POST \(path)/revert", action: "revert", about: name),
        ]
        return "<div class=\"buttons\">\(all)</div>"
    }

    private func evidence(_ client: Client) async -> [HTML] {
        let reliability = client.reliability ?? Reliability()
        let invite = client.invite.map { " with invite \($0)" } ?? ""
        return [
            """
            <p class="none">Volunteer number \(client.id) joined on \(HTML.time(client.firstRegisteredAt))\(invite). \
            Last seen on \(HTML.time(client.lastAccessAt)).</p>
            """,
            client.reason.map { "<p>Reason: \($0)</p>" } ?? "",
            .tiles([
                ("reliability", Self.score(Agreement(compared: reliability.compared, agreed: reliability.agreed))),
                ("compared", HTML.number(reliability.compared)),
                ("agreed", HTML.number(reliability.agreed)),
                (
                    "known answers right",
                    Self.ratio(Agreement(compared: reliability.knownCompared, agreed: reliability.knownAgreed))
                ),
                ("open disputes", HTML.number(reliability.disputed)),
                ("results", HTML.number(Self.resultCount(client))),
                ("buckets assigned", HTML.number(client.statistics.bucketsAssigned)),
                ("buckets done", HTML.number(client.statistics.bucketsDone)),
                ("buckets dead", HTML.number(client.statistics.bucketsDead)),
            ]),
            .section(
                "Compared with",
                await agreements(
                    reliability.partners.map { ($0.client, Agreement(compared: $0.compared, agreed: $0.agreed)) })),
        ]
    }

    private func groups(_ groups: [ClientGroup]) async -> HTML {
        let names = await VolunteerNames(groups.prefix(Visit.rows).flatMap { $0.clients.prefix(Visit.rows) }, visit)
        let heads = ["volunteers", "quarantined", "agreed with each other", "with others", "shared invites"]
        let table = HTML.table(heads, groups) { group in
            let invites: [HTML] = group.invites.map { "\($0.invite) (\($0.clients) volunteers)" }
            let hidden = group.clients.count - Visit.rows
            var members = group.clients.prefix(Visit.rows).map(names.link)
            if hidden > 0 { members.append("and \(hidden) more") }
            return [
                .wrapping(members + (group.majority ? [.pill("the larger camp", "")] : [])),
                "\(group.quarantined) of \(group.clients.count)",
                "\(Self.ratio(Agreement(group.inside)))",
                "\(Self.ratio(Agreement(group.outside)))", invites.isEmpty ? "–" : .wrapping(invites),
            ]
        }
        let note = HTML.note(
            "These volunteers agree mostly with each other. They may be one person, or share a faulty checker.")
        return groups.isEmpty ? table : "\(table)\(note)"
    }

    private func sampling(_ totals: TrustTotals) async -> HTML {
        guard !totals.services.isEmpty else {
            return .section("Sampling", .note("No samples are checked."))
        }
        let heads = [
            "question", "trusted volunteers", "known answers", "waiting for a second volunteer", "for a third",
        ]
        let services = HTML.table(heads, totals.services) {
            [
                "\(PlainWords.service($0.service.text))", "\($0.trustedClients)", "\($0.knownUsers)",
                "\($0.awaitingSecond)",
                "\($0.awaitingThird)",
            ]
        }
        let least: HTML = await agreements(totals.leastReliable.map { ($0.client.description, $0.agreement) })
        return "\(HTML.section("Sampling", services))\(HTML.section("Least reliable", least))"
    }

    private static func buckets(of client: Client) -> HTML {
        """
        \(client.statistics.bucketsAssigned) assigned<br>\
        <small>\(client.statistics.bucketsDone) done, \(client.statistics.bucketsDead) dead</small>
        """
    }

    private func clients(_ clients: [Client]) -> HTML {
        let heads: [String] =
            ["volunteer", "state", "reliability", "results", "buckets", "last seen"]
            + (visit.source.isSignedIn ? ["actions"] : [])
        return .table(heads, clients, id: { "client-\($0.id)" }) { client in
            let agreement: Agreement =
                client.reliability.map { Agreement(compared: $0.compared, agreed: $0.agreed) } ?? Agreement()
            // Anybody can choose any name, so the number tells namesakes apart.
            let cells: [HTML] = [
                "<a href=\"/dashboard/clients/\(client.id)\">\(client.name)</a><br><small>\(client.id)</small>",
                "\(Self.state(client.state)) \(client.vouched == true ? HTML.pill("vouched for", "good") : "")",
                "<b>\(Self.score(agreement))</b>\(agreement.compared == 0 ? "" : " (\(Self.ratio(agreement)))")",
                "\(Self.resultCount(client))", Self.buckets(of: client), .time(client.lastAccessAt),
                buttons(for: client),
            ]
            return Array(cells.prefix(heads.count))
        }
    }

    private func agreements(_ entries: [(client: String, agreement: Agreement)]) async -> HTML {
        let names = await VolunteerNames(entries.map(\.client), visit)
        return .table(["volunteer", "agreement", "agreed"], entries) {
            [names.link($0.client), "<b>\(Self.score($0.agreement))</b>", "\(Self.ratio($0.agreement))"]
        }
    }

    private static func results(_ items: [Detailed<ClientObservation>]) -> HTML {
        .observations(items, "account") { .user($0.screenName) }
    }

    private func reverts(_ reverts: [Revert]) -> HTML {
        .table(
            ["revert", "started", "parts done", "results", "accounts", "undone"], reverts, id: { "revert-\($0.id)" }
        ) {
            let undo: HTML = .button("Undo", call: "POST /v1/reverts/\($0.id)/undo", about: "revert \($0.id)")
            return [
                "\($0.id)", .time($0.startedAt), "\($0.shardsDone) of \($0.shards)",
                "\($0.observations)", "\($0.users)",
                $0.undoneAt.map(HTML.time) ?? (visit.source.isSignedIn ? undo : "–"),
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
