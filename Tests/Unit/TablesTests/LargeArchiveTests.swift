import Files
import Foundation
import Packing
import Tables
import Testing

@Suite("The lists of an X archive are read where the archive lies")
struct LargeArchiveTests {
    /// What is left of a file of these bytes, when a hole of `gap` bytes stands before the directory of its archive.
    private static func lists(of bytes: [UInt8], gap: Int = 0) async throws -> [UInt8]? {
        let (file, path) = try ScratchFile.temporary(in: Table.scratch)
        defer { unlink(path) }
        let directory = bytes.firstRange(of: [0x50, 0x4B, 1, 2])?.lowerBound ?? 0
        try file.write(Array(bytes[..<directory]))
        try file.truncate(to: directory + gap)
        let offset = (0..<4).map { UInt8(truncatingIfNeeded: (directory + gap) >> (8 * $0)) }
        try file.write(bytes[directory...].dropLast(6) + offset + [0, 0])
        return try await XArchive.lists(at: path, scratchFolder: Table.scratch).map { try $0.read($0.size, at: 0) }
    }

    @Test("an archive of 3 GiB gives the same small file as one without videos, and nothing private")
    func large() async throws {
        let archive = Packing.zip([
            "data/following.js": #"window.YTD.following.part0 = [{"following":{"accountId":"12"}}]"#,
            "data/follower.js": #"window.YTD.follower.part0 = [{"follower":{"accountId":"14"}}]"#,
            "data/direct-messages.js": "private",
        ])
        let small = try #require(try await Self.lists(of: archive, gap: 3 << 30))
        #expect(try await Table(small, sheet: "follower").accounts == "id:14:14")
        #expect(Packing.text(of: "data/direct-messages.js", in: small) == nil)
        #expect(try await Self.lists(of: archive) == small)
    }

    @Test("a workbook is left as it is")
    func workbook() async throws { #expect(try await Self.lists(of: WorkbookTests.workbook()) == nil) }
}
