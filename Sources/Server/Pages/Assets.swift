import API
import HTTPServer
import PageFiles

/// The files in `Assets`, which are compiled into the program.
package enum Assets {
    /// What is served as it is, by the ending of its name. The HTML files are templates.
    private static let contentTypes: [String: String] = [
        ".js": "text/javascript; charset=utf-8", ".css": "text/css; charset=utf-8", ".svg": "image/svg+xml",
    ]

    package static func page(at path: RoutePath, _ summary: String) -> WebPage {
        WebPage(path: path, summary: summary, reply: .text("*/*", "A script, a style sheet or an image")) { visit in
            let name = visit.parameters[0]
            guard let type = contentTypes.first(where: { name.hasSuffix($0.key) })?.value, let text = find(name) else {
                throw HTTPProblem.notFound()
            }
            return .text(200, type, Array(text.utf8))
        }
    }

    /// The text of a file that the program itself names.
    package static func text(of name: String) -> String {
        guard let text = find(name) else { preconditionFailure("PageFiles.c lists \(name)") }
        return text
    }

    private static func find(_ name: String) -> String? {
        // C would take the name to end at a zero byte.
        name.utf8.contains(0) ? nil : page_file(name).map(String.init(cString:))
    }
}
