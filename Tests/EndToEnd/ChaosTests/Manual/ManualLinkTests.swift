import Foundation
import Testing

@Suite("The links of the README and the manual")
struct ManualLinkTests {
    private let pages: [ManualPage]

    init() throws { pages = try ManualPage.all() }

    @Test("the example of the Swift client is the one that the build compiles")
    func example() throws {
        let file = ManualPage.root.appending(path: "Tests/Fixtures/Releases/Names/ScopedExample.swift")
        let page = try String(contentsOf: ManualPage.folder.appending(path: "API.md"), encoding: .utf8)
        #expect(page.contains("```swift\n\(try String(contentsOf: file, encoding: .utf8))```"))
    }

    /// The package installs the pages without the rest of the repository, so no link may lead there.
    @Test("each leads to a page of the manual, and to a heading that is there once")
    func links() {
        for page in pages {
            for link in page.links where !link.hasPrefix("https://") {
                let parts = link.components(separatedBy: "#")
                let file =
                    parts[0].isEmpty ? page.file : page.file.deletingLastPathComponent().appending(path: parts[0])
                if file.pathExtension == "png", file.deletingLastPathComponent().path == ManualPage.folder.path {
                    #expect(FileManager.default.fileExists(atPath: file.path), "\(page.name): \(link)")
                    continue
                }
                guard let target = pages.first(where: { $0.file.path == file.path }) else {
                    Issue.record("\(page.name): \(link) is no page of the manual")
                    continue
                }
                for anchor in parts.dropFirst() {
                    #expect(target.anchors.count { $0 == anchor } == 1, "\(page.name): the heading of \(link)")
                }
            }
            let unchecked = page.prose.filter { $0.contains("<doc:") || $0.contains("]: ") || $0.contains("href=") }
            #expect(unchecked.isEmpty, "\(page.name): write links as [text](target)")
        }
    }

    @Test("the README leads to the manual's index, and that to every page")
    func contents() throws {
        #expect(pages[0].links.contains("Sources/Manual/README.md"))
        let index = try #require(pages.dropFirst().first { $0.name == "README.md" })
        for page in pages where page.name != index.name { #expect(index.links.contains(page.name)) }
    }

    @Test("every alert names the runbook that lists it")
    func alerts() throws {
        let runbooks = try ManualPage("Runbooks.md")
        let sections = runbooks.prose.joined(separator: "\n").components(separatedBy: "\n#")
        let rules = try String(contentsOf: ManualPage.root.appending(path: "cluster/alerts.yml"), encoding: .utf8)
            .components(separatedBy: "- alert: ").dropFirst()
        #expect(!rules.isEmpty)
        for rule in rules {
            let name = rule.prefix { $0 != "\n" }
            let anchor = zip(runbooks.anchors, sections).first { $1.contains(name) }?.0
            #expect(rule.contains("runbook: \(anchor ?? "(no section lists it)")\n"), "\(name)")
        }
    }
}
