/// A value that fits one column: it can be a parameter of a statement, and be read from a row.
///
/// Reading checks the value, not its storage class. The tables are `STRICT`, so SQLite does that.
@usableFromInline
package protocol ColumnValue {
    /// Takes exactly one parameter.
    func bind(to parameters: inout StatementParameters)
    /// `nil` if no value of this type is stored like that.
    static func read(_ column: StoredColumn) -> Self?
}

/// A type that is stored as a simpler one. An enum with raw values needs no code for it.
@usableFromInline
package protocol ColumnProxy: ColumnValue {
    associatedtype Stored: ColumnValue

    var columnValue: Stored { get }
    init?(columnValue: Stored)
}

extension ColumnProxy {
    @inlinable
    package func bind(to parameters: inout StatementParameters) { columnValue.bind(to: &parameters) }

    @inlinable
    package static func read(_ column: StoredColumn) -> Self? { Stored.read(column).flatMap { Self(columnValue: $0) } }
}

extension ColumnProxy where Self: RawRepresentable, Stored == RawValue {
    @inlinable
    package var columnValue: RawValue { rawValue }

    @inlinable
    package init?(columnValue: RawValue) { self.init(rawValue: columnValue) }
}

extension Int64: ColumnValue {
    @inlinable
    package func bind(to parameters: inout StatementParameters) { parameters.append(self) }

    @inlinable
    package static func read(_ column: StoredColumn) -> Self? { column.integer }
}

extension Int: ColumnValue {
    @inlinable
    package func bind(to parameters: inout StatementParameters) { parameters.append(Int64(self)) }

    @inlinable
    package static func read(_ column: StoredColumn) -> Self? { Int(exactly: column.integer) }
}

extension UInt8: ColumnValue {
    @inlinable
    package func bind(to parameters: inout StatementParameters) { parameters.append(Int64(self)) }

    @inlinable
    package static func read(_ column: StoredColumn) -> Self? { UInt8(exactly: column.integer) }
}

extension UInt16: ColumnValue {
    @inlinable
    package func bind(to parameters: inout StatementParameters) { parameters.append(Int64(self)) }

    @inlinable
    package static func read(_ column: StoredColumn) -> Self? { UInt16(exactly: column.integer) }
}

/// Stored with its bits as a signed number, so values from 2^63 sort first.
extension UInt64: ColumnValue {
    @inlinable
    package func bind(to parameters: inout StatementParameters) { parameters.append(Int64(bitPattern: self)) }

    @inlinable
    package static func read(_ column: StoredColumn) -> Self? { UInt64(bitPattern: column.integer) }
}

extension Bool: ColumnValue {
    @inlinable
    package func bind(to parameters: inout StatementParameters) { parameters.append(self ? 1 : 0 as Int64) }

    @inlinable
    package static func read(_ column: StoredColumn) -> Self? {
        let number: Int64 = column.integer
        return number == 0 || number == 1 ? number == 1 : nil
    }
}

extension String: ColumnValue {
    @inlinable
    package func bind(to parameters: inout StatementParameters) { parameters.append(self) }

    @inlinable
    package static func read(_ column: StoredColumn) -> Self? { String(validating: column.bytes, as: UTF8.self) }
}

extension [UInt8]: ColumnValue {
    @inlinable
    package func bind(to parameters: inout StatementParameters) { parameters.append(self) }

    @inlinable
    package static func read(_ column: StoredColumn) -> Self? { Array(column.bytes) }
}

/// `nil` is `NULL`.
extension Optional: ColumnValue where Wrapped: ColumnValue {
    @inlinable
    package func bind(to parameters: inout StatementParameters) { parameters.append(orNull: self) }

    @inlinable
    package static func read(_ column: StoredColumn) -> Wrapped?? {
        if column.isNull { return .some(nil) }
        guard let value = Wrapped.read(column) else { return .none }
        return .some(value)
    }
}

extension StatementParameters {
    /// A function of its own, which must not be inlined. When two threads first use an optional type at once, Swift 6.3.1 can
    /// hand one of them metadata without a size, and a copy then overwrites its stack. This function is given only the wrapped
    /// type, so it asks the runtime for the optional one, and that waits until the metadata are complete.
    @inlinable @inline(never)
    mutating func append<Wrapped: ColumnValue>(orNull value: Wrapped?) {
        if let value { value.bind(to: &self) } else { appendNull() }
    }
}
