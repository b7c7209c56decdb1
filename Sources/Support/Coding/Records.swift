// A record lists its fields once, in a function that builds the record. When decoding, each call of the coder reads a
// field and returns it. When encoding, it takes the field from the existing record, writes it and returns it too. So a
// later field can depend on an earlier one, in both directions.

/// A struct with numbered fields. To add a field, give it a number that was never used.
///
/// ```swift
/// static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
///     try Self(name: coder.field(1, \.name), limit: coder.field(2, \.limit))
/// }
/// ```
@usableFromInline
package protocol NumberedRecord: Numbered {
    /// Lists the fields, in any order. It must not throw for an existing record: validate with `coder.require`.
    static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self
}

extension NumberedRecord {
    @inlinable
    package func write(to writer: inout ByteWriter) {
        writer.sortingFields { writer in
            var coder = NumberedCoder(record: self, message: .absent)
            swap(&coder.writer, &writer)
            do { _ = try Self.code(&coder) } catch { cannotEncode(Self.self, error) }
            swap(&coder.writer, &writer)
        }
    }

    @inlinable
    package init(from reader: inout ByteReader) throws(CodingError) {
        var coder = NumberedCoder<Self>(record: nil, message: reader.message())
        self = try Self.code(&coder)
    }
}

/// Reads or writes the fields of a ``NumberedRecord``.
@usableFromInline
package struct NumberedCoder<Record>: ~Copyable {
    @usableFromInline let record: Record?
    @usableFromInline let message: Field
    @usableFromInline var writer = ByteWriter()

    @inlinable
    init(record: Record?, message: Field) {
        self.record = record
        self.message = message
    }

    /// A field that is left out if it is zero, empty or `nil`.
    @inlinable
    package mutating func field<Value: Coded>(_ number: Int, _ get: (Record) -> Value) throws(CodingError) -> Value {
        guard let value = record.map(get) else { return try message.field(number) }
        writer.field(number, value)
        return value
    }

    /// A list with one field for each element. Use it for texts and for numbered records.
    @inlinable
    package mutating func repeated<Value: Coded>(
        _ number: Int, _ get: (Record) -> [Value]
    ) throws(CodingError) -> [Value] {
        guard let values = record.map(get) else { return try message.repeated(number) }
        writer.repeated(number, values)
        return values
    }

    /// A list in one field, without a count. Use it for numbers and for packed records.
    @inlinable
    package mutating func rows<Row: Coded>(_ number: Int, _ get: (Record) -> [Row]) throws(CodingError) -> [Row] {
        guard let rows = record.map(get) else { return try message.rows(number) }
        writer.rows(number, rows)
        return rows
    }

    /// A value whose fields are part of this message. Their numbers must differ from the record's own.
    @inlinable
    package mutating func inline<Value: Numbered>(_ get: (Record) -> Value) throws(CodingError) -> Value {
        guard let value = record.map(get) else { return try message.value() }
        writer.put(value)
        return value
    }

    /// A field with the version of the format. Decoding refuses every other version.
    @inlinable
    package mutating func version(_ number: Int, is current: UInt32) throws(CodingError) {
        let found = try field(number) { _ in current }
        guard found == current else { throw .unknownVersion(found) }
    }

    /// Refuses input for which `condition` is false.
    package func require(_ condition: Bool, _ what: String) throws(CodingError) {
        guard condition || record != nil else { throw .malformed(what) }
    }
}

/// A struct whose fields follow each other without numbers. Existing fields can never change or move.
///
/// ```swift
/// static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
///     try Self(name: coder.next(\.name), limit: coder.next(\.limit))
/// }
/// ```
@usableFromInline
package protocol PackedRecord: Coded {
    /// Lists the fields in order. It must not throw for an existing record: validate with `coder.require`.
    static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self
}

extension PackedRecord {
    @inlinable
    package func write(to writer: inout ByteWriter) {
        var coder = PackedCoder(record: self, reader: ByteReader([]))
        swap(&coder.writer, &writer)
        do { _ = try Self.code(&coder) } catch { cannotEncode(Self.self, error) }
        swap(&coder.writer, &writer)
    }

    @inlinable
    package init(from reader: inout ByteReader) throws(CodingError) {
        var coder = PackedCoder<Self>(record: nil, reader: reader)
        self = try Self.code(&coder)
        reader.offset = coder.reader.offset
    }
}

/// Reads or writes the fields of a ``PackedRecord``.
@usableFromInline
package struct PackedCoder<Record>: ~Copyable {
    @usableFromInline let record: Record?
    @usableFromInline var reader: ByteReader
    @usableFromInline var writer = ByteWriter()

    @inlinable
    init(record: Record?, reader: ByteReader) {
        self.record = record
        self.reader = reader
    }

    @inlinable
    package mutating func next<Value: Coded>(_ get: (Record) -> Value) throws(CodingError) -> Value {
        guard let record else { return try reader.take() }
        let value = get(record)
        writer.put(value)
        return value
    }

    /// An optional field without a flag of its own. An earlier field says whether it is present.
    @inlinable
    package mutating func next<Value: Coded>(
        if isPresent: Bool, _ get: (Record) -> Value?
    ) throws(CodingError) -> Value? {
        guard isPresent else { return nil }
        guard let record else { return try reader.take(Value.self) }
        let value: Value = try get(record).orMalformed()
        writer.put(value)
        return value
    }

    /// Two flags in one byte.
    @inlinable
    package mutating func flags(_ get: (Record) -> (Bool, Bool)) throws(CodingError) -> (Bool, Bool) {
        let byte = try next { UInt8(1).when(get($0).0) | UInt8(2).when(get($0).1) }
        try require(byte < 4, "flags")
        return (byte.has(1), byte.has(2))
    }

    /// A last field that is a list without a count.
    @inlinable
    package mutating func rows<Row: Coded>(_ get: (Record) -> [Row]) throws(CodingError) -> [Row] {
        guard let rows = record.map(get) else { return try reader.rows() }
        writer.rows(rows)
        return rows
    }

    /// An optional last field, which is present if any input remains.
    @inlinable
    package mutating func trailing<Value: Coded>(_ get: (Record) -> Value?) throws(CodingError) -> Value? {
        try next(if: record.map { get($0) != nil } ?? !reader.atEnd, get)
    }

    /// Refuses input for which `condition` is false.
    @inlinable
    package func require(_ condition: Bool, _ what: String) throws(CodingError) {
        guard condition || record != nil else { throw .malformed(what) }
    }
}

@usableFromInline
func cannotEncode(_ type: Any.Type, _ error: any Error) -> Never {
    preconditionFailure("\(type).code threw while encoding: \(error)")
}
