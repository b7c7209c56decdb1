import Foundation

/// The README or a page of the manual, as far as the tests read Markdown.
struct ManualPage {
    static let root = URL(filePath: #filePath).appending(path: "../../../../..").standardized
    static let folder = root.appending(path: "Sources/Manual")

    let file: URL
    /// The lines outside of fenced blocks.
    private(set) var prose: [String] = []
    private var fenced: [(language: String, text: String)] = []

    init(_ name: String) throws {
        try self.init(file: (name == "README.md" ? Self.root : Self.folder).appending(path: name))
    }

    private init(file: URL) throws {
        self.file = file
        var isFenced = false
        for line in try String(contentsOf: file, encoding: .utf8).components(separatedBy: "\n") {
            let bare = line.drop { $0 == " " }
            if bare.hasPrefix("```") {
                isFenced.toggle()
                if isFenced { fenced.append((String(bare.dropFirst(3)), "")) }
            } else if isFenced {
                fenced[fenced.count - 1].text += line + "\n"
            } else {
                prose.append(line)
            }
        }
    }

    /// The README first.
    static func all() throws -> [ManualPage] {
        let pages = try FileManager.default.contentsOfDirectory(atPath: folder.path).filter { $0.hasSuffix(".md") }
        return try [ManualPage("README.md")] + pages.sorted().map { try ManualPage(file: folder.appending(path: $0)) }
    }

    var name: String { file.lastPathComponent }
    var languages: Set<String> { Set(fenced.map(\.language)) }

    func blocks(_ language: String) -> [String] { fenced.filter { $0.language == language }.map(\.text) }

    /// The targets of its links and pictures.
    var links: [String] {
        prose.flatMap { $0.components(separatedBy: "](").dropFirst().map { String($0.prefix { $0 != ")" }) } }
    }

    /// The anchors that GitHub gives its headings.
    var anchors: [String] {
        prose.filter { $0.hasPrefix("#") }.map { heading in
            let words = heading.drop { $0 == "#" || $0 == " " }.lowercased()
            return words.filter { $0.isLetter || $0.isNumber || " -_".contains($0) }.replacing(" ", with: "-")
        }
    }
}
