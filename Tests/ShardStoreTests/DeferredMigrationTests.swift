import ShardStore
import Testing

@Suite("A deferred migration step")
struct DeferredMigrationTests {
    private static let steps = [ShardFile.positionTable + "CREATE TABLE old(a);", ShardFile.clusterColumn]
    private let previous = Migrations(applicationID: 1, steps: steps)
    private let current = Migrations(
        applicationID: 1, steps: steps,
        deferredStep: "CREATE TABLE new(b); CREATE INDEX new_b ON new(b); CREATE INDEX old_a ON old(a);")

    @Test("both programs open the file until the step runs; then earlier statements write to the real table")
    func runsLater() throws {
        let before = try ShardFile(path: nil, shard: 1, migrations: current).connection.image()
        _ = try ShardFile(image: before, shard: 1, migrations: previous)
        let file = try ShardFile(image: before, shard: 1, migrations: current)
        let insert = try file.connection.prepare("INSERT INTO new VALUES(7)")

        try file.openTransaction()
        try current.runDeferredStep(on: file.connection)
        try insert.run()
        try current.runDeferredStep(on: file.connection)
        try file.commit(applied: 1)

        let after = try file.connection.image()
        #expect(try ShardFile(image: after, shard: 1, migrations: current).connection.number("SELECT b FROM new") == 7)
        #expect(throws: StoreError.self) { try ShardFile(image: after, shard: 1, migrations: previous) }
    }
}
