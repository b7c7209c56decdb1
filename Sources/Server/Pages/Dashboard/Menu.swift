import API

/// The links at the top of every page. One who works alone gets the operator's pages behind a single entry.
struct Menu {
    private static let organisersPages: KeyValuePairs<String, String> = [
        "/": "Datasets", "/dashboard/do-not-contact": "Do not contact",
    ]
    private static let operatorsPages: KeyValuePairs<String, String> = [
        "/dashboard/clients": "Volunteers", "/dashboard/users": "Accounts", "/dashboard/duties": "Duties",
        "/dashboard/cluster": "Cluster",
    ]

    private let isSignedIn: Bool
    private let isFolded: Bool

    init(for visit: Visit) async {
        isSignedIn = visit.source.isSignedIn
        isFolded = (try? await Self.isAlone(visit)) ?? false
    }

    /// Whether the cluster has one node, and nobody has been invited.
    ///
    /// The organiser's own volunteers are vouched for, and use their single invites at once. They do not count.
    private static func isAlone(_ visit: Visit) async throws -> Bool {
        guard visit.source.isSignedIn, visit.source.nodeCount == 1,
            try await visit.ask(.settings).publicPage != true,
            try await visit.items(of: .invites).allSatisfy({ $0.uses == 1 && $0.state != "open" })
        else { return false }
        let clients: Call<Page<Client>> = .clients
        return try await visit.ask(clients.asking("limit", Visit.rows)).items.allSatisfy {
            $0.vouched == true || $0.screenName == "organiser"
        }
    }

    var html: HTML {
        func links(_ pages: KeyValuePairs<String, String>) -> [HTML] { pages.map { "<a href=\"\($0)\">\($1)</a>" } }
        let others: [HTML] = links(Self.operatorsPages)
        let more: HTML =
            isFolded
            ? "<details id=\"more\"><summary>More</summary><div class=\"folded\">\(others)</div></details>"
            : "\(others)"
        let door: HTML =
            isSignedIn
            ? #"<button type="button" class="quiet" data-call="DELETE /v1/sessions" data-action="leave">Sign out</button>"#
            : #"<a href="/signin">Sign in</a>"#
        return "<nav>\(links(Self.organisersPages))\(more)\(door)</nav>"
    }
}
