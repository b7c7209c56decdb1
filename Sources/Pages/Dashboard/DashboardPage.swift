import API
import Foundation
import HTTPServer
import Values

/// One page of the console, and the frame that all pages share.
///
/// The script `live.js` keeps a page up to date by reading it again. It leaves the elements with `data-own` alone: those
/// hold what a person has typed, or what another script has made.
struct DashboardPage {
    var title: String
    /// Labels next to the title.
    var labels: [HTML] = []
    var sections: [HTML]
    var isLive: Bool = true

    /// - Parameters:
    ///   - menu: `nil` for a page that does not know its visitor.
    ///   - hosts: those that the page may call besides its node.
    func answer(_ status: Int, menu: Menu? = nil, asking hosts: [WebAddress] = []) -> Answer {
        let policy: String = """
            default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; \
            connect-src 'self'\(Set(hosts.map { " \($0.origin)" }).sorted().joined()); base-uri 'none'; form-action 'self'; frame-ancestors 'none'
            """
        return Answer.text(
            status, "text/html; charset=utf-8", Array(html(menu: menu?.html ?? "").markup.utf8)
        )
        .with("Content-Security-Policy", policy)
        .with("X-Content-Type-Options", "nosniff")
        .with("Referrer-Policy", "same-origin")
    }

    private func html(menu: HTML) -> HTML {
        """
        <!doctype html><html lang="en"><head><meta charset="utf-8">
        <meta name="viewport" content="width=device-width, initial-scale=1"><title>\(title) · dmcheck</title>
        <link rel="icon" href="/assets/icon.svg"><link rel="stylesheet" href="/assets/style.css">
        <link rel="stylesheet" href="/assets/console.css"><link rel="stylesheet" href="/assets/dataset.css">
        <link rel="stylesheet" href="/assets/picture.css"><link rel="stylesheet" href="/assets/ring.css">
        <script type="module" src="/assets/console.js"></script></head>
        <body><header><span class="brand"><img src="/assets/icon.svg" alt="">dmcheck</span>\(menu)</header>
        <main\(isLive ? " data-live" : "")><div class="title"><h1>\(title)</h1>\(labels)</div>
        <p id="notice" role="alert" data-own></p>\(sections)</main><footer class="note">\(isLive ? "Times in tables are in UTC." : "")</footer></body></html>

        """
    }
}
