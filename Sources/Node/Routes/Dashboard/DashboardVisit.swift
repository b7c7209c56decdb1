import Checks
import Coordinator
import Cryptography

/// One request for a page of the dashboard, by an operator.
struct DashboardVisit: Sendable {
    let endpoints: Endpoints
    let call: Call

    /// Rows of a paged section: about one screen.
    static let rows = 25

    /// Replaces a part that cannot be read now with the reason, so that the rest of the page is still shown.
    func ifAvailable(_ content: () async throws -> HTML) async throws -> HTML {
        do {
            return try await content()
        } catch Refusal.unavailable, Refusal.timeout {
            return .note("Not every shard has a leader that this node can reach, so this part is not available now.")
        } catch Refusal.conflict(let detail) {
            return .note("Not available: \(detail).")
        }
    }

    /// A section with one page of a listing and links to other pages.
    ///
    /// - Parameters:
    ///   - cursor: the query parameter that holds the section's cursor.
    ///   - query: other parameters for the links, each followed by `&`.
    func paged<Item>(
        _ title: String, cursor: String, query: String = "", table: ([Item]) -> HTML,
        load: (PageRequest) async throws -> Listing<Item>
    ) async throws -> HTML {
        let content = try await ifAvailable {
            let start = call.query[cursor].flatMap { Base64URL.decode($0) }
            let page = try await load(PageRequest(cursor: start, limit: Self.rows))
            var links: [HTML] = start == nil ? [] : ["<a href=\"?\(query)#\(cursor)\">First page</a>"]
            if let next = page.next {
                links.append(
                    "<a rel=\"next\" href=\"?\(query)\(cursor)=\(Base64URL.encode(next))#\(cursor)\">Next page</a>")
            }
            let rows = page.items.isEmpty && !links.isEmpty ? .note("none on this page") : table(page.items)
            return "\(rows)<p class=\"links\">\(links)</p>"
        }
        return "<section id=\"\(cursor)\"><h2>\(title)</h2>\(content)</section>"
    }

    func paged<Item>(
        _ title: String, _ listing: PagedQuery<Item>, cursor: String, query: String = "", table: ([Item]) -> HTML
    ) async throws -> HTML {
        try await paged(title, cursor: cursor, query: query, table: table) {
            try await call.run(ListingCall(listing, $0))
        }
    }
}

/// Values and tables that several pages show.
extension HTML {
    static func link(_ user: ScreenName) -> HTML { "<a href=\"/dashboard/users/\(user.folded)\">\(user.folded)</a>" }

    static func link(_ client: ClientID) -> HTML {
        "<a href=\"/dashboard/clients/\(client.description)\">\(client.description)</a>"
    }

    /// The style shortens the id. A click selects all of it.
    static func lease(_ id: LeaseID) -> HTML { "<code title=\"\(id.description)\">\(id.description)</code>" }

    static func time(_ time: Timestamp) -> HTML { "\(String(time.text.prefix(19)).replacing("T", with: " "))" }

    static func validTo(_ end: Timestamp?) -> HTML { end.map(time) ?? pill("current", "good") }

    static func verdict(_ verdict: Verdict, conditional: Bool, _ more: ResultDetails) -> HTML {
        let fields: HTML = more.fields == nil ? "" : details(more.readableFields)
        return "<b>\(verdict.name)</b>\(conditional ? " (follows the checker)" as HTML : "")\(fields)"
    }

    private static func details(_ details: [EventRecord.Detail]) -> HTML {
        wrapping(
            details.map { detail -> HTML in
                switch detail.value {
                case .text(let text): "\(detail.name): \(text)"
                case .number(let number): "\(detail.name): \(number)"
                case .real(let number): "\(detail.name): \(number.description)"
                case .flag(let flag): "\(detail.name): \(flag.description)"
                }
            })
    }

    /// - Parameter party: the first column, which links to the user or to the client.
    static func observations(_ items: [ObservationItem], _ head: String, party: (ObservationItem) -> HTML) -> HTML {
        table([head, "service", "result", "status", "time", "lease", "note"], items) { item in
            let status: HTML =
                switch item.status {
                case .current: pill("current", "good")
                case .unused: "unused"
                case .reverted: pill("reverted", "bad")
                }
            return [
                party(item), "\(item.service.text)",
                verdict(item.result.verdict, conditional: item.result.followsChecker, item.result.details),
                status, time(item.at), lease(item.lease), item.result.note.map { wrapping(["\($0)"]) } ?? "",
            ]
        }
    }

    static func events(_ events: [EventRecord]) -> HTML {
        table(["time", "event", "service", "client", "lease", "details"], events) { event in
            let client: HTML = event.client.map(link) ?? ""
            return [
                time(event.at), "\(event.kind)", "\(event.service?.text ?? "")", client, event.lease.map(lease) ?? "",
                details(event.details),
            ]
        }
    }
}
