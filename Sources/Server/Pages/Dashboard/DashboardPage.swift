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
    /// Whether the sections contain ``ConsoleSetup/checking``.
    var hasChecking: Bool = false
    var otherNodes: [OtherNode] = []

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

    /// `live.js` shows it while the page cannot be read again. The links must be there already, because the node is gone by then.
    private var stale: HTML {
        guard isLive else { return "" }
        let links: [HTML] = otherNodes.sorted { ClusterReport.precedes($0.name, $1.name) }.map {
            " <a href=\"\($0.origin)\">\($0.name)</a>"
        }
        let others: HTML = links.isEmpty ? "" : " Open it on another node:\(links)"
        return "<p id=\"stale\" role=\"alert\" hidden><b id=\"stale-since\"></b>\(others)</p>"
    }

    private func html(menu: HTML) -> HTML {
        """
        <!doctype html><html lang="en"><head><meta charset="utf-8">
        <meta name="viewport" content="width=device-width, initial-scale=1"><title>\(title) · dmcheck</title>
        <link rel="icon" href="/assets/icon.svg"><link rel="stylesheet" href="/assets/style.css">
        <link rel="stylesheet" href="/assets/console.css"><link rel="stylesheet" href="/assets/dataset.css">
        <link rel="stylesheet" href="/assets/picture.css"><link rel="stylesheet" href="/assets/ring.css">
        <script src="/assets/requirements.js" defer></script><script type="module" src="/assets/console.js"></script></head>
        <body><header><span class="brand"><img src="/assets/icon.svg" alt="">dmcheck</span>\(menu)</header>
        <main\(isLive ? " data-live" : "")><div class="title"><h1 data-title="\(title)">\(title)</h1>\(labels)</div>
        <div id="messages"><p id="notice" role="alert" data-own></p>\(stale)</div>\(sections)</main><footer class="note">\(isLive ? "Times in tables are in UTC." : "")</footer></body></html>

        """
    }
}
