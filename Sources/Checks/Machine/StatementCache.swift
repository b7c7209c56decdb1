import Coding
import ShardStore

/// A value that can be a parameter of a statement.
protocol StatementParameter {
    func bind(to statement: Statement, at position: Int32)
}

extension Int: StatementParameter {
    func bind(to statement: Statement, at position: Int32) { statement.bind(position, self) }
}

extension Int64: StatementParameter {
    func bind(to statement: Statement, at position: Int32) { statement.bind(position, self) }
}

extension String: StatementParameter {
    func bind(to statement: Statement, at position: Int32) { statement.bind(position, self) }
}

extension [UInt8]: StatementParameter {
    func bind(to statement: Statement, at position: Int32) { statement.bind(position, self) }
}

/// Runs SQL that is compiled at its first use. A shard that never uses a feature does not pay for its statements.
final class StatementCache {
    private let connection: Connection
    private var compiled: [UnsafePointer<UInt8>: Statement] = [:]

    init(_ connection: Connection) { self.connection = connection }

    /// Returns the number of changed rows.
    @discardableResult
    func run<each Value: StatementParameter>(_ sql: StaticString, _ values: repeat each Value) throws -> Int {
        try bound(sql, repeat each values).run()
        return connection.changes
    }

    func first<Row, each Value: StatementParameter>(
        _ sql: StaticString, _ values: repeat each Value, read: (Statement) throws -> Row
    ) throws -> Row? {
        let statement = try bound(sql, repeat each values)
        defer { statement.reset() }
        return try statement.next() ? try read(statement) : nil
    }

    func all<Row, each Value: StatementParameter>(
        _ sql: StaticString, _ values: repeat each Value, read: (Statement) throws -> Row
    ) throws -> [Row] {
        let statement = try bound(sql, repeat each values)
        defer { statement.reset() }
        var rows: [Row] = []
        while try statement.next() { rows.append(try read(statement)) }
        return rows
    }

    /// Reads rows until `read` returns a value, and returns that value.
    func scan<End, each Value: StatementParameter>(
        _ sql: StaticString, _ values: repeat each Value, read: (Statement) throws -> End?
    ) throws -> End? {
        let statement: Statement = try bound(sql, repeat each values)
        defer { statement.reset() }
        while try statement.next() {
            if let end = try read(statement) { return end }
        }
        return nil
    }

    private func statement(_ sql: StaticString) throws -> Statement {
        if let statement = compiled[sql.utf8Start] { return statement }
        let statement = try connection.prepare(sql.description)
        compiled[sql.utf8Start] = statement
        return statement
    }

    private func bound<each Value: StatementParameter>(
        _ sql: StaticString, _ values: repeat each Value
    ) throws -> Statement {
        let statement = try statement(sql)
        var position: Int32 = 0
        for value in repeat each values {
            position += 1
            value.bind(to: statement, at: position)
        }
        return statement
    }
}

extension Statement {
    func bind(_ position: Int32, record: some Coded) { bind(position, record.encoded()) }

    /// Runs a query whose first column holds an encoded record.
    func records<Record: Coded>(of type: Record.Type) throws -> [Record] {
        var rows: [[UInt8]] = []
        while try next() { rows.append(blob(0)) }
        return try rows.map { try Record(encoded: $0) }
    }
}
