import Checks
import Coordinator
import Tables

/// The search for users, and the page of one user.
struct UserPages {
    let visit: DashboardVisit

    func search() async throws -> DashboardPage {
        // A form sends a space as a plus sign.
        let text = (visit.call.query["q"] ?? "").split { $0 == "+" || $0 == " " }.joined(separator: " ")
        let name = ScreenName(typed: text)
        let prefix = name?.folded ?? text.trimmingPrefix("@").lowercased()
        guard prefix.isEmpty || ScreenName.isPrefix(prefix) else {
            return DashboardPage(title: "Users", sections: [.note("No name can begin with “\(text)”.")], search: text)
        }
        let service = visit.call.query["service"]
        let services = try await visit.call.run(RegistryReadCall()).services
        func query(_ service: String?) -> String { "q=\(prefix)" + (service.map { "&service=\($0)" } ?? "") }
        let choices = ([nil] + services.map(\.name.text)).map { (other: String?) -> HTML in
            let label = other ?? "dm on each platform"
            return other == service ? "<b>\(label)</b>" : "<a href=\"?\(query(other))\">\(label)</a>"
        }
        let meant = visit.endpoints.meantServices(service.flatMap { ServiceName($0) })
        let listing = UserListing(
            call: visit.call, services: meant,
            filter: UserFilter(service: meant.all[0], prefix: prefix.isEmpty ? nil : prefix))
        let found = try await visit.paged(
            prefix.isEmpty ? "All users" : "Names that begin with \(prefix)", cursor: "users",
            query: query(service) + "&", table: Self.users, load: listing.page)
        // The exact name may be on a later page, or appear only in other users' lists.
        let exact: HTML = name.map { "<p>Look up the exact name: \(HTML.link($0))</p>" } ?? ""
        return DashboardPage(
            title: "Users", sections: [exact, "<p class=\"links\">State for: \(choices)</p>", found], search: text)
    }

    func user(_ name: ScreenName) async throws -> DashboardPage {
        let record: UserRecord
        do {
            record = try await visit.call.run(UserCall(name: name, allowsPartial: true))
        } catch Refusal.notFound {
            let note = HTML.note("This name is not a user here. It can only appear in the lists of other users.")
            return DashboardPage(title: name.folded, sections: [note, try await relations(of: name, .in)])
        }
        async let reports = visit.ifAvailable { try await observations(of: record) }
        async let outgoing = relations(of: name, .out)
        async let incoming = relations(of: name, .in)
        async let events = visit.paged("Events", .events(of: name), cursor: "events", table: HTML.events)
        return try await DashboardPage(
            title: name.folded, labels: record.possiblyRenamed ? [.pill("possibly renamed", "busy")] : [],
            sections: [
                Self.summary(record), .section("Verdicts", Self.verdicts(record.verdicts)),
                .section("Origin: what clients reported", reports), .section("Tasks", Self.tasks(record.tasks)),
                outgoing,
                incoming, events,
            ])
    }

    private func observations(of record: UserRecord) async throws -> HTML {
        var items: [ObservationItem] = []
        for task in record.tasks {
            items += try await visit.call.run(QueryCall.origin(of: record.user.screenName, in: task.service, asOf: nil))
                .observations
        }
        return .observations(items.sorted { $0.at > $1.at }, "client") { .link($0.client) }
    }

    private func relations(of name: ScreenName, _ direction: RelationDirection) async throws -> HTML {
        let (title, cursor, other) =
            switch direction {
            case .out: ("Relations: in this user's lists", "out", \Relation.to)
            case .in: ("Relations: lists that contain this user", "in", \Relation.from)
            }
        return try await visit.paged(title, cursor: cursor) { (relations: [Relation]) in
            .table(["user", "service", "from", "until", "client", "lease"], relations) {
                [
                    .link($0[keyPath: other]), "\($0.service.text)", .time($0.validFrom), .validTo($0.validTo),
                    .link($0.client), .lease($0.lease),
                ]
            }
        } load: { page in
            try await visit.call.run(RelationsCall(of: .user(name, direction), filter: RelationFilter(), page: page))
        }
    }

    private static func summary(_ record: UserRecord) -> HTML {
        let how = record.depth.flatMap { $0 > 0 ? "Discovered at depth \($0)" : nil } ?? "Added"
        let account = record.user.accountID.map { " Account id \($0.text)." } ?? ""
        return "<p class=\"none\">\(how) on \(HTML.time(record.addedAt)).\(account)</p>"
    }

    private static func users(_ users: [UserListItem]) -> HTML {
        .table(["user", "state", "account id"], users) {
            [.link($0.user.screenName), "\($0.state.rawValue)", "\($0.user.accountID?.text ?? "–")"]
        }
    }

    private static func verdicts(_ verdicts: [VerdictRecord]) -> HTML {
        .table(["service", "verdict", "from", "until", "clients"], verdicts.sorted { $0.validFrom > $1.validFrom }) {
            [
                "\($0.service.text)", .verdict($0.verdict, conditional: $0.conditional, $0.details),
                .time($0.validFrom),
                .validTo($0.validTo), .wrapping($0.clients.map(HTML.link)),
            ]
        }
    }

    private static func tasks(_ tasks: [UserRecord.TaskRecord]) -> HTML {
        .table(["service", "state", "priority", "attempt"], tasks) { task in
            let state: HTML = task.failure.map { .pill("failed: \($0.name)", "bad") } ?? "\(task.state.rawValue)"
            return ["\(task.service.text)", state, "\(task.lane.name)", "\(task.attempt)"]
        }
    }
}
