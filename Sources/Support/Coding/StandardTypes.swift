// The encodings of the standard types.

extension Coded where Self: FixedWidthInteger & UnsignedInteger & BitwiseCopyable {
    @inlinable
    package func write(to writer: inout ByteWriter) {
        if writer.integers == .varint { writer.varint(UInt64(self)) } else { writer.bigEndian(self) }
    }

    @inlinable
    package init(from reader: inout ByteReader) throws(CodingError) {
        self = try reader.integers == .varint ? Self(exactly: reader.varint()).orMalformed() : reader.bigEndian()
    }

    @inlinable
    package func write(as key: FieldKey, to writer: inout ByteWriter) { writer.integer(key, UInt64(self)) }

    @inlinable
    package init(field: Field) throws(CodingError) { self = try Self(exactly: field.integer()).orMalformed() }
}

extension UInt16: Coded {}
extension UInt32: Coded {}
extension UInt64: Coded {}

extension UInt8: Coded {
    @inlinable
    package func write(to writer: inout ByteWriter) { writer.byte(self) }

    @inlinable
    package init(from reader: inout ByteReader) throws(CodingError) { self = try reader.byte() }
}

extension Bool: CodedByProxy {
    @inlinable
    package var proxy: UInt8 { self ? 1 : 0 }

    @inlinable
    package init?(proxy: UInt8) {
        guard proxy <= 1 else { return nil }
        self = proxy == 1
    }
}

/// A count. A negative value is written as 0. In a numbered field and at fixed width, it is clamped to 32 bits. For any
/// other number, use `Int64` or `UInt64`.
extension Int: Coded {
    @usableFromInline
    package func write(to writer: inout ByteWriter) {
        if writer.integers == .varint {
            writer.varint(UInt64(clamping: self))
        } else {
            writer.put(UInt32(clamping: self))
        }
    }

    @usableFromInline
    package init(from reader: inout ByteReader) throws(CodingError) {
        let count = try reader.integers == .varint ? reader.varint() : UInt64(reader.take(UInt32.self))
        // No table has more rows, and the sum over all shards cannot overflow.
        guard count <= 1 << 48 else { throw .malformed("count \(count)") }
        self.init(count)
    }

    @usableFromInline
    package func write(as key: FieldKey, to writer: inout ByteWriter) {
        UInt32(clamping: self).write(as: key, to: &writer)
    }

    @usableFromInline
    package init(field: Field) throws(CodingError) { self.init(try UInt32(field: field)) }
}

/// As a varint, the sign is the lowest bit (zigzag), so small negative numbers stay short.
extension Int64: Coded {
    @usableFromInline
    package func write(to writer: inout ByteWriter) {
        if writer.integers == .varint { writer.varint(zigzag) } else { writer.bigEndian(self) }
    }

    @usableFromInline
    package init(from reader: inout ByteReader) throws(CodingError) {
        self = try reader.integers == .varint ? Int64(zigzag: reader.varint()) : reader.bigEndian()
    }

    @usableFromInline
    package func write(as key: FieldKey, to writer: inout ByteWriter) { writer.integer(key, zigzag) }

    @usableFromInline
    package init(field: Field) throws(CodingError) { self.init(zigzag: try field.integer()) }

    private var zigzag: UInt64 { UInt64(bitPattern: self << 1 ^ self >> 63) }

    private init(zigzag: UInt64) { self = Int64(bitPattern: zigzag >> 1) ^ -Int64(bitPattern: zigzag & 1) }
}

/// Layout: length, UTF-8.
extension String: Coded {
    @usableFromInline
    package func write(to writer: inout ByteWriter) {
        writer.put(utf8.count)
        writer.raw(self)
    }

    @usableFromInline
    package init(from reader: inout ByteReader) throws(CodingError) { self = try reader.text(reader.take()) }

    @usableFromInline
    package func write(as key: FieldKey, to writer: inout ByteWriter) { writer.delimited(key) { $0.raw(self) } }

    @usableFromInline
    package init(field: Field) throws(CodingError) {
        var reader = try field.content()
        self = try reader.text(reader.remaining)
    }
}

