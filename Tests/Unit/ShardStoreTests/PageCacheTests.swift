import ShardStore
import Testing

@Suite("The page cache of an open file")
struct PageCacheTests {
    @Test("it follows a limit that is set in the middle of a transaction, once that is committed")
    func resizing() throws {
        let folder = try ScratchFolder("page-cache")
        let steps = [ShardFile.positionTable, ShardFile.clusterColumn, "CREATE TABLE t(text TEXT);"]
        let file = try ShardFile(
            path: folder.file("1.db"), shard: 1, migrations: Migrations(applicationID: 5, steps: steps))
        func writeFourMegabytes() throws {
            for _ in 0..<4000 { try file.sql.run("INSERT INTO t VALUES(?)", String(repeating: "a", count: 1000)) }
        }

        for kib in [2048, 256, 2048] {
            try file.openTransaction()
            try writeFourMegabytes()
            try file.limitCache(toKiB: kib)
            try writeFourMegabytes()
            try file.commit(applied: file.committedIndex + 1)
            // The schema and the statements come on top.
            #expect((kib * 9 / 10...kib + 150).contains(file.connection.memoryBytes / 1024))
        }
        #expect(try file.connection.number("SELECT count(*) FROM t") == 24_000)
        try file.check()
    }
}
