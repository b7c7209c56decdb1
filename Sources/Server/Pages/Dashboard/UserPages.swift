import API
import Foundation
import HTTPServer
import Values

/// The search for users, and the page of one user.
struct UserPages {
    let visit: Visit

    /// The states that the list can be narrowed to. `pending` includes `bucketed`, because both are shown as waiting.
    static let states: [String] = ["unmarked", "pending", "leased", "done", "failed"]

    /// What the list shows. Links and the search form each change one part, and keep the others.
    private struct Selection {
        var prefix: String
        var service: String?
        var state: String?

        var query: String {
            "q=\(prefix)" + (service.map { "&service=\($0)" } ?? "") + (state.map { "&state=\($0)" } ?? "")
        }

        var listings: [Call<Page<UserRow>>] {
            (state == "pending" ? ["pending", "bucketed"] : [state]).map {
                .users(service: service, state: $0, prefix: prefix.isEmpty ? nil : prefix)
            }
        }

        var title: String {
            let names: String =
                switch prefix {
                case "": state == nil ? "All accounts" : "Accounts"
                case ScreenName.idPrefix: "Accounts without a name"
                default: "Names that begin with \(prefix)"
                }
            return names + (state.map { ": \(PlainWords.state(ofTask: $0))" } ?? "")
        }
    }

    func search() async throws -> DashboardPage {
        // A form sends a space as a plus sign.
        let text = (visit.query["q"] ?? "").split { $0 == "+" || $0 == " " }.joined(separator: " ")
        let name = ScreenName(typed: text)
        let shown = Selection(
            prefix: name?.folded ?? text.trimmingPrefix("@").lowercased(), service: visit.query["service"],
            state: visit.query["state"])
        guard ["", ScreenName.idPrefix].contains(shown.prefix) || ScreenName.isPrefix(shown.prefix) else {
            return DashboardPage(
                title: "Accounts", sections: [Self.form(text, shown), .note("No name can begin with “\(text)”.")])
        }
        func view(_ label: String, _ part: WritableKeyPath<Selection, String?>, _ value: String?) -> HTML {
            var other = shown
            other[keyPath: part] = value
            return .view(label, query: other.query, isShown: value == shown[keyPath: part])
        }
        let services =
            try await [view(PlainWords.question("dm"), \.service, nil)]
            + visit.items(of: .services).map { view(PlainWords.service($0.name), \.service, $0.name) }
        let states = [view("all", \.state, nil)] + Self.states.map { view(PlainWords.state(ofTask: $0), \.state, $0) }
        let found: HTML = try await visit.ifAvailable {
            let page = try await visit.page(across: shown.listings, cursor: "users")
            return await visit.linked(page, cursor: "users", query: shown.query + "&", table: Self.users)
        }
        // The exact name may be on a later page, or appear only in other users' lists.
        let exact: HTML = name.map { "<p>Look up the exact name: \(HTML.user($0.folded))</p>" } ?? ""
        let nameless: HTML = await linkToNameless(beside: shown)
        return DashboardPage(
            title: "Accounts",
            sections: [
                Self.form(text, shown), exact, nameless,
                "<div><p class=\"links\">Question: \(services)</p><p class=\"links\">State: \(states)</p></div>",
                .section(shown.title, id: "users", found),
            ])
    }

    /// Leads to the accounts that the list leaves out because they have no name, if there are any.
    private func linkToNameless(beside shown: Selection) async -> HTML {
        guard shown.prefix.isEmpty else { return "" }
        var nameless: Selection = shown
        nameless.prefix = ScreenName.idPrefix
        guard let page = try? await visit.page(across: nameless.listings, cursor: "nameless"), !page.items.isEmpty
        else { return "" }
        return "<p>Some accounts have only an id, and are <a href=\"?\(nameless.query)\">listed separately</a>.</p>"
    }

    private static func form(_ text: String, _ shown: Selection) -> HTML {
        let kept: [HTML] = [("service", shown.service), ("state", shown.state)].compactMap { name, value in
            value.map { "<input type=\"hidden\" name=\"\(name)\" value=\"\($0)\">" }
        }
        return """
            <form id="search-form" class="controls" action="/dashboard/users" role="search" data-own><input type="search" name="q" \
            value="\(text)" aria-label="Search accounts" placeholder="Name, or its beginning">\(kept)<button>Search</button></form>
            """
    }

