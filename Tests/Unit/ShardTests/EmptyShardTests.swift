import Foundation
import Shard
import ShardStore
import Testing

@Suite("An empty shard")
struct EmptyShardTests {
    @Test("does not keep the pages and statements of its creation in memory")
    func memory() throws {
        let folder = FileManager.default.temporaryDirectory.path + "/dmcheck-\(UUID())"
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: folder) }
        #expect(try Shards(folder: folder)[1].file.connection.memoryBytes < 250 << 10)
    }
}
