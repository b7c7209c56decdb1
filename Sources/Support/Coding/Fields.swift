// The numbered layout. Each field is a varint with its number and its wire type, followed by its content.
// See https://protobuf.dev/programming-guides/encoding/.

/// Tells a reader where a field ends.
@usableFromInline
enum WireType: UInt64 {
    case varint = 0
    case fixed64 = 1
    /// A length, then that many bytes.
    case delimited = 2
    case fixed32 = 5
}

/// The field that a value is written to.
@usableFromInline
package struct FieldKey {
    let number: Int
    /// Whether a value that is zero or empty is left out.
    @usableFromInline let omitsDefault: Bool

    @usableFromInline
    init(number: Int, omitsDefault: Bool = true) {
        self.number = number
        self.omitsDefault = omitsDefault
    }

    @usableFromInline var keepingDefault: FieldKey { FieldKey(number: number, omitsDefault: false) }
}

// MARK: Writing

extension ByteWriter {
    /// Writes a field, unless the value is zero, empty or `nil`.
    @inlinable
    package mutating func field(_ number: Int, _ value: some Coded) {
        value.write(as: FieldKey(number: number), to: &self)
    }

    /// Writes the values as the fields 1, 2, 3 and so on.
    package mutating func fields<each Value: Coded>(_ values: repeat each Value) {
        var number = 0
        for value in repeat each values {
            number += 1
            field(number, value)
        }
    }

    /// Writes a list as one field, without a count.
    @inlinable
    package mutating func rows(_ number: Int, _ rows: [some Coded]) {
        delimited(FieldKey(number: number)) { $0.rows(rows) }
    }

    /// Writes one field for each value.
    @inlinable
    package mutating func repeated(_ number: Int, _ values: [some Coded]) {
        for value in values { value.write(as: FieldKey(number: number).keepingDefault, to: &self) }
    }

    /// Writes a case of an enum whose payload is one value.
    @inlinable
    package mutating func value(_ tag: some CaseTag, _ value: some Coded) {
        value.write(as: tag.key, to: &self)
    }

    /// Writes a case of an enum whose payload is a message. The values get the field numbers 1, 2, 3 and so on.
    package mutating func message<each Value: Coded>(_ tag: some CaseTag, _ values: repeat each Value) {
        delimited(tag.key) { $0.fields(repeat each values) }
    }

    /// Writes a case of an enum whose payload is a message. `fields` may write them in any order.
    @inlinable
    package mutating func message(_ tag: some CaseTag, fields: (inout ByteWriter) -> Void) {
        delimited(tag.key) { $0.sortingFields(fields) }
    }

    @usableFromInline
    mutating func begin(_ key: FieldKey, _ type: WireType) {
        order = (max(order.highest, key.number), order.isSorted && order.highest <= key.number)
        varint(UInt64(key.number) << 3 | type.rawValue)
    }

    @usableFromInline
    mutating func integer(_ key: FieldKey, _ value: UInt64) {
        if value == 0, key.omitsDefault { return }
        begin(key, .varint)
        varint(value)
    }

    @usableFromInline
    mutating func delimited(_ key: FieldKey, _ content: (inout ByteWriter) -> Void) {
        let fieldStart = count
        begin(key, .delimited)
        // Most lengths fit in this byte. For a longer one, the content is moved afterwards.
        byte(0)
        let (start, outer) = (count, (integers, order))
        (integers, order) = (.varint, (0, true))
        content(&self)
        (integers, order) = outer
        switch count - start {
        case 0 where key.omitsDefault: count = fieldStart
        case let length where length < 0x80: buffer[start - 1] = UInt8(length)
        case let length:
            let extra = (length.bitWidth - length.leadingZeroBitCount - 1) / 7
            if buffer.count - count < extra { grow(by: extra) }
            UnsafeMutableRawBufferPointer(rebasing: buffer[(start + extra)...])
                .copyMemory(from: UnsafeRawBufferPointer(rebasing: buffer[start..<count]))
            count = start - 1
            varint(UInt64(length))
            count += length
        }
    }

    /// Sorts the fields that `write` appends by number. Replicas compare bytes, so the order in which a type lists its
    /// fields must not matter.
    @inlinable
    mutating func sortingFields(_ write: (inout ByteWriter) -> Void) {
        let start = count
        write(&self)
        if !order.isSorted { sortFields(from: start) }
    }

    @usableFromInline
    mutating func sortFields(from start: Int) {
        var reader = ByteReader(cut(from: start))
        var fields: [FieldPosition] = []
        do {
            while let field = try reader.nextField() { fields.append(field) }
        } catch {
            preconditionFailure("a message may contain only numbered fields: \(error)")
        }
        fields.sort { ($0.number, $0.start) < ($1.number, $1.start) }
        for field in fields { raw(reader.bytes[field.start..<field.content.upperBound]) }
    }
}

