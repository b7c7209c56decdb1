import ShardStore
import Testing

@Suite("A deferred migration step")
struct DeferredMigrationTests {
    private static let steps = [ShardFile.positionTable + "CREATE TABLE old(a);", ShardFile.clusterColumn]
    private static let deferred = "CREATE TABLE new(b); CREATE INDEX new_b ON new(b); CREATE INDEX old_a ON old(a);"
    private let previous = Migrations(applicationID: 1, steps: steps)
    private let current = Migrations(
        applicationID: 1, steps: steps,
        deferredSteps: [deferred])

    @Test("both programs open the file until the step runs; then earlier statements write to the real table")
    func runsLater() throws {
        let before = try ShardFile(path: nil, shard: 1, migrations: current).connection.image()
        _ = try ShardFile(image: before, shard: 1, migrations: previous)
        let file = try ShardFile(image: before, shard: 1, migrations: current)
        let insert = { try file.sql.run("INSERT INTO new VALUES(7)") }
        // Compiled while the table is temporary.
        _ = try insert()

        try file.openTransaction()
        try current.runDeferredSteps(1, on: file.connection)
        _ = try insert()
        try current.runDeferredSteps(1, on: file.connection)
        try file.commit(applied: 1)

        let after = try file.connection.image()
        #expect(try ShardFile(image: after, shard: 1, migrations: current).connection.number("SELECT b FROM new") == 7)
        #expect(throws: StoreError.self) { try ShardFile(image: after, shard: 1, migrations: previous) }
    }

    @Test("a second deferred step waits in the same way, after the first has run")
    func secondStep() throws {
        let next = Migrations(
            applicationID: 1, steps: Self.steps, deferredSteps: [Self.deferred, "CREATE TABLE newer(c);"])
        let file = try ShardFile(path: nil, shard: 1, migrations: next)
        let insert = { try file.sql.run("INSERT INTO newer VALUES(8)") }
        // Compiled while the table is temporary.
        _ = try insert()
        try next.runDeferredSteps(1, on: file.connection)
        #expect(try file.connection.number("SELECT count(*) FROM newer") == 0)
        _ = try ShardFile(image: file.connection.image(), shard: 1, migrations: current)

        try next.runDeferredSteps(2, on: file.connection)
        _ = try insert()
        let after = try file.connection.image()
        #expect(try ShardFile(image: after, shard: 1, migrations: next).connection.number("SELECT c FROM newer") == 8)
        #expect(throws: StoreError.self) { try ShardFile(image: after, shard: 1, migrations: current) }
    }
}
