import Membership

/// A value with exactly one binary encoding.
///
/// Fields are written in order. Integers are big-endian at full width. Lists and strings have a length prefix. Decoding
/// never traps: any input gives a value or a ``FormatError``. A decoded value encodes to the same bytes again.
package protocol BinaryCodable {
    /// The exact length of the encoding.
    var encodedByteCount: Int { get }
    /// Appends the encoding. `output` must have room for `encodedByteCount` bytes.
    func encode(into output: inout OutputRawSpan)
    /// Decodes a value from the front of `input` and advances past it.
    init(decoding input: inout RawSpan) throws(FormatError)
}

extension BinaryCodable {
    /// Returns the encoding.
    package func bytes() -> [UInt8] {
        [UInt8](unsafeUninitializedCapacity: encodedByteCount) { buffer, count in
            let raw = UnsafeMutableRawBufferPointer(buffer)
            var output = OutputRawSpan(buffer: raw, initializedCount: 0)
            encode(into: &output)
            count = output.finalize(for: raw)
        }
    }

    /// Decodes a value that must fill all of `span`.
    package init(span: RawSpan) throws(FormatError) {
        var input = span
        try self.init(decoding: &input)
        guard input.isEmpty else { throw .leftOver(input.byteCount) }
    }

    /// Decodes a value that must fill all of `bytes`.
    package init(bytes: [UInt8]) throws(FormatError) {
        try self.init(span: bytes.span.bytes)
    }
}

/// The reason why bytes cannot be decoded. The receiver counts the error and closes the link, if there is one.
package enum FormatError: Error, Hashable, Sendable {
    /// The input ends inside the value.
    case cutShort
    /// This many bytes follow the value.
    case leftOver(Int)
    /// A tag byte has an unknown value.
    case unknownKind(UInt8)
    /// A string is not valid UTF-8.
    case notUTF8
    /// A term, an index or a round above ``WireLimits/counter``.
    case counterOutOfRange(UInt64)
    /// A command is longer than consensus allows.
    case commandLength(Int)
    /// A configuration lists too many replicas in one role.
    case replicaCount(Int)
    /// The replicas of a configuration are not in ascending order.
    case replicaOrder
    /// The source of a datagram is not the member that sealed it.
    case foreignSource
    /// The value fails the validation of `Membership`.
    case refused(MembershipError)
}

// MARK: Writing fields

extension OutputRawSpan {
    /// Appends a big-endian integer at full width.
    mutating func put(_ value: some FixedWidthInteger & BitwiseCopyable) {
        append(value.bigEndian, as: type(of: value))
    }

    /// Appends bytes without a length.
    mutating func put(_ bytes: [UInt8]) {
        precondition(bytes.count <= freeCapacity, "encodedByteCount covers the whole encoding")
        withUnsafeMutableBytes { buffer, count in
            bytes.withUnsafeBytes { UnsafeMutableRawBufferPointer(rebasing: buffer[count...]).copyMemory(from: $0) }
            count += bytes.count
        }
    }

    /// Appends a one-byte length and at most 255 bytes.
    mutating func putShort(_ bytes: [UInt8]) {
        put(UInt8(bytes.count))
        put(bytes)
    }
}

// MARK: Reading fields

/// Each method reads a field from the front of the span and advances past it.
extension RawSpan {
    /// Reads a big-endian integer at full width.
    mutating func take<Value: FixedWidthInteger & BitwiseCopyable>(
        _ type: Value.Type
    ) throws(FormatError) -> Value {
        let width = MemoryLayout<Value>.size
        guard byteCount >= width else { throw .cutShort }
        let value = unsafeLoadUnaligned(as: Value.self)
        self = extracting(droppingFirst: width)
        return Value(bigEndian: value)
    }

    /// Reads `count` bytes. This is the only copy that decoding makes of a payload.
    mutating func take(count: Int) throws(FormatError) -> [UInt8] {
        guard byteCount >= count else { throw .cutShort }
        let bytes = extracting(first: count).withUnsafeBytes { [UInt8]($0) }
        self = extracting(droppingFirst: count)
        return bytes
    }

    /// Reads a one-byte length and that many bytes.
    mutating func takeShort() throws(FormatError) -> [UInt8] {
        try take(count: Int(take(UInt8.self)))
    }

    /// Reads a term, an index or a round, and checks its range.
    mutating func takeCounter() throws(FormatError) -> UInt64 {
        let value = try take(UInt64.self)
        guard value <= WireLimits.counter else { throw .counterOutOfRange(value) }
        return value
    }

    /// Reads a tag byte.
    mutating func takeKind<Kind: RawRepresentable<UInt8>>(_ type: Kind.Type) throws(FormatError) -> Kind {
        let number = try take(UInt8.self)
        guard let kind = Kind(rawValue: number) else { throw .unknownKind(number) }
        return kind
    }

    /// Reads a byte that must be 0 or 1.
    mutating func takeBool() throws(FormatError) -> Bool {
        let number = try take(UInt8.self)
        guard number <= 1 else { throw .unknownKind(number) }
        return number == 1
    }
}
