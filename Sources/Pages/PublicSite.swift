import API
import HTTPServer

/// The page for volunteers and the thanks page. The files in `Assets` are compiled into the program.
package struct PublicSite: Sendable {
    /// Where the page for volunteers looks accounts up.
    private let bluesky: PlatformAddress

    package init(bluesky: PlatformAddress) { self.bluesky = bluesky }

    package var pages: [WebPage] {
        let volunteerPage: [UInt8] = Array(
            String(decoding: PackageResources.volunteer_html, as: UTF8.self)
                .replacing("{{bluesky}}", with: HTML.escaped(bluesky.base)).utf8)
        return [
            WebPage(path: "/volunteer", summary: "The page for volunteers") { _ in
                .text(200, "text/html; charset=utf-8", volunteerPage)
            },
            WebPage(path: "/thanks", summary: "Progress and volunteers") { _ in
                .text(200, "text/html; charset=utf-8", PackageResources.thanks_html)
            },
        ]
    }

    package var files: WebPage {
        WebPage(
            path: "/volunteer/assets/{name}", summary: "A file of the public pages",
            reply: .text("*/*", "A script, a style sheet or an image")
        ) { visit in
            guard let asset = Self.assets[visit.parameters[0]] else { throw HTTPProblem.notFound() }
            return asset
        }
    }

    private static let assets: [String: Answer] = {
        let script = "text/javascript; charset=utf-8"
        return [
            "bluesky.js": .text(200, script, PackageResources.bluesky_js),
            "client.js": .text(200, script, PackageResources.client_js),
            "common.js": .text(200, script, PackageResources.common_js),
            "thanks.js": .text(200, script, PackageResources.thanks_js),
            "volunteer.js": .text(200, script, PackageResources.volunteer_js),
            "icon.svg": .text(200, "image/svg+xml", PackageResources.icon_svg),
            "style.css": .text(200, "text/css; charset=utf-8", PackageResources.style_css),
        ]
    }()

    /// Adds the fields that every answer of the site has.
    package func secured(_ answer: Answer) -> Answer {
        let policy = """
            default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; \
            connect-src 'self' \(bluesky.origin); base-uri 'none'; form-action 'none'; frame-ancestors 'none'
            """
        return
            answer
            .with("Content-Security-Policy", policy)
            .with("X-Content-Type-Options", "nosniff")
            .with("Referrer-Policy", "no-referrer")
    }
}
