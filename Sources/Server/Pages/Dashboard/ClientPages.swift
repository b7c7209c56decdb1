import API
import Foundation
import HTTPServer
import Values

/// The list of clients with what sampling has found, and the page of one client.
struct ClientPages {
    /// The list is sorted, so each visit reads it whole. Anybody can register clients, so this needs a limit.
    private static let mostClientPages: Int = 10
    /// More than a shard keeps of a client's log.
    private static let mostEventPages: Int = 12
    /// A busy client fills a page of its log in the first of these times, and a slow one in the second.
    private static let recentSeconds: [Double] = [600, 86_400]
    private static let faultWords: [(name: String, meaning: String)] = [
        ("malformed", "unreadable reports"), ("unassignedUser", "results for accounts that it was not given"),
        ("notOwnBucket", "calls on another volunteer's bucket"), ("unknownBucket", "calls on an unknown bucket"),
    ]

    let visit: Visit

    func all() async throws -> DashboardPage {
        async let groups = visit.ifAvailable {
            try await self.groups(visit.items(of: .clientGroups))
        }
        async let sampling = visit.ifAvailable {
            try await self.sampling(visit.ask(.trust))
        }
        async let invites = InviteSections(visit: visit).all()
        let clients = try await list(visit.query["state"].flatMap(ClientRoster.State.init))
        return try await DashboardPage(
            title: "Volunteers", sections: [clients] + invites + [.section("Suspicious groups", groups), sampling])
    }

    private func list(_ state: ClientRoster.State?) async throws -> HTML {
        let content: HTML = try await visit.ifAvailable {
            let (roster, isComplete) = try await roster()
            let views: [HTML] = ([nil] + ClientRoster.State.allCases).map { other in
                let count = HTML.number(roster.clients(in: other.map { [$0] } ?? []).count)
                return .view(
                    "\(count) \(other?.rawValue ?? "in all")\(roster.remark(on: other))",
                    query: other.map { "state=\($0.rawValue)" } ?? "",
                    isShown: other == state)
            }
            let table = await visit.linked(
                visit.page(of: roster.clients(in: state.map { [$0] } ?? []), cursor: "clients"), cursor: "clients",
                query: state.map { "state=\($0.rawValue)&" } ?? "", table: clients)
            let note: HTML = isComplete ? "" : .note("There are more volunteers. “dmcheck client list” shows them all.")
            return "<p class=\"links views\">\(views)</p>\(note)\(table)"
        }
        return .section(state.map { "Volunteers: \($0.rawValue)" } ?? "All volunteers", id: "clients", content)
    }

    /// If there are too many clients, the quarantined and the throttled are still among those that are read.
    private func roster() async throws -> (roster: ClientRoster, isComplete: Bool) {
        let first = try await visit.source.clients(pages: Self.mostClientPages)
        guard let cursor = first.nextCursor else { return (ClientRoster(first.items, at: visit.now.date), true) }
        let rest = try await visit.items(of: .sanctionedClients.asking("cursor", cursor))
        return (ClientRoster(first.items + rest, at: visit.now.date), false)
    }

    func client(_ clientID: ClientID) async throws -> DashboardPage {
        let id: String = clientID.description
        let client = try await visit.ask(.client(id))
        async let reverts = visit.paged("Reverts", .reverts(of: id), cursor: "reverts", table: self.reverts)
        async let results = visit.paged(
            "Results", .observations(of: id), cursor: "results", table: Self.results)
        async let activity = visit.ifAvailable { try await self.activity(of: client) }
        async let leases = LeaseSections(visit: visit).held(by: client)
        let trusted =
            client.reliability?.trustedFor.map { HTML.pill("trusted: \(PlainWords.service($0))", "good") } ?? []
        return try await DashboardPage(
            title: client.name,
            labels: states(of: client) + (client.vouched == true ? [.pill("vouched for", "good")] : trusted),
            sections: [buttons(for: client)] + evidence(client)
                + [leases, .section("Activity, newest first", id: "activity", activity), results, reverts])
    }

    /// The API lists a log only from its oldest event. So the first page tries the last minutes before it reads all.
    private func activity(of client: Client) async throws -> HTML {
        func events(from start: Date?) async throws -> [Event] {
            let listing = Call<Page<Event>>.clientActivity(client.id, from: start.map { Timestamp($0).text })
            return try await visit.all(of: listing, pages: Self.mostEventPages).items
        }
        var found: [Event] = []
        for seconds in Self.recentSeconds where visit.query["activity"] == nil && found.count <= Visit.rows {
            found = try await events(from: client.lastAccessAt - seconds)
        }
        if found.count <= Visit.rows { found = try await events(from: nil) }
        return await visit.linked(visit.page(of: Array(found.reversed()), cursor: "activity"), cursor: "activity") {
            await HTML.events($0, visit, namesVolunteer: false)
        }
    }

