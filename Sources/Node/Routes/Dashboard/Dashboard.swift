import API
import Checks
import Coordinator
import NIOHTTP1

extension Call {
    fileprivate func path<Value: FieldText>() throws(MalformedCall) -> Value {
        guard let value = Value(fieldText: parameters[0]) else { throw .invalidPath(Value.fieldFormat) }
        return value
    }
}

/// The dashboard's routes. Its pages are rendered on the node, only read, and use no scripts or external resources.
extension Endpoints {
    var dashboard: [Route] {
        let search = QueryParameter("q", .text(.length(0...1000)), "a name, its beginning, or a profile's address")
        return [
            page("/", "The dashboard") { try await overview($0) },
            page("/dashboard/users", "Search for users", query: [search, .service], cursors: ["users"]) {
                try await UserPages(visit: $0).search()
            },
            page(
                "/dashboard/users/{screenName}", "A user's verdicts, relations and events",
                cursors: ["out", "in", "events"]
            ) {
                try await UserPages(visit: $0).user($0.call.path())
            },
            page("/dashboard/clients", "Clients, their reliability and suspicious groups", cursors: ["clients"]) {
                try await ClientPages(visit: $0).all()
            },
            page(
                "/dashboard/clients/{id}", "A client's reliability and work",
                cursors: ["reverts", "results", "activity"]
            ) {
                try await ClientPages(visit: $0).client($0.call.path())
            },
        ]
    }

    /// - Parameter cursors: a query parameter for each paged section.
    private func page(
        _ path: RoutePath, _ summary: String, query: [QueryParameter] = [], cursors: [String] = [],
        content: @escaping @Sendable (DashboardVisit) async throws -> DashboardPage
    ) -> Route {
        let cursors = cursors.map { QueryParameter($0, QueryParameter.cursor.form, "the cursor of this section") }
        return Route(
            method: .GET, path: path, summary: summary, access: .operatorUnlessLoopback, query: query + cursors,
            replies: [.text("text/html", "A page")], problems: [.unauthenticated, .forbidden, .notFound]
        ) { call in
            // A token must be an operator's, also on loopback. After that the node reads as `Caller.node`.
            if call.caller != .nobody { try await call.run(AuthenticationCall(as: .operator)) }
            let caller = environment.ownCaller ?? call.caller
            guard caller != .nobody else { return answer(200, try await pageWithoutToken(call)) }
            do {
                return answer(200, try await content(DashboardVisit(endpoints: self, call: call.made(by: caller))))
            } catch Refusal.notFound(let detail) {
                return answer(404, DashboardPage(title: "Not found", sections: [.note(detail)]))
            }
        }
    }

    private func answer(_ status: Int, _ page: DashboardPage) -> Answer {
        .text(status, "text/html; charset=utf-8", Array(page.html(at: environment.now()).markup.utf8))
            .with(
                "Content-Security-Policy",
                "default-src 'none'; style-src 'unsafe-inline'; form-action 'self'; frame-ancestors 'none'"
            )
            .with("X-Content-Type-Options", "nosniff")
    }

    private func pageWithoutToken(_ call: Call) async throws -> DashboardPage {
        let reasons: [String] = try await call.run(ReadinessCall())
        return DashboardPage(
            title: "dmcheck", labels: [reasons.isEmpty ? .pill("ready", "good") : .pill("not ready", "bad")],
            sections: (reasons + ["Send an operator's token to see more."]).map(HTML.note), reloads: true)
    }

    private func overview(_ visit: DashboardVisit) async throws -> DashboardPage {
        async let work = visit.ifAvailable { "\(try await self.work(visit.call).sections)" }
        let view: ClusterView = try await visit.call.run(ClusterCall())
        let cluster = ClusterOverview(cluster: view)
        return DashboardPage(
            title: "dmcheck", labels: cluster.status, sections: [try await work] + cluster.sections, reloads: true)
    }

    private func work(_ call: Call) async throws -> WorkOverview {
        let meant = meantServices(nil)
        async let countsOfDM = counts(of: meant, for: call)
        let report = try await statistics(call)
        var sum = try await countsOfDM
        let services = report.statistics.totals.services
        // A cluster that only reads lists would otherwise show no progress.
        if sum.marked == 0 {
            for var part in services where !meant.all.contains(part.service) {
                part.counts.unmarked = 0
                sum.add(part.counts)
            }
        }
        return WorkOverview(statistics: report, services: services, counts: sum, now: environment.now())
    }
}
