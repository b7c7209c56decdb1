import Foundation
import LocalCluster
import Testing
import dmcheck_chaos

@Suite("The clocks of the chaos run")
struct FakeClocksTests {
    @Test("a running program sees its clock move ahead, behind and back")
    func moves() async throws {
        let folder: String = URL.temporaryDirectory.appending(path: "clocks-\(UUID())").path
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let clocks = try #require(await FakeClocks.build(in: folder))
        let script: String = "while sleep 0.01; do echo $EPOCHSECONDS; done"
        let child = try ChildProcess(clocks.add("n1") + ["bash", "-c", script], output: .file("\(folder)/times"))
        defer { child.kill() }
        for days in [0.0, 400, -400, 0] {
            try clocks.set("n1", ahead: days * 86_400)
            let isShown: Bool = await poll(within: .seconds(60)) {
                guard let shown = Files.lines("\(folder)/times").last.flatMap({ Double($0) }) else { return false }
                return ((shown - Date().timeIntervalSince1970) / 86_400).rounded() == days
            }
            #expect(isShown, "\(days) days")
        }
    }
}
