import API
import Cryptography
import Foundation

/// The console's picture of a network, as one HTML file that loads nothing.
package enum NetworkFile {
    package static func bytes(of network: DatasetNetwork) throws -> [UInt8] {
        // One script holds all modules, so their imports of each other are left out.
        let modules: [Substring] = ["words.js", "layout.js", "picture.js"]
            .flatMap { Assets.text(of: $0).split(separator: "\n") }.filter { !$0.hasPrefix("import ") }
        let script: String = """
            \(modules.joined(separator: "\n"))
            new Picture(document.getElementById("picture"), "follows").show(JSON.parse(document.getElementById("data").textContent));
            """
        let style = ["style.css", "console.css", "picture.css"].map(Assets.text).joined()
        // Without `<`, no text can end the element.
        let json: [UInt8] = try JSONEncoder().encode(network).flatMap {
            $0 == UInt8(ascii: "<") ? Array(#"\u003c"#.utf8) : [$0]
        }
        let data = String(decoding: json, as: UTF8.self)
        let title: String = HTML.escaped(network.title)
        let page: String = """
            <!doctype html><html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
            <meta http-equiv="Content-Security-Policy" content="default-src 'none'; base-uri 'none'; form-action 'none'; \
            script-src \(source(script)); style-src \(source(style))"><meta name="referrer" content="no-referrer">
            <title>\(title)</title><style>\(style)</style></head><body><main><div class="title"><h1>\(title)</h1></div>
            <section class="card"><h2>Who follows whom</h2><div id="picture"></div><noscript>The picture needs JavaScript.</noscript></section></main>
            <script id="data" type="application/json">\(data)</script>
            <script type="module">\(script)</script></body></html>

            """
        return Array(page.utf8)
    }

    /// Lets a content security policy admit exactly this text.
    private static func source(_ text: String) -> String {
        "'sha256-\(Data(SHA256.hash(Array(text.utf8))).base64EncodedString())'"
    }
}
