import API
import Values

/// The crawls on the first page, each with its state, its stop and its downloads.
struct CrawlList {
    private typealias Crawl = (service: String, read: Int, isRunning: Bool, status: String)

    private let crawls: [Crawl]

    /// The page is of use without them, so it has none if a shard cannot be read.
    init(for visit: Visit) async {
        let services = (try? await visit.source.totals(oldestLeases: 0).services) ?? []
        crawls = services.compactMap { name, counts in
            guard let discovery = counts.discovery, let status = discovery.status else { return nil }
            return (name.text, counts.done, discovery.running == true, status)
        }
    }

    var isEmpty: Bool { crawls.isEmpty }

    var html: HTML {
        guard !crawls.isEmpty else { return "" }
        let table = HTML.table(
            ["crawl", "checked", "state", "download", "action"], crawls, id: { "crawl-\($0.service)" }
        ) {
            ["\($0.service)", "\($0.read)", Self.state($0.status), Self.downloads(of: $0.service), Self.stop($0)]
        }
        return .section("Your crawls", table)
    }

    /// The sentence has its command in quotation marks.
    private static func state(_ status: String) -> HTML {
        let parts = status.split(separator: "\"").enumerated().map { place, text -> HTML in
            place.isMultiple(of: 2) ? "\(String(text))" : "<code>\(String(text))</code>"
        }
        return "<div class=\"sentence\">\(parts)</div>"
    }

    private static func downloads(of service: String) -> HTML {
        func link(_ label: String, _ what: String, _ format: String) -> HTML {
            """
            <a href="/v1/export?service=\(service)&amp;what=\(what)&amp;format=\(format)" \
            download="\(service)-\(what).\(format)">\(label)</a>
            """
        }
        let links = [
            link("Follows", "follows", "csv"), link("Accounts", "accounts", "csv"),
            link("GraphML", "follows", "graphml"),
        ]
        return "\(links[0]), \(links[1]), \(links[2])"
    }

    private static func stop(_ crawl: Crawl) -> HTML {
        guard crawl.isRunning else { return "" }
        return .button(
            "Stop", call: "POST /v1/services/\(crawl.service)/stop",
            asking:
                "The accounts that this crawl has found are not read any more. Its results stay, and it can be continued.",
            about: crawl.service)
    }
}
