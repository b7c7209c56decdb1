import Foundation
import Pages
import Testing

@Suite("The files of the pages")
struct AssetsTests {
    @Test("each file is compiled in under its own name, byte for byte", arguments: ["Console", "Shared", "Volunteer"])
    func compiledIn(part: String) throws {
        let assets = URL(filePath: #filePath).appending(path: "../../../../Sources/Server/Pages/Assets").standardized
        let folder = assets.appending(path: part)
        let names = try FileManager.default.contentsOfDirectory(atPath: folder.path).filter { !$0.hasPrefix(".") }
        try #require(!names.isEmpty)
        for name in names {
            let bytes = try Data(contentsOf: folder.appending(path: name))
            #expect(Data(Assets.text(of: name).utf8) == bytes, "\(name)")
        }
    }
}