    private func buttons(for client: Client) -> HTML {
        guard visit.source.isSignedIn else { return "" }
        let (path, name): (String, String) = ("/v1/clients/\(client.id)", client.name)
        let all: [HTML] = [
            client.vouched == true
                ? .button("Stop vouching", call: "DELETE \(path)/vouch", about: name)
                : .button("Vouch", call: "POST \(path)/vouch", about: name),
            client.isQuarantined || client.isShown(as: .throttled)
                ? .button("Reinstate", call: "POST \(path)/reinstate", about: name)
                : .button("Quarantine", call: "POST \(path)/quarantine", action: "quarantine", about: name),
            .button("Revert", call: "POST \(path)/revert", action: "revert", about: name),
        ]
        return "<div class=\"buttons\">\(all)</div>"
    }

    private func evidence(_ client: Client) async -> [HTML] {
        let reliability = client.reliability ?? Reliability()
        let partners = reliability.partners.map { ($0.client, Agreement(compared: $0.compared, agreed: $0.agreed)) }
        let invite = client.invite.map { " with invite \($0)" } ?? ""
        return [
            """
            <p class="none">Volunteer number \(client.id) joined on \(HTML.time(client.firstRegisteredAt))\(invite). \
            Last seen on \(HTML.time(client.lastAccessAt)).</p>
            """,
            client.reason.map { "<p>Reason: \($0)</p>" } ?? "",
            Self.faults(of: client),
            .tiles([
                ("reliability", Self.score(Agreement(withDisputesOf: reliability))),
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
                ("faults", HTML.number(client.faultCount)),
            ]),
            partners.isEmpty ? "" : .section("Compared with", await agreements(partners)),
        ]
    }

    private static func faults(of client: Client) -> HTML {
        let kinds: [String] = faultWords.compactMap { name, meaning in
            client.statistics.faults[name].flatMap { $0 > 0 ? "\(meaning) (\(HTML.number($0)))" : nil }
        }
        return kinds.isEmpty ? "" : "<p id=\"faults\"><b>Faults:</b> \(kinds.joined(separator: "; "))</p>"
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
            ["volunteer", "state", "faults", "buckets", "results", "reliability", "last seen"]
            + (visit.source.isSignedIn ? ["actions"] : [])
        return .table(heads, clients, id: { "client-\($0.id)" }) { client in
            let agreement: Agreement = client.reliability.map(Agreement.init(withDisputesOf:)) ?? Agreement()
            let disputed: Int = client.reliability?.disputed ?? 0
            let details: HTML =
                "<br><small>\(Self.ratio(agreement))\(disputed == 0 ? "" : "<br>\(disputed) in dispute" as HTML)</small>"
            // Anybody can choose any name, so the number tells namesakes apart.
            let subtitle: String = client.node.map { "the node \($0)" } ?? client.id
            let cells: [HTML] = [
                "<a href=\"/dashboard/clients/\(client.id)\">\(client.name)</a><br><small>\(subtitle)</small>",
                "<div class=\"states\">\(states(of: client))\(client.vouched == true ? HTML.pill("vouched for", "good") : "")</div>",
                "\(client.faultCount)", Self.buckets(of: client), "\(Self.resultCount(client))",
                "<b>\(Self.score(agreement))</b>\(agreement.compared == 0 ? "" : details)",
                .time(client.lastAccessAt),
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

    private func states(of client: Client) -> [HTML] {
        let isIdle = client.isIdle(at: visit.now.date)
        return ClientRoster.State.allCases.filter(client.isShown).map { state in
            switch state {
            case .quarantined: .pill(state.rawValue, "bad")
            case .throttled: .pill(state.rawValue, "busy")
            case .active: isIdle ? .pill("idle", "") : .pill(state.rawValue, "good")
            case .unregistered: .pill(state.rawValue, "")
            }
        }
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
    fileprivate init(withDisputesOf reliability: Reliability) {
        self.init(compared: reliability.comparedOrDisputed, agreed: reliability.agreed)
    }

    fileprivate init(_ shown: ClientGroup.Agreement) { self.init(compared: shown.compared, agreed: shown.agreed) }
}

extension Client {
    /// Anybody may take the name, but not the vouching.
    var isConfirmingNode: Bool { vouched == true && screenName == Wording.confirmingNode }
}
