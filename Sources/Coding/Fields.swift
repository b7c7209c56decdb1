// The numbered layout. Each field is a varint with its number and its wire type, followed by its content.
// See https://protobuf.dev/programming-guides/encoding/.

/// Tells a reader where a field ends.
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
    let omitsDefault: Bool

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

    /// Writes one field for each value.
    package mutating func repeated(_ number: Int, _ values: [some Coded]) {
        for value in values { value.write(as: FieldKey(number: number).keepingDefault, to: &self) }
    }

    /// Writes a case of an enum whose payload is one value.
    package mutating func value(_ tag: some CaseTag, _ value: some Coded) {
        value.write(as: tag.key, to: &self)
    }

    /// Writes a case of an enum whose payload is a message. The values get the field numbers 1, 2, 3 and so on.
    package mutating func message<each Value: Coded>(_ tag: some CaseTag, _ values: repeat each Value) {
        delimited(tag.key) { $0.fields(repeat each values) }
    }

    /// Writes a case of an enum whose payload is a message. `fields` may write them in any order.
    package mutating func message(_ tag: some CaseTag, fields: (inout ByteWriter) -> Void) {
        delimited(tag.key) { $0.sortingFields(fields) }
    }

    mutating func begin(_ key: FieldKey, _ type: WireType) { varint(UInt64(key.number) << 3 | type.rawValue) }

    @usableFromInline
    mutating func integer(_ key: FieldKey, _ value: UInt64) {
        if value == 0, key.omitsDefault { return }
        begin(key, .varint)
        varint(value)
    }

    mutating func delimited(_ key: FieldKey, _ content: (inout ByteWriter) -> Void) {
        let (fieldStart, outer) = (bytes.count, integers)
        begin(key, .delimited)
        // Most lengths fit in this byte. For a longer one, the content is moved afterwards.
        byte(0)
        let start = bytes.count
        integers = .varint
        content(&self)
        integers = outer
        switch bytes.count - start {
        case 0 where key.omitsDefault: bytes.removeLast(start - fieldStart)
        case let length where length < 0x80: bytes[start - 1] = UInt8(length)
        case let length: bytes.replaceSubrange(start - 1..<start, with: length.encoded())
        }
    }

    /// Sorts the fields that `write` appends by number. Replicas compare bytes, so the order in which a type lists its
    /// fields must not matter.
    @usableFromInline
    mutating func sortingFields(_ write: (inout ByteWriter) -> Void) {
        let start = bytes.count
        write(&self)
        var (last, isSorted) = (0, true)
        forEachField(from: start) { (last, isSorted) = ($0.number, isSorted && last <= $0.number) }
        if isSorted { return }
        var fields: [FieldPosition] = []
        forEachField(from: start) { fields.append($0) }
        fields.sort { ($0.number, $0.start) < ($1.number, $1.start) }
        bytes.replaceSubrange(start..., with: fields.flatMap { bytes[$0.start..<$0.content.upperBound] })
    }

    private func forEachField(from start: Int, _ body: (FieldPosition) -> Void) {
        var reader = ByteReader(bytes)
        reader.offset = start
        do {
            while let field = try reader.nextField() { body(field) }
        } catch {
            preconditionFailure("a message may contain only numbered fields: \(error)")
        }
    }
}

extension CaseTag {
    fileprivate var key: FieldKey { FieldKey(number: Int(rawValue), omitsDefault: false) }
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
    package mutating func choice<Tag: CaseTag>(_ tags: Tag.Type) throws(CodingError) -> (tag: Tag, payload: Field) {
        var found: (Tag, Field)?
        while let next = try nextField() {
            guard let number = UInt8(exactly: next.number), let tag = Tag(rawValue: number) else { continue }
            found = (tag, field(next.type, at: next.content))
        }
        guard let found else { throw .unknownCase }
        return found
    }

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
    package func repeated<Value: Coded>(_ number: Int) throws(CodingError) -> [Value] {
        var reader = try content()
        var values: [Value] = []
        while let next = try reader.nextField() {
            if next.number == number { values.append(try reader.field(next.type, at: next.content).value()) }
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
