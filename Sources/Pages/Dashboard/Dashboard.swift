import API
import HTTPServer
import Values

/// The console: the pages for operators. They are rendered on the node. Their scripts make changes through the API.
package enum Dashboard {
    package static func pages(bluesky: WebAddress) -> [WebPage] {
        let search: QueryParameter = QueryParameter(
            "q", .text(.length(0...1000)), "a name, its beginning, or a profile's address")
        let service: QueryParameter = QueryParameter("service", .text(.serviceName), "dm on each platform if not given")
        return [
            page("/", "The dashboard") { try await overview($0) },
            page("/dashboard/cluster", "Nodes, shards and storage") { try await ClusterOverview.page($0) },
            page("/dashboard/datasets", "The datasets, and a form for a new one", cursors: ["datasets"]) {
                try await DatasetPages(visit: $0).all()
            },
            page("/dashboard/datasets/{name}", "A dataset's progress and answers", bluesky: bluesky) {
                try await DatasetPages(visit: $0).dataset($0.path(), bluesky: bluesky)
            },
            page("/dashboard/users", "Search for users", query: [search, service], cursors: ["users"]) {
                try await UserPages(visit: $0).search()
            },
            page(
                "/dashboard/users/{screenName}", "A user's verdicts, relations and events",
                cursors: ["out", "in", "events"]
            ) {
                try await UserPages(visit: $0).user($0.path())
            },
            page(
                "/dashboard/clients", "Clients, their reliability and suspicious groups",
                cursors: ["clients", "invites"]
            ) {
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
        bluesky: WebAddress? = nil,
        content: @escaping @Sendable (Visit) async throws -> DashboardPage
    ) -> WebPage {
        let cursors: [QueryParameter] = cursors.map {
            QueryParameter($0, QueryParameter.cursor.form, "the cursor of this section")
        }
        return WebPage(path: path, summary: summary, query: query + cursors) { visit in
            var (status, page): (Int, DashboardPage) = (
                200, DashboardPage(title: "Not found", sections: [], isLive: false)
            )
            do {
                page = try await visit.source.isOperator ? content(visit) : pageWithoutToken(visit)
            } catch let problem as HTTPProblem where problem.slug == .notFound {
                (status, page.sections) = (404, [.note(problem.detail)])
            }
            return page.answer(status, isSignedIn: visit.source.isSignedIn, bluesky: bluesky)
        }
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
            sections: (reasons + ["Send an operator's token to see more."]).map(HTML.note))
    }

    private static func overview(_ visit: Visit) async throws -> DashboardPage {
        async let work = visit.ifAvailable {
            async let counts = visit.ask(.counts())
            return "\(try await WorkOverview(visit.source.totals(), ofDM: counts).sections)"
        }
        async let datasets = DatasetPages(visit: visit).summary()
        let cluster: ClusterOverview = ClusterOverview(cluster: try await visit.ask(.cluster()))
        return try await DashboardPage(title: "Overview", labels: cluster.status, sections: [datasets, work])
    }
}
