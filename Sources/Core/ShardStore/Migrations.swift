/// The append-only list of schema migrations for one kind of file.
package struct Migrations: Sendable {
    /// Identifies the kind of file (SQLite's `application_id`).
    private let applicationID: Int32
    /// The step at index `n` migrates from version `n`. A released step never changes.
    private let steps: [String]
    /// Last steps that wait for ``runDeferredSteps(_:on:)``, so that the previous program can still open the file.
    ///
    /// They may only create tables and indexes. Until a step runs, its tables exist as temporary tables: statements can
    /// be prepared and find nothing. Its indexes of older tables are created at once, which the previous program accepts.
    private let deferredSteps: [String]

    /// Runs after the steps, for a change that the version number does not show. It must detect whether it is needed.
    private let conversion: Conversion?

    package typealias Conversion = @Sendable (Connection) throws(StoreError) -> Void

    package init(applicationID: Int32, steps: [String], deferredSteps: [String] = [], conversion: Conversion? = nil) {
        self.conversion = conversion
        self.applicationID = applicationID
        self.steps = steps
        self.deferredSteps = deferredSteps.map { $0.replacing(" INDEX ", with: " INDEX IF NOT EXISTS ") }
    }

    /// Gives the first `count` deferred steps real tables in the open transaction. Does nothing the second time.
    package func runDeferredSteps(_ count: Int, on connection: Connection) throws(StoreError) {
        guard count > 0 else { return }
        let done: Int = Int(try connection.number("PRAGMA user_version")) - steps.count
        guard done < count else { return }
        let anyTable = "SELECT name FROM sqlite_temp_schema WHERE type = 'table'"
        while case let table = try connection.text(anyTable), !table.isEmpty {
            try connection.execute("DROP TABLE temp.\(table)")
        }
        for step in deferredSteps[done..<count] { try connection.execute(step) }
        try createTemporaryTables(after: count, on: connection)
        try connection.execute("PRAGMA user_version = \(steps.count + count)")
    }

    private func createTemporaryTables(after done: Int, on connection: Connection) throws(StoreError) {
        for step in deferredSteps.dropFirst(done) {
            try connection.execute(step.replacing("CREATE TABLE", with: "CREATE TEMP TABLE"))
        }
    }

    /// Runs the missing steps and then `claim`, in one transaction. `claim` checks that this is the expected file. O(1)
    /// if the file is up to date.
    ///
    /// - Throws: ``StoreError`` if the file cannot be used or `claim` rejects it. The file is unchanged then.
    func run(
        on connection: Connection, claim: ((Connection) throws(StoreError) -> Void)? = nil
    ) throws(StoreError) {
        let version = Int(try connection.number("PRAGMA user_version"))
        let found = Int32(truncatingIfNeeded: try connection.number("PRAGMA application_id"))
        if version == 0 && found == 0 {
            guard try connection.number("SELECT count(*) FROM sqlite_schema") == 0 else {
                throw .foreign(file: connection.file, detail: "it has tables of another program")
            }
        } else if found != applicationID {
            throw .foreign(file: connection.file, detail: "it is not a file of this kind")
        }
        guard version >= 0 else { throw .corrupt(file: connection.file, detail: "its format is \(version)") }
        let newest = steps.count + deferredSteps.count
        guard version <= newest else { throw .tooNew(file: connection.file, version: version) }
        guard version < newest || claim != nil else { return }
        try connection.execute("BEGIN IMMEDIATE")
        do {
            if version < steps.count {
                for step in steps[version...] { try connection.execute(step) }
                try connection.execute("PRAGMA application_id = \(applicationID)")
                try connection.execute("PRAGMA user_version = \(steps.count)")
            }
            try conversion?(connection)
            try createTemporaryTables(after: max(0, version - steps.count), on: connection)
            try claim?(connection)
        } catch {
            // Report the original error. If the rollback fails, closing the connection ends the transaction.
            try? connection.execute("ROLLBACK")
            throw error
        }
        try connection.execute("COMMIT")
    }
}