extension CaseTag {
    @inlinable var key: FieldKey { FieldKey(number: Int(rawValue), omitsDefault: false) }
}

// MARK: Reading

/// Where a field is in the input.
private struct FieldPosition {
    let number: Int
    let type: WireType
    let start: Int
    let content: Range<Int>
}

extension ByteReader {
    /// Takes the remaining input as a message.
    @usableFromInline
    package mutating func message() -> Field {
        defer { offset = end }
        return field(.delimited, at: offset..<end)
    }

    /// Takes the remaining input as a message, and finds the field that holds a case of an enum.
    @inlinable
    package mutating func choice<Tag: CaseTag>(_ tags: Tag.Type) throws(CodingError) -> (tag: Tag, payload: Field) {
        var found: (Tag, Field)?
        while let (number, field) = try takeField() {
            if let tag = UInt8(exactly: number).flatMap({ Tag(rawValue: $0) }) { found = (tag, field) }
        }
        guard let found else { throw .unknownCase }
        return found
    }

    @usableFromInline
    mutating func takeField() throws(CodingError) -> (number: Int, field: Field)? {
        try nextField().map { ($0.number, field($0.type, at: $0.content)) }
    }

    @inline(__always)
    fileprivate mutating func nextField() throws(CodingError) -> FieldPosition? {
        if atEnd { return nil }
        let start = offset
        let key = try varint()
        guard key >> 3 > 0, let type = WireType(rawValue: key & 7) else { throw .malformed("field") }
        var contentStart = offset
        switch type {
        case .varint: _ = try varint()
        case .fixed64: try skip(8)
        case .fixed32: try skip(4)
        case .delimited: contentStart = try skip(Int(clamping: varint())).lowerBound
        }
        return FieldPosition(number: Int(key >> 3), type: type, start: start, content: contentStart..<offset)
    }

    fileprivate func field(_ type: WireType?, at range: Range<Int>) -> Field {
        var content = ByteReader(bytes)
        (content.offset, content.end) = (range.lowerBound, range.upperBound)
        return Field(type: type, reader: content)
    }
}

/// The undecoded content of a numbered field: one value, or a message with fields of its own.
@usableFromInline
package struct Field {
    /// `nil` if the field is absent.
    fileprivate let type: WireType?
    fileprivate let reader: ByteReader

    @usableFromInline static var absent: Field { Field(type: nil, reader: ByteReader([])) }

    @usableFromInline var isAbsent: Bool { type == nil }

    /// Decodes the whole content.
    @inlinable
    package func value<Value: Coded>(_ type: Value.Type = Value.self) throws(CodingError) -> Value {
        try Value(field: self)
    }

    /// Decodes a field of this message. An absent field is zero, empty or `nil`.
    @inlinable
    package func field<Value: Coded>(_ number: Int, as type: Value.Type = Value.self) throws(CodingError) -> Value {
        try Value(field: find(number))
    }

    /// Decodes every field of this message that has the number.
    @inlinable
    package func repeated<Value: Coded>(_ number: Int) throws(CodingError) -> [Value] {
        var reader = try content()
        var values: [Value] = []
        while let next = try reader.takeField() {
            if next.number == number { values.append(try next.field.value()) }
        }
        return values
    }

    /// Decodes a field of this message that holds the output of `encodedRows()`.
    @inlinable
    package func rows<Row: Coded>(_ number: Int) throws(CodingError) -> [Row] {
        var reader = try find(number).content()
        return try reader.rows()
    }

    /// Finds the last field with the number. Messages have few fields, so a scan is cheaper than an index.
    @usableFromInline
    func find(_ number: Int) throws(CodingError) -> Field {
        var reader = try content()
        var found: FieldPosition?
        while let next = try reader.nextField() {
            if next.number == number { found = next }
        }
        return reader.field(found?.type, at: found?.content ?? 0..<0)
    }

    @usableFromInline
    func content() throws(CodingError) -> ByteReader { try content(.delimited) }

    @usableFromInline
    func content(_ expected: WireType) throws(CodingError) -> ByteReader {
        guard isAbsent || type == expected else { throw .malformed("wire type") }
        return reader
    }

    @usableFromInline
    func integer() throws(CodingError) -> UInt64 {
        var reader = try content(.varint)
        return isAbsent ? 0 : try reader.varint()
    }
}

extension [UInt8] {
    /// The same message with other content in the delimited fields that have this number. For migrations.
    package func replacingFields(_ number: Int, with change: ([UInt8]) throws -> [UInt8]) throws -> [UInt8] {
        var reader = ByteReader(self)
        var writer = ByteWriter(capacity: count)
        while let field = try reader.nextField() {
            if field.number == number, field.type == .delimited {
                writer.repeated(number, [try change(Array(self[field.content]))])
            } else {
                writer.raw(self[field.start..<field.content.upperBound])
            }
        }
        return writer.bytes
    }
}
