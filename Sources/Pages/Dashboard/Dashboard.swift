import API
import HTTPServer
import Values

/// The pages for operators. They are rendered on the node, only read, and use no scripts or external resources.
package enum Dashboard {
    package static var pages: [WebPage] {
        let search: QueryParameter = QueryParameter(
            "q", .text(.length(0...1000)), "a name, its beginning, or a profile's address")
        let service: QueryParameter = QueryParameter("service", .text(.serviceName), "dm on each platform if not given")
        return [
            page("/", "The dashboard") { try await overview($0) },
            page("/dashboard/users", "Search for users", query: [search, service], cursors: ["users"]) {
                try await UserPages(visit: $0).search()
            },
            page(
                "/dashboard/users/{screenName}", "A user's verdicts, relations and events",
                cursors: ["out", "in", "events"]
            ) {
                try await UserPages(visit: $0).user($0.path())
            },
            page("/dashboard/clients", "Clients, their reliability and suspicious groups", cursors: ["clients"]) {
                try await ClientPages(visit: $0).all()
            },
            page(
                "/dashboard/clients/{id}", "A client's reliability and work",
                cursors: ["reverts", "results", "activity"]
            ) {
                try await ClientPages(visit: $0).client($0.path())
            },
        ]
    }

    /// - Parameter cursors: a query parameter for each paged section.
    private static func page(
        _ path: RoutePath, _ summary: String, query: [QueryParameter] = [], cursors: [String] = [],
        content: @escaping @Sendable (Visit) async throws -> DashboardPage
    ) -> WebPage {
        let cursors: [QueryParameter] = cursors.map {
            QueryParameter($0, QueryParameter.cursor.form, "the cursor of this section")
        }
        return WebPage(path: path, summary: summary, query: query + cursors) { visit in
            do {
                return answer(200, try await visit.source.isOperator ? content(visit) : pageWithoutToken(visit), visit)
            } catch let problem as HTTPProblem where problem.slug == .notFound {
                return answer(404, DashboardPage(title: "Not found", sections: [.note(problem.detail)]), visit)
            }
        }
    }

    private static func answer(_ status: Int, _ page: DashboardPage, _ visit: Visit) -> Answer {
        .text(status, "text/html; charset=utf-8", Array(page.html(at: visit.now).markup.utf8))
            .with(
                "Content-Security-Policy",
                "default-src 'none'; style-src 'unsafe-inline'; form-action 'self'; frame-ancestors 'none'"
            )
            .with("X-Content-Type-Options", "nosniff")
    }

    private static func pageWithoutToken(_ visit: Visit) async throws -> DashboardPage {
        var reasons: [String] = []
        do {
            _ = try await visit.ask(Call<Done>.readiness)
        } catch let problem as HTTPProblem where !problem.reasons.isEmpty {
            reasons = problem.reasons
        }
        return DashboardPage(
            title: "dmcheck", labels: [reasons.isEmpty ? .pill("ready", "good") : .pill("not ready", "bad")],
            sections: (reasons + ["Send an operator's token to see more."]).map(HTML.note), reloads: true)
    }

    private static func overview(_ visit: Visit) async throws -> DashboardPage {
        async let work = visit.ifAvailable {
            async let counts = visit.ask(.counts())
            return "\(try await WorkOverview(visit.source.totals(), ofDM: counts).sections)"
        }
        let cluster: ClusterOverview = ClusterOverview(cluster: try await visit.ask(.cluster()))
        return DashboardPage(
            title: "dmcheck", labels: cluster.status, sections: [try await work] + cluster.sections, reloads: true)
    }
}
