import API
import HTTPServer
import Values

/// The page for volunteers and the thanks page.
package struct PublicSite: Sendable {
    /// What an app shows below the title in its card of a link, unless the organiser has set `publicAbout`.
    private static let usualDescription: String =
        "Your browser can help to check a list of Bluesky accounts. You need no account, and there is nothing to install."

    /// Where the page for volunteers looks accounts up.
    private let bluesky: WebAddress
    /// The origins of the other nodes, at which a tab continues if this node fails.
    private let otherNodes: @Sendable () -> [String]

    package init(bluesky: WebAddress, otherNodes: @escaping @Sendable () -> [String]) {
        self.bluesky = bluesky
        self.otherNodes = otherNodes
    }

    package func pages(settings: @escaping @Sendable () -> ClusterSettings) -> [WebPage] {
        [
            WebPage(path: "/volunteer", summary: "The page for volunteers") { _ in
                page(Assets.text(of: "volunteer.html"), settings())
            },
            WebPage(path: "/thanks", summary: "Progress and volunteers") { _ in
                page(Assets.text(of: "thanks.html"), settings())
            },
        ]
    }

    /// Fills the placeholders of the form `{{name}}`.
    private func page(_ template: String, _ settings: ClusterSettings) -> Answer {
        let paragraphs = settings.publicAbout.split(whereSeparator: \.isNewline).map(String.init)
        let about: [HTML] = paragraphs.map { "<p class=\"lead about\">\($0)</p>" }
        let description = paragraphs.isEmpty ? Self.usualDescription : paragraphs.joined(separator: " ")
        let values: [Substring: HTML] = [
            "bluesky": "\(bluesky.base)", "about": "\(about)", "nodes": "\(otherNodes().joined(separator: " "))",
            "title": "\(settings.publicTitle.isEmpty ? "Lend us a browser tab" : settings.publicTitle)",
            "thanks": "\(settings.publicTitle.isEmpty ? "Thanks" : "Thanks: " + settings.publicTitle)",
            "description": "\(description)",
            "asker": settings.publicTitle.isEmpty ? "" : "<p class=\"lead about\">\(settings.publicTitle)</p>",
        ]
        let text: String = template.replacing(/\{\{(\w+)\}\}/) {
            values[$0.1]?.markup ?? ""
        }
        return .text(200, "text/html; charset=utf-8", Array(text.utf8))
    }

    /// Adds the security headers that every answer of the site has.
    package func secured(_ answer: Answer) -> Answer {
        let origins: String = ([bluesky.origin] + otherNodes()).joined(separator: " ")
        let policy = """
            default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; \
            connect-src 'self' \(origins); base-uri 'none'; form-action 'none'; frame-ancestors 'none'
            """
        return
            answer
            .with("Content-Security-Policy", policy)
            .with("X-Content-Type-Options", "nosniff")
            .with("Referrer-Policy", "no-referrer")
    }
}
