import API
import HTTPServer
import Values

/// Another member of the cluster, as a browser calls it.
package struct OtherNode: Sendable {
    package let name: String
    package let origin: String

    package init(name: String, origin: String) {
        self.name = name
        self.origin = origin
    }
}

/// What the console must know about its node.
package struct ConsoleSetup: Sendable {
    /// Where the pages look accounts up, and where they resolve short links.
    let bluesky: WebAddress
    let shortLinks: WebAddress
    /// Whether the node checks Bluesky accounts by itself.
    let hasOwnVolunteer: Bool
    /// The node's data folder, for the commands that the pages show.
    let dataFolder: String?
    /// Where a reader can go on if this node fails.
    let otherNodes: @Sendable () -> [OtherNode]

    package init(
        bluesky: WebAddress, shortLinks: WebAddress, hasOwnVolunteer: Bool, dataFolder: String? = nil,
        otherNodes: @escaping @Sendable () -> [OtherNode] = { [] }
    ) {
        self.bluesky = bluesky
        self.shortLinks = shortLinks
        self.hasOwnVolunteer = hasOwnVolunteer
        self.dataFolder = dataFolder
        self.otherNodes = otherNodes
    }

    /// These settings as `data-` attributes, for the page's scripts.
    var attributes: HTML {
        "data-bluesky=\"\(bluesky.base)\" data-short-links=\"\(shortLinks.base)\" data-node-works=\"\(String(hasOwnVolunteer))\""
    }

    /// It is shown while this tab checks. Every page has it, so that `checking.js` goes on there.
    var checking: HTML {
        """
        <section id="checking" aria-label="Checking in this tab" data-own hidden \(attributes)>\
        <p id="status" role="status" data-state="stopped"></p><button id="check" type="button" class="quiet">Stop</button></section>
        """
    }
}

/// The console: the pages for operators. They are rendered on the node. Their scripts make changes through the API.
package enum Dashboard {
    package static func pages(_ setup: ConsoleSetup) -> [WebPage] {
        let search: QueryParameter = QueryParameter(
            "q", .text(.length(0...1000)), "a name, its beginning, or a profile's address")
        let service: QueryParameter = QueryParameter("service", .text(.serviceName), "dm on each platform if not given")
        let userState = QueryParameter("state", .text(.oneOf(UserPages.states)), "pending includes bucketed")
        let clientState = QueryParameter(
            "state", .text(.oneOf(ClientRoster.State.allCases.map(\.rawValue))), "all if not given")
        let replace = QueryParameter("replace", .text(.length(1...32)), "the dataset whose file is corrected")
        func page(
            _ path: RoutePath, _ summary: String, query: [QueryParameter] = [], cursors: [String] = [],
            namesNobody: Bool = false, content: @escaping @Sendable (Visit) async throws -> DashboardPage
        ) -> WebPage {
            // Each paged section has a parameter of its own.
            let cursors: [QueryParameter] = cursors.map {
                QueryParameter($0, QueryParameter.cursor.form, "the cursor of this section")
            }
            return WebPage(path: path, summary: summary, query: query + cursors) { visit in
                guard namesNobody || visit.source.maySeeNames else { throw HTTPProblem.unauthenticated }
                return try await answer(visit, setup, content)
            }
        }
        return [
            page("/", "The dashboard", cursors: ["datasets"]) { try await overview($0, setup) },
            page("/dashboard/cluster", "Nodes, shards and storage", namesNobody: true) {
                try await ClusterOverview.page($0)
            },
            page(
                "/dashboard/datasets", "The datasets, and a form for a new one", query: [replace],
                cursors: ["datasets"]
            ) { visit in
                guard visit.source.isSignedIn else { throw HTTPProblem.unauthenticated }
                guard let name = visit.query["replace"] else { return try await overview(visit, setup) }
                return try await DatasetPages(visit: visit, setup: setup).correction(of: name)
            },
            page(
                "/dashboard/datasets/{name}", "A dataset's progress and answers", query: DatasetPages.viewParameters
            ) {
                try await DatasetPages(visit: $0, setup: setup).dataset($0.path())
            },
            page("/dashboard/do-not-contact", "The people who must never be written to", cursors: ["people"]) {
                try await DutyPages(visit: $0).doNotContact(setup)
            },
            page("/dashboard/duties", "Removing a person, backups and organisers") {
                try await DutyPages(visit: $0).all()
            },
            page("/dashboard/users", "Search for users", query: [search, service, userState], cursors: ["users"]) {
                try await UserPages(visit: $0).search()
            },
            page(
                "/dashboard/users/{screenName}", "A user's verdicts, relations and events",
                cursors: ["out", "in", "events"]
            ) {
                try await UserPages(visit: $0).user($0.path())
            },
            page(
                "/dashboard/clients", "Clients, their reliability and suspicious groups", query: [clientState],
                cursors: ["clients", "invites"]
            ) {
                try await ClientPages(visit: $0).all()
            },
            page(
                "/dashboard/clients/{id}", "A client's reliability and work",
                cursors: ["reverts", "results", "activity", "leases"]
            ) {
                try await ClientPages(visit: $0).client($0.path())
            },
        ]
    }

    private static func answer(
        _ visit: Visit, _ setup: ConsoleSetup, _ content: (Visit) async throws -> DashboardPage
    ) async throws -> Answer {
        var (status, page): (Int, DashboardPage) = (200, DashboardPage(title: "Not found", sections: [], isLive: false))
        do {
            page = try await visit.source.isOperator ? content(visit) : pageWithoutToken(visit)
        } catch let problem as HTTPProblem where problem.slug == .notFound {
            status = 404
            page.sections = [.note(problem.detail)]
        }
        if visit.source.isPlayground { page.labels.append(.pill("playground", "busy")) }
        if visit.source.isOperator { page.otherNodes = setup.otherNodes() }
        guard visit.source.isSignedIn else { return page.answer(status, menu: await Menu(for: visit)) }
        if !page.hasChecking { page.labels.append(setup.checking) }
        return page.answer(status, menu: await Menu(for: visit), asking: [setup.bluesky, setup.shortLinks])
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

    private static func overview(_ visit: Visit, _ setup: ConsoleSetup) async throws -> DashboardPage {
        async let datasets = DatasetPages(visit: visit, setup: setup).summary()
        let cluster: ClusterOverview = ClusterOverview(try await visit.ask(.cluster()))
        return try await DashboardPage(
            title: "Datasets", labels: cluster.troubles, sections: cluster.warnings + [datasets])
    }
}
