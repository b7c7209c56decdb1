import API
import Cryptography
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
            return await linked(page, cursor: cursor, query: others, table: table)
        }
        return .section(title, id: cursor, content)
    }

    /// A page's table, with links to the first and to the next page.
    func linked<Item>(_ page: Page<Item>, cursor: String, query others: String = "", table: ([Item]) async -> HTML)
        async -> HTML
    {
        var links: [HTML] = query[cursor] == nil ? [] : ["<a href=\"?\(others)#\(cursor)\">First page</a>"]
        if let next = page.nextCursor {
            links.append("<a rel=\"next\" href=\"?\(others)\(cursor)=\(next)#\(cursor)\">Next page</a>")
        }
        let rows: HTML = page.items.isEmpty && !links.isEmpty ? .note("none on this page") : await table(page.items)
        return "\(rows)<p class=\"links\">\(links)</p>"
    }

    /// The requested page of a list in memory. Its cursor is an offset.
    func page<Item>(of items: [Item], cursor: String) -> Page<Item> {
        let offset = query[cursor].flatMap(Base64URL.decode).flatMap { Int(String(decoding: $0, as: UTF8.self)) } ?? 0
        let rest = items.dropFirst(max(0, offset))
        let next = rest.count > Self.rows ? Base64URL.encode(String(rest.startIndex + Self.rows).utf8) : nil
        return Page(items: Array(rest.prefix(Self.rows)), nextCursor: next)
    }

    /// The requested page of several listings that follow each other. Its cursor is a listing's index and own cursor.
    func page<Item>(across listings: [Call<Page<Item>>], cursor: String) async throws -> Page<Item> {
        let given = query[cursor].flatMap(Base64URL.decode) ?? [0]
        var own: String? = given.count > 1 ? Base64URL.encode(given.dropFirst()) : nil
        var items: [Item] = []
        for index in listings.indices.dropFirst(Int(given[0])) {
            if items.count < Self.rows {
                let part = try await ask(listings[index].asking("limit", Self.rows - items.count).asking("cursor", own))
                items += part.items
                own = part.nextCursor
                if own == nil { continue }
            }
            return Page(
                items: items, nextCursor: Base64URL.encode([UInt8(index)] + (own.flatMap(Base64URL.decode) ?? [])))
        }
        return Page(items: items)
    }

    /// A listing from its beginning, in at most so many of the API's largest pages. It has a cursor if there is more.
    func all<Item>(of listing: Call<Page<Item>>, pages: Int) async throws -> Page<Item> {
        var all = Page<Item>(items: [])
        for _ in 0..<pages {
            let part = try await ask(listing.asking("limit", CommonLimits.pageItems).asking("cursor", all.nextCursor))
            all.items += part.items
            all.nextCursor = part.nextCursor
            if part.nextCursor == nil { break }
        }
        return all
    }

    /// The first page of a listing, as large as the API allows.
    func items<Item>(of listing: Call<Page<Item>>) async throws -> [Item] {
        try await ask(listing.asking("limit", CommonLimits.pageItems)).items
    }
}

/// Values and tables that several pages show.
extension HTML {
    static let leaderMissing: HTML = .note(
        "Not every shard has a leader that this node can reach, or an upgrade is not finished. So this part is not available now."
    )

    static func section(_ title: String, id: String, _ content: HTML) -> HTML {
        "<section id=\"\(id)\" class=\"card\"><h2>\(title)</h2>\(content)</section>"
    }

    /// One of several views of a list: a link, unless it is the one that is shown.
    static func view(_ label: String, query: String, isShown: Bool) -> HTML {
        isShown ? "<b aria-current=\"true\">\(label)</b>" : "<a href=\"?\(query)\">\(label)</a>"
    }

    static func user(_ name: String) -> HTML { "<a href=\"/dashboard/users/\(name)\">\(name)</a>" }

    static func time(_ time: Date) -> HTML { "\(String(Timestamp(time).text.prefix(19)).replacing("T", with: " "))" }

    static func validTo(_ end: Date?) -> HTML { end.map(time) ?? pill("current", "good") }

    static func verdict(
        _ verdict: String, in service: String, conditional: Bool, flags: [String]?, _ more: [String: JSONValue]
    ) -> HTML {
        var fields: [String: JSONValue] = more
        fields["flags"] = flags.map { .string($0.joined(separator: " ")) }
        return
            "<b>\(PlainWords.verdict(verdict, in: service))</b>\(conditional ? " (follows the checker)" as HTML : "")\(fields.isEmpty ? "" : details(fields, in: service))"
    }

    private static func details(_ details: [String: JSONValue], in service: String?) -> HTML {
        wrapping(
            details.sorted { $0.key < $1.key }.map { name, value -> HTML in
                let label: String = PlainWords.phrase(name)
                if case .integer(let number) = value { return "\(label): \(Int(number))" }
                return "\(label): \(name == "verdict" ? PlainWords.verdict(value.text, in: service) : value.text)"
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
                verdict(
                    item.verdict, in: item.service, conditional: item.followsChecker, flags: item.flags, item.details),
                status,
                time(item.at), item.note.map { wrapping(["\($0)"]) } ?? "",
            ]
        }
    }

    /// - Parameter namesVolunteer: `false` on the volunteer's own page.
    static func events(_ events: [Event], _ visit: Visit, namesVolunteer: Bool = true) async -> HTML {
        let names = await VolunteerNames(events.compactMap { $0.fields["client"]?.text }, visit)
        let heads = ["time", "event", "question"] + (namesVolunteer ? ["volunteer"] : []) + ["details"]
        return table(heads, events) { event in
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
            return [time(event.at), "\(PlainWords.phrase(event.kind))"] + named.dropLast(namesVolunteer ? 0 : 1) + [
                details(rest, in: event.fields["service"]?.text)
            ]
        }
    }
}
