import Foundation
import Testing
import dmcheck_chaos

@Suite("The chaos run finds libfaketime")
struct FakeClocksTests {
    @Test(
        "in the folder of each system, and prefers the one for 64 bits",
        arguments: [
            ["lib/x86_64-linux-gnu/faketime"], ["lib/aarch64-linux-gnu/faketime"], ["lib/faketime"],
            ["lib64/libfaketime"],
            ["lib64/faketime", "lib/faketime"], [],
        ] as [[String]])
    func found(folders: [String]) throws {
        let prefix = URL.temporaryDirectory.appending(path: "faketime-\(UUID())")
        defer { try? FileManager.default.removeItem(at: prefix) }
        let files = folders.map { prefix.appending(path: "\($0)/libfaketimeMT.so.1") }
        for file in files {
            try FileManager.default.createDirectory(
                at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
            try Data().write(to: file)
        }
        #expect(FakeClocks.find(below: [prefix.path])?.library == files.first?.path)
    }
}
