import API
import Foundation
import HTTPServer
import Values

extension Visit {
    /// Rows of a paged section: about one screen.
    static let rows: Int = 25

    /// Replaces a part that cannot be read now with the reason, so that the rest of the page is still shown.
    func ifAvailable(_ content: () async throws -> HTML) async throws -> HTML {
        do {
            return try await content()
        } catch let problem as HTTPProblem where problem.slug == .unavailable || problem.slug == .timeout {
            return .leaderMissing
        } catch let problem as HTTPProblem where problem.slug == .conflict {
            return .note("Not available: \(problem.detail).")
        }
    }

    /// A section with one page of a listing and links to other pages.
    ///
    /// - Parameters:
    ///   - cursor: the query parameter that holds the section's cursor.
    ///   - others: other parameters for the links, each followed by `&`.
    func paged<Item>(
        _ title: String, _ listing: Call<Page<Item>>, cursor: String, query others: String = "",
        table: ([Item]) async -> HTML
    ) async throws -> HTML {
        let content: HTML = try await ifAvailable {
            let page: Page<Item> = try await ask(listing.asking("limit", Self.rows).asking("cursor", query[cursor]))
            var links: [HTML] = query[cursor] == nil ? [] : ["<a href=\"?\(others)#\(cursor)\">First page</a>"]
            if let next = page.nextCursor {
                links.append("<a rel=\"next\" href=\"?\(others)\(cursor)=\(next)#\(cursor)\">Next page</a>")
            }
            let rows: HTML = page.items.isEmpty && !links.isEmpty ? .note("none on this page") : await table(page.items)
            return "\(rows)<p class=\"links\">\(links)</p>"
        }
        return "<section id=\"\(cursor)\" class=\"card\"><h2>\(title)</h2>\(content)</section>"
    }

    /// The first page of a listing, as large as the API allows.
    func items<Item>(of listing: Call<Page<Item>>) async throws -> [Item] {
        try await ask(listing.asking("limit", CommonLimits.pageItems)).items
    }
}

/// Values and tables that several pages show.
extension HTML {
    static let leaderMissing: HTML = .note(
        "Not every shard has a leader that this node can reach, so this part is not available now.")

    static func user(_ name: String) -> HTML { "<a href=\"/dashboard/users/\(name)\">\(name)</a>" }

    static func time(_ time: Date) -> HTML { "\(String(Timestamp(time).text.prefix(19)).replacing("T", with: " "))" }

    static func validTo(_ end: Date?) -> HTML { end.map(time) ?? pill("current", "good") }

    static func verdict(_ verdict: String, conditional: Bool, flags: [String]?, _ more: [String: JSONValue]) -> HTML {
        var fields: [String: JSONValue] = more
        fields["flags"] = flags.map { .string($0.joined(separator: " ")) }
        return
            "<b>\(PlainWords.verdict(verdict))</b>\(conditional ? " (follows the checker)" as HTML : "")\(fields.isEmpty ? "" : details(fields))"
    }

    private static func details(_ details: [String: JSONValue]) -> HTML {
        wrapping(
            details.sorted { $0.key < $1.key }.map { name, value -> HTML in
                let label: String = PlainWords.phrase(name)
                if case .integer(let number) = value { return "\(label): \(Int(number))" }
                return "\(label): \(name == "verdict" ? PlainWords.verdict(value.text) : value.text)"
            })
    }

    /// - Parameter party: the first column, which links to the user or to the client.
    static func observations(_ items: [Detailed<ClientObservation>], _ head: String, party: (ClientObservation) -> HTML)
        -> HTML
    {
        table([head, "question", "result", "status", "time", "note"], items) { item in
            let status: HTML =
                item.status == "unused" ? "unused" : pill(item.status, item.status == "current" ? "good" : "bad")
            return [
                party(item.base), "\(PlainWords.service(item.service))",
                verdict(item.verdict, conditional: item.followsChecker, flags: item.flags, item.details), status,
                time(item.at), item.note.map { wrapping(["\($0)"]) } ?? "",
            ]
        }
    }

    static func events(_ events: [Event], _ visit: Visit) async -> HTML {
        let names = await VolunteerNames(events.compactMap { $0.fields["client"]?.text }, visit)
        return table(["time", "event", "question", "volunteer", "details"], events) { event in
            var rest: [String: JSONValue] = event.fields
            rest["lease"] = nil
            // An operator's reason for a quarantine is her own text.
            if event.kind != "quarantined" {
                rest["reason"] = rest["reason"].map { .string(PlainWords.phrase($0.text)) }
            }
            func column(_ name: String, _ show: (String) -> HTML) -> HTML {
                rest.removeValue(forKey: name).map { show($0.text) } ?? ""
            }
            let named: [HTML] = [column("service") { "\(PlainWords.service($0))" }, column("client", names.link)]
            return [time(event.at), "\(PlainWords.phrase(event.kind))"] + named + [details(rest)]
        }
    }
}
