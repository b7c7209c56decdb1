import Foundation
import TestSupport
import Testing

extension RealNodes {
    @Suite("check removes saved work that may be too old")
    struct ExpiredWorkTests {
        @Test("work from over a week ago or from the future is removed, and yesterday's stays")
        func expired() async throws {
            try await RandomWorld.with(seed: 1, accounts: 0) { world in
                let files: FileManager = .default
                let parent: String = world.path("state/dmcheck")
                for (name, days) in [("old", -8.0), ("recent", -1.0), ("ahead", 2.0)] {
                    let folder: String = "\(parent)/check-\(name)"
                    try files.createDirectory(atPath: folder, withIntermediateDirectories: true)
                    try files.setAttributes([.modificationDate: Date() + days * 86_400], ofItemAtPath: folder)
                }
                try await world.run("check @me.example")
                let left: [String] = try files.contentsOfDirectory(atPath: parent).filter { $0.hasPrefix("check-") }
                #expect(left == ["check-recent"])
            }
        }
    }
}
