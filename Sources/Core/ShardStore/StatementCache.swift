/// The one way to run SQL with parameters or rows. A statement is compiled at its first use, and always reset.
///
/// ```swift
/// try sql.run("UPDATE tasks SET mark = ? WHERE key = ?", mark, key)
/// try sql.first("SELECT uid, mark FROM tasks WHERE key = ?", key) { try (uid: $0[0], mark: $0[1]) }
/// ```
///
/// Whatever a `read` closure throws becomes ``StoreError/corrupt(file:detail:)``, unless it is a ``StoreError``
/// already. So a row that cannot be decoded is the same error in every table.
///
/// The generic methods are inlinable, because other modules could not specialize them otherwise.
@usableFromInline
package final class StatementCache {
    private struct Entry {
        let text: UnsafePointer<UInt8>
        let statement: Statement
    }

    /// More than a shard has statements, so most chains have one entry.
    private static let chainCount: Int = 256

    private let connection: Connection
    /// By the address of the text. The hash function of a `Dictionary` would cost more than binding the values.
    private var chains: [[Entry]] = Array(repeating: [], count: chainCount)

    package init(_ connection: Connection) { self.connection = connection }

    /// Frees the compiled statements.
    func removeAll() { chains = Array(repeating: [], count: Self.chainCount) }

    /// Runs a statement that returns no rows. Returns the number of rows that it changed.
    @inlinable
    @discardableResult
    package func run<each Value: ColumnValue>(
        _ sql: StaticString, _ values: repeat each Value
    ) throws(StoreError) -> Int {
        try statement(sql).bound(repeat each values).run()
    }

    @inlinable
    package func first<Row, each Value: ColumnValue>(
        _ sql: StaticString, _ values: repeat each Value, read: (StoredRow) throws -> Row
    ) throws(StoreError) -> Row? {
        try statement(sql).bound(repeat each values).first(read)
    }

    /// The first column of the first row; `nil` if there is no row or the column is `NULL`.
    @inlinable
    package func value<Result: ColumnValue, each Value: ColumnValue>(
        _ sql: StaticString, _ values: repeat each Value
    ) throws(StoreError) -> Result? {
        try statement(sql).bound(repeat each values).value()
    }

    /// Whether the query has a row.
    @inlinable
    package func exists<each Value: ColumnValue>(
        _ sql: StaticString, _ values: repeat each Value
    ) throws(StoreError) -> Bool {
        try statement(sql).bound(repeat each values).hasRow()
    }

    @inlinable
    package func all<Row, each Value: ColumnValue>(
        _ sql: StaticString, _ values: repeat each Value, read: (StoredRow) throws -> Row
    ) throws(StoreError) -> [Row] {
        try statement(sql).bound(repeat each values).all(read)
    }

    @inlinable
    package func forEach<each Value: ColumnValue>(
        _ sql: StaticString, _ values: repeat each Value, read: (StoredRow) throws -> Void
    ) throws(StoreError) {
        try statement(sql).bound(repeat each values).forEach(read)
    }

    /// Reads rows until `read` returns a value, and returns that value.
    @inlinable
    package func scan<End, each Value: ColumnValue>(
        _ sql: StaticString, _ values: repeat each Value, read: (StoredRow) throws -> End?
    ) throws(StoreError) -> End? {
        try statement(sql).bound(repeat each values).scan(read)
    }

    /// Runs a statement with many parameters, such as one that inserts several rows.
    package func run(_ sql: StaticString, integers: ArraySlice<Int64>) throws(StoreError) {
        let statement = try statement(sql)
        var parameters = statement.beginBinding()
        for integer in integers { parameters.append(integer) }
        try statement.endBinding(parameters)
        _ = try statement.run()
    }

    // MARK: Text that is built at run time

    /// Compiles the text for this call alone.
    package func run<each Value: ColumnValue>(uncached sql: String, _ values: repeat each Value) throws(StoreError) {
        _ = try connection.prepare(sql).bound(repeat each values).run()
    }

    /// Compiles the text for this call alone.
    package func scan<End>(uncached sql: String, read: (StoredRow) throws -> End?) throws(StoreError) -> End? {
        try connection.prepare(sql).scan(read)
    }

    /// Compiles the text for this call alone.
    package func all<Row>(uncached sql: String, read: (StoredRow) throws -> Row) throws(StoreError) -> [Row] {
        try connection.prepare(sql).all(read)
    }

    /// The error for damage that no single row shows, such as a missing one.
    package func damage(_ detail: String) -> StoreError { .corrupt(file: connection.file, detail: detail) }

    /// A `read` closure may run the same text again. It then gets a statement of its own.
    @usableFromInline
    func statement(_ sql: StaticString) throws(StoreError) -> Statement {
        let text: UnsafePointer<UInt8> = sql.utf8Start
        let chain: Int = Int(bitPattern: text) >> 4 & (Self.chainCount - 1)
        for entry in chains[chain] where entry.text == text && !entry.statement.isReading { return entry.statement }
        let statement: Statement = try connection.prepare(sql.description)
        chains[chain].append(Entry(text: text, statement: statement))
        return statement
    }
}
