import Foundation
import Pages
import Testing

@Suite("The files of the pages")
struct AssetsTests {
    @Test("each file of the folder is compiled in, byte for byte")
    func compiledIn() throws {
        let folder = URL(filePath: #filePath).appending(path: "../../../../Sources/Server/Pages/Assets").standardized
        let names = try FileManager.default.contentsOfDirectory(atPath: folder.path).filter { !$0.hasPrefix(".") }
        try #require(names.contains("volunteer.html"))
        for name in names {
            let bytes = try Data(contentsOf: folder.appending(path: name))
            #expect(Data(Assets.text(of: name).utf8) == bytes, "\(name)")
        }
    }
}