/// Layout: a flag, then the value if there is one. A numbered field is absent for `nil`, and present even for zero.
extension Optional: Coded where Wrapped: Coded {
    @inlinable
    package func write(to writer: inout ByteWriter) {
        writer.put(self != nil)
        self?.write(to: &writer)
    }

    @inlinable
    package init(from reader: inout ByteReader) throws(CodingError) {
        self = try reader.take(Bool.self) ? .some(Wrapped(from: &reader)) : .none
    }

    @inlinable
    package func write(as key: FieldKey, to writer: inout ByteWriter) {
        self?.write(as: key.keepingDefault, to: &writer)
    }

    @inlinable
    package init(field: Field) throws(CodingError) { self = field.isAbsent ? .none : .some(try Wrapped(field: field)) }
}

/// Layout: count, elements. An array of bytes is copied at once, and needs no count in a numbered field.
extension Array: Coded where Element: Coded {
    @inlinable
    package func write(to writer: inout ByteWriter) {
        writer.put(count)
        if Self.holdsBytes { writer.raw(asBytes) } else { writer.rows(self) }
    }

    @inlinable
    package init(from reader: inout ByteReader) throws(CodingError) {
        let count = try reader.take(Int.self)
        self = try Self.holdsBytes ? Self(bytes: [UInt8](reader.raw(count))) : reader.take(count: count)
    }

    @inlinable
    package func write(as key: FieldKey, to writer: inout ByteWriter) {
        writer.delimited(key) { if Self.holdsBytes { $0.raw(asBytes) } else { $0.put(self) } }
    }

    @inlinable
    package init(field: Field) throws(CodingError) {
        var reader = try field.content()
        self = Self.holdsBytes ? Self(bytes: reader.rest()) : field.isAbsent ? [] : try reader.take()
        try reader.finish()
    }

    /// Encodes the elements without a count.
    @inlinable
    package func encodedRows() -> [UInt8] {
        var writer = ByteWriter(capacity: count * 16)
        writer.rows(self)
        return writer.bytes
    }

    /// Decodes the output of ``encodedRows()``.
    @inlinable
    package init(encodedRows bytes: [UInt8]) throws(CodingError) {
        var reader = ByteReader(bytes)
        self = try reader.rows()
    }

    // Swift allows only one conformance for all arrays, so the byte array is told apart here.
    @inlinable static var holdsBytes: Bool { Element.self == UInt8.self }
    @inlinable var asBytes: [UInt8] { unsafeBitCast(self, to: [UInt8].self) }
    @inlinable init(bytes: [UInt8]) { self = unsafeBitCast(bytes, to: Self.self) }
}

/// An integer of 32 or 64 bits at full width, lowest byte first. For random numbers, this is shorter than a varint.
@usableFromInline
package struct LittleEndian<Value: FixedWidthInteger & BitwiseCopyable>: Coded {
    @usableFromInline package let value: Value

    @inlinable
    package init(_ value: Value) { self.value = value }

    @inlinable
    package func write(to writer: inout ByteWriter) { writer.bigEndian(value.byteSwapped) }

    @inlinable
    package init(from reader: inout ByteReader) throws(CodingError) {
        value = try reader.bigEndian(Value.self).byteSwapped
    }

    @inlinable
    package func write(as key: FieldKey, to writer: inout ByteWriter) {
        if value == 0, key.omitsDefault { return }
        writer.begin(key, Self.wireType)
        writer.put(self)
    }

    @inlinable
    package init(field: Field) throws(CodingError) {
        var reader = try field.content(Self.wireType)
        self = field.isAbsent ? Self(0) : try reader.take()
    }

    @inlinable static var wireType: WireType { Value.bitWidth == 32 ? .fixed32 : .fixed64 }
}

/// A value with a length in front. This lets a value that has no end marker stand in the middle of a packed layout.
package struct Counted<Value: Coded>: Coded {
    package let value: Value

    package init(_ value: Value) { self.value = value }

    package func write(to writer: inout ByteWriter) { writer.put(value.encoded()) }

    package init(from reader: inout ByteReader) throws(CodingError) { value = try Value(encoded: reader.take()) }
}
