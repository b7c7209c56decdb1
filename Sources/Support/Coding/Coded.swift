// The binary encoding of everything that a node stores or sends. There are two layouts:
//
// - Packed: values in sequence, without numbers. Small and fast, but a reader cannot skip what it does not know.
// - Numbered: the wire format of Protocol Buffers. A reader skips fields that it does not know, and takes a missing
//   field as zero or empty. So a newer program can add a field.
//
// A struct conforms to ``NumberedRecord`` or ``PackedRecord``, an identifier or a plain enum to ``CodedByProxy``. For an
// enum with payloads, see ``CaseTag``.
//
// Generic code that every request runs is inlinable. Otherwise other modules would call it unspecialized.

/// A value with a binary encoding. Decoding never traps: any input gives a value or a ``CodingError``.
@usableFromInline
package protocol Coded {
    func write(to writer: inout ByteWriter)
    init(from reader: inout ByteReader) throws(CodingError)

    /// Writes the value as a numbered field. By default, the field holds the output of ``write(to:)``.
    func write(as key: FieldKey, to writer: inout ByteWriter)
    /// Reads the value from a numbered field, which may be absent.
    init(field: Field) throws(CodingError)

    /// The layout of integers when the value is encoded on its own. Inside another value, it follows that one.
    static var integers: IntegerLayout { get }
}

extension Coded {
    @inlinable
    package static var integers: IntegerLayout { .varint }

    @inlinable
    package func encoded(_ integers: IntegerLayout = Self.integers) -> [UInt8] {
        var writer = ByteWriter(integers, capacity: 256)
        write(to: &writer)
        return writer.bytes
    }

    /// Decodes a value that must fill all of `bytes`.
    @inlinable
    package init(encoded bytes: [UInt8], _ integers: IntegerLayout = Self.integers) throws(CodingError) {
        var reader = ByteReader(bytes, integers)
        try self.init(from: &reader)
        try reader.finish()
    }

    @inlinable
    package func write(as key: FieldKey, to writer: inout ByteWriter) { writer.delimited(key) { write(to: &$0) } }

    @inlinable
    package init(field: Field) throws(CodingError) {
        var reader = try field.content()
        try self.init(from: &reader)
        try reader.finish()
    }
}

/// Why bytes cannot be decoded.
@usableFromInline
package enum CodingError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The input ends inside a value.
    case cutShort
    /// This many bytes follow the value.
    case leftOver(Int)
    /// A case of an enum that this program does not know.
    case unknownCase
    /// A version of a format that this program does not know.
    case unknownVersion(UInt32)
    /// The named value is invalid.
    case malformed(String)

    @usableFromInline
    package var description: String {
        switch self {
        case .cutShort: "the input ends too early"
        case .leftOver(let count): "\(count) bytes are left over"
        case .unknownCase: "unknown kind of message"
        case .unknownVersion(let version): "unknown format \(version)"
        case .malformed(let what): "invalid \(what)"
        }
    }
}

/// A value that consists of numbered fields. It has no end marker, so in a packed layout it must come last.
@usableFromInline
package protocol Numbered: Coded {}

extension Numbered {
    /// A nested message is written even if it is empty.
    @inlinable
    package func write(as key: FieldKey, to writer: inout ByteWriter) {
        writer.delimited(key.keepingDefault) { write(to: &$0) }
    }
}

/// A frame or a datagram: a packed value whose integers have a fixed width.
@usableFromInline
package protocol FixedLayout: Coded {}

extension FixedLayout {
    @inlinable
    package static var integers: IntegerLayout { .fixedWidth }
}

/// A value that is coded as another value. A `RawRepresentable` type only has to declare the conformance.
@usableFromInline
package protocol CodedByProxy: Coded {
    associatedtype Proxy: Coded
    var proxy: Proxy { get }
    /// Returns `nil` if `proxy` stands for no valid value.
    init?(proxy: Proxy)
}

extension CodedByProxy {
    @inlinable
    package func write(to writer: inout ByteWriter) { proxy.write(to: &writer) }

    @inlinable
    package init(from reader: inout ByteReader) throws(CodingError) {
        self = try Self(proxy: reader.take()).orMalformed()
    }

    @inlinable
    package func write(as key: FieldKey, to writer: inout ByteWriter) { proxy.write(as: key, to: &writer) }

    @inlinable
    package init(field: Field) throws(CodingError) { self = try Self(proxy: field.value()).orMalformed() }
}

extension CodedByProxy where Self: RawRepresentable, RawValue: Coded {
    @inlinable
    package var proxy: RawValue { rawValue }

    @inlinable
    package init?(proxy: RawValue) { self.init(rawValue: proxy) }
}

/// An enum without payloads that is packed as the position of its case. New cases must come last.
@usableFromInline
package protocol CodedByPosition: Coded, CaseIterable, Equatable {}

extension CodedByPosition {
    @inlinable
    package var position: UInt8 { UInt8(Self.allCases.prefix { $0 != self }.count) }

    @inlinable
    package init(position: UInt8) throws(CodingError) {
        self = try Self.allCases.dropFirst(Int(position)).first.orMalformed()
    }

    @inlinable
    package func write(to writer: inout ByteWriter) { writer.byte(position) }

    @inlinable
    package init(from reader: inout ByteReader) throws(CodingError) { try self.init(position: reader.byte()) }
}

/// The numbers of the cases of an enum with payloads. A number is never reused.
///
/// Writing switches over the enum, and reading switches over its tags. So a forgotten case does not compile.
///
/// ```swift
/// extension Shape: Numbered {
///     private enum Tag: UInt8, CaseTag { case circle = 1, box = 2 }
///
///     func write(to writer: inout ByteWriter) {
///         switch self {
///         case .circle(let radius): writer.value(Tag.circle, radius)
///         case .box(let width, let height): writer.message(Tag.box, width, height)
///         }
///     }
///
///     init(from reader: inout ByteReader) throws(CodingError) {
///         let (tag, payload) = try reader.choice(Tag.self)
///         switch tag {
///         case .circle: self = try .circle(payload.value())
///         case .box: self = try .box(payload.field(1), payload.field(2))
///         }
///     }
/// }
/// ```
///
/// In the packed layout, the tag is a byte: `writer.put(Tag.box, width, height)` and `reader.take(Tag.self)`.
@usableFromInline
package protocol CaseTag: Coded, RawRepresentable<UInt8> {}

extension CaseTag {
    @inlinable
    package func write(to writer: inout ByteWriter) { writer.byte(rawValue) }

    @inlinable
    package init(from reader: inout ByteReader) throws(CodingError) {
        guard let tag = Self(rawValue: try reader.byte()) else { throw .unknownCase }
        self = tag
    }
}

extension Optional {
    /// Unwraps the result of a validating initializer.
    @inlinable
    package func orMalformed() throws(CodingError) -> Wrapped {
        guard let self else { throw CodingError(invalid: Wrapped.self) }
        return self
    }
}

extension CodingError {
    @usableFromInline
    init(invalid type: Any.Type) { self = .malformed("\(type)") }
}
