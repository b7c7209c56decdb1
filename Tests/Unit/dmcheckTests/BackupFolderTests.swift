import Foundation
import Testing
import dmcheck

@Suite("A folder of backups")
struct BackupFolderTests {
    @Test("only old backups of the same cluster go, and the new one stays although a wrong clock made a later one")
    func keeps() throws {
        let path = FileManager.default.temporaryDirectory.path + "/backups \(UUID().uuidString)"
        defer { try? FileManager.default.removeItem(atPath: path) }
        #expect(try BackupFolder(path, isDemanded: false) == nil)
        let folder = try #require(try BackupFolder(path, isDemanded: true))
        func file(_ day: Int, of cluster: String = "aaaaaaaa11") -> String {
            folder.file(ofCluster: cluster, at: "2020-01-\(day)T03:00:00.000Z")
        }
        let kept = [file(12), file(13), file(30), file(10, of: "bbbbbbbb22"), "\(path)/dmcheck-aaaaaaaa-mine.backup"]
        let gone = [file(10), file(11), file(11) + ".part"]
        for name in kept + gone { try Data().write(to: URL(filePath: name)) }
        try folder.keep(3, upTo: file(13))
        #expect((kept + gone).filter(FileManager.default.fileExists) == kept)
        try folder.keep(1, upTo: file(13))
        #expect(kept.filter(FileManager.default.fileExists) == [file(13)] + kept.suffix(2))
    }
}