    func user(_ name: ScreenName) async throws -> DashboardPage {
        let record: UserRecord
        do {
            record = try await visit.ask(.user(name.folded, partial: true))
        } catch let problem as HTTPProblem where problem.slug == .notFound {
            let note = HTML.note("Nobody has asked about this account. It can only appear in the lists of others.")
            return DashboardPage(title: name.folded, sections: [note, try await relations(of: name, .in)])
        }
        async let reports = visit.ifAvailable { try await observations(of: record) }
        async let place = visit.ifAvailable { try await placement(of: record) }
        async let outgoing = relations(of: name, .out)
        async let incoming = relations(of: name, .in)
        async let events = visit.paged("Events", .userEvents(name.folded), cursor: "events") {
            await HTML.events($0, visit)
        }
        return try await DashboardPage(
            title: name.folded,
            labels: (record.possiblyRenamed == true ? [.pill("possibly renamed", "busy")] : [])
                + (record.currentName.map { [.pill("now \($0)", "busy")] } ?? []),
            sections: [
                Self.summary(record), place, .section("Verdicts", verdicts(record.verdicts)),
                .section("What volunteers reported", reports), .section("Questions", Self.tasks(record.tasks)),
                outgoing,
                incoming, events,
            ])
    }

    private func placement(of record: UserRecord) async throws -> HTML {
        let report: ClusterReport = ClusterReport(try await visit.ask(.cluster()))
        guard let shard = record.shard, let nodes = report.holders(ofShard: shard) else { return "" }
        return """
            <p class="none">Stored in <a href="/dashboard/cluster#shard-\(shard)">shard \(shard)</a>, on \(nodes).</p>
            """
    }

    private func observations(of record: UserRecord) async throws -> HTML {
        var items: [Detailed<ClientObservation>] = []
        for task in record.tasks {
            items += try await visit.source.observations(of: record.screenName, in: task.service)
        }
        let names = await VolunteerNames(items.map(\.base.client), visit)
        return .observations(items.sorted { $0.at > $1.at }, "volunteer") { names.link($0.client) }
    }

    private func relations(of name: ScreenName, _ direction: RelationDirection) async throws -> HTML {
        let title: String =
            switch direction {
            case .out: "In this account's lists"
            case .in: "Lists that contain this account"
            }
        let word: String = direction.rawValue
        return try await visit.paged(title, .relations(of: name.folded, direction: word), cursor: word) { relations in
            let names = await VolunteerNames(relations.map(\.client), visit)
            return .table(["account", "question", "from", "until", "volunteer"], relations) {
                [
                    .user($0.screenName), "\(PlainWords.service($0.service))", .time($0.validFrom),
                    .validTo($0.validTo),
                    names.link($0.client),
                ]
            }
        }
    }

    private static func summary(_ record: UserRecord) -> HTML {
        let how = record.depth.flatMap { $0 > 0 ? "Discovered at depth \($0)" : nil } ?? "Added"
        let account = record.accountID.map { " Account id \($0)." } ?? ""
        return "<p class=\"none\">\(how) on \(HTML.time(record.addedAt)).\(account)</p>"
    }

    private static func users(_ users: [UserRow]) -> HTML {
        .table(["account", "state", "id"], users) {
            [.user($0.screenName), "\(PlainWords.state(ofTask: $0.state))", "\($0.accountID ?? "–")"]
        }
    }

    private func verdicts(_ verdicts: [Detailed<VerdictPeriod>]) async -> HTML {
        let names = await VolunteerNames(verdicts.flatMap(\.base.clients), visit)
        return .table(
            ["question", "verdict", "from", "until", "volunteers"], verdicts.sorted { $0.validFrom > $1.validFrom }
        ) {
            [
                "\(PlainWords.service($0.service))",
                .verdict($0.verdict, in: $0.service, conditional: $0.conditional, flags: $0.flags, $0.details),
                .time($0.validFrom),
                .validTo($0.validTo), .wrapping($0.clients.map(names.link)),
            ]
        }
    }

    private static func tasks(_ tasks: [UserRecord.Task]) -> HTML {
        .table(["question", "state", "priority", "attempt"], tasks) { task in
            let state: HTML =
                task.reason.map { .pill("failed: \(PlainWords.phrase($0))", "bad") }
                ?? "\(PlainWords.state(ofTask: task.state))"
            return ["\(PlainWords.service(task.service))", state, "\(task.priority ?? "")", "\(task.attempt ?? 0)"]
        }
    }
}
