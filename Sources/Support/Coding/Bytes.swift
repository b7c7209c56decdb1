/// How the packed layout stores integers, counts and lengths.
@usableFromInline
package enum IntegerLayout: Sendable {
    /// Seven bits per byte, lowest first (LEB128). Used in logs and tables, and inside every numbered field.
    case varint
    /// Big-endian at full width; counts and lengths have 32 bits. Used in frames and datagrams.
    case fixedWidth
}

/// Appends encoded values to a buffer. It owns the buffer alone, so an append only has to check the capacity.
@usableFromInline
package struct ByteWriter: ~Copyable {
    @usableFromInline var buffer = UnsafeMutableRawBufferPointer(start: nil, count: 0)
    @usableFromInline var count = 0
    @usableFromInline var integers: IntegerLayout
    /// The highest field number in the current message, and whether its fields came in order.
    @usableFromInline var order = (highest: 0, isSorted: true)

    @inlinable
    package init(_ integers: IntegerLayout = .varint, capacity: Int = 0) {
        self.integers = integers
        if capacity > 0 { grow(by: capacity) }
    }

    @inlinable
    deinit { buffer.deallocate() }

    /// A copy of everything that was written.
    @usableFromInline package var bytes: [UInt8] { withBytes { Array($0) } }

    @inlinable
    package func withBytes<Result>(_ body: (UnsafeRawBufferPointer) -> Result) -> Result {
        body(UnsafeRawBufferPointer(rebasing: buffer[..<count]))
    }

    @usableFromInline
    mutating func grow(by extra: Int) {
        let larger = UnsafeMutableRawBufferPointer.allocate(byteCount: max(count + extra, 2 * count, 64), alignment: 1)
        larger.copyMemory(from: UnsafeRawBufferPointer(rebasing: buffer[..<count]))
        buffer.deallocate()
        buffer = larger
    }

    @inlinable
    package mutating func put(_ value: some Coded) { value.write(to: &self) }

    /// Appends values in sequence. The compiler does not specialize this call, so avoid it in code that runs per row.
    package mutating func put<each Value: Coded>(_ first: some Coded, _ second: some Coded, _ rest: repeat each Value) {
        put(first)
        put(second)
        for value in repeat each rest { put(value) }
    }

    /// Appends values without a count. Nothing may follow them.
    @inlinable
    package mutating func rows(_ rows: [some Coded]) {
        // By index, because an iterator would copy each row.
        for index in rows.indices { rows[index].write(to: &self) }
    }

    /// Appends a one-byte count and at most 255 values.
    @inlinable
    package mutating func shortList(_ values: [some Coded]) {
        byte(UInt8(values.count))
        rows(values)
    }

    /// Appends bytes without a length.
    @inlinable @inline(__always)
    package mutating func raw(_ bytes: UnsafeRawBufferPointer) {
        if buffer.count &- count < bytes.count { grow(by: bytes.count) }
        UnsafeMutableRawBufferPointer(rebasing: buffer[count...]).copyMemory(from: bytes)
        count &+= bytes.count
    }

    /// Appends UTF-8 without a length.
    @inlinable
    package mutating func raw(_ text: String) { text.withBytes { raw($0) } }

    @inlinable
    package mutating func raw(_ bytes: some Collection<UInt8>) {
        if bytes.withContiguousStorageIfAvailable({ raw(UnsafeRawBufferPointer($0)) }) != nil { return }
        for value in bytes { byte(value) }
    }

    @inlinable @inline(__always)
    package mutating func byte(_ value: UInt8) {
        if count == buffer.count { grow(by: 1) }
        buffer[count] = value
        count &+= 1
    }

    @inlinable
    package mutating func varint(_ value: UInt64) {
        var rest = value
        while rest > 0x7F {
            byte(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        byte(UInt8(truncatingIfNeeded: rest))
    }

    @inlinable
    package mutating func bigEndian(_ value: some FixedWidthInteger & BitwiseCopyable) {
        withUnsafeBytes(of: value.bigEndian) { raw($0) }
    }

    /// Drops everything from `start` on, and returns it.
    mutating func cut(from start: Int) -> [UInt8] {
        defer { count = start }
        return Array(UnsafeRawBufferPointer(rebasing: buffer[start..<count]))
    }
}

/// Takes encoded values from the front of an array of bytes.
@usableFromInline
package struct ByteReader {
    @usableFromInline let bytes: [UInt8]
    @usableFromInline var end: Int
    @usableFromInline var integers: IntegerLayout
    @usableFromInline var offset = 0

    @inlinable
    package init(_ bytes: [UInt8], _ integers: IntegerLayout = .varint) {
        self.bytes = bytes
        self.end = bytes.count
        self.integers = integers
    }

    /// The index of the next byte.
    @inlinable package var position: Int { offset }
    @inlinable package var remaining: Int { end - offset }
    @inlinable package var atEnd: Bool { offset == end }

    @inlinable
    package mutating func take<Value: Coded>(_ type: Value.Type = Value.self) throws(CodingError) -> Value {
        try Value(from: &self)
    }

    /// Reads a value that an earlier flag announces.
    @inlinable
    package mutating func take<Value: Coded>(if isPresent: Bool) throws(CodingError) -> Value? {
        isPresent ? try Value(from: &self) : nil
    }

    /// Reads `count` values.
    @inlinable
    package mutating func take<Value: Coded>(count: Int) throws(CodingError) -> [Value] {
        guard count >= 0, count <= remaining else { throw .cutShort }
        var values: [Value] = []
        // The count is untrusted. A list that is longer than one page grows as it is read.
        values.reserveCapacity(min(count, 1000))
        for _ in 0..<count { values.append(try take()) }
        return values
    }

    /// Reads a one-byte count and that many values.
    @inlinable
    package mutating func shortList<Value: Coded>() throws(CodingError) -> [Value] { try take(count: Int(byte())) }

    /// Reads values until the input ends.
    @inlinable
    package mutating func rows<Row: Coded>() throws(CodingError) -> [Row] {
        var rows: [Row] = []
        // A typical row is a name of about a dozen bytes.
        rows.reserveCapacity(min(remaining / 12, 1000))
        while !atEnd { rows.append(try take()) }
        return rows
    }

    /// Advances by `count` bytes and returns their indices.
    @inlinable @discardableResult
    package mutating func skip(_ count: Int) throws(CodingError) -> Range<Int> {
        guard count >= 0, count <= remaining else { throw .cutShort }
        defer { offset += count }
        return offset..<offset + count
    }

    @inlinable
    package mutating func raw(_ count: Int) throws(CodingError) -> ArraySlice<UInt8> { bytes[try skip(count)] }

    @inlinable
    package mutating func shortText(_ count: Int) throws(CodingError) -> ShortText {
        let range = try skip(count)
        return bytes.withUnsafeBytes { ShortText(UnsafeRawBufferPointer(rebasing: $0[range])) }
    }

    /// Reads all remaining bytes.
    @usableFromInline
    package mutating func rest() -> [UInt8] {
        defer { offset = end }
        return Array(bytes[offset..<end])
    }

    /// Reads `count` bytes of valid UTF-8.
    package mutating func text(_ count: Int) throws(CodingError) -> String {
        let range = try skip(count)
        return try bytes.withUnsafeBufferPointer { all -> String? in
            let utf8 = UnsafeBufferPointer(rebasing: all[range])
            let isASCII = utf8.reduce(0, |) < 0x80
            return isASCII ? String(decoding: utf8, as: UTF8.self) : String(validating: utf8, as: UTF8.self)
        }.orMalformed()
    }

    @inlinable
    package mutating func byte() throws(CodingError) -> UInt8 {
        guard offset < end else { throw .cutShort }
        defer { offset += 1 }
        return bytes[offset]
    }

    @inlinable
    package mutating func varint() throws(CodingError) -> UInt64 {
        var value: UInt64 = 0
        var shift: UInt64 = 0
        while true {
            let next = try byte()
            guard shift < 63 || next <= 1 else { throw .malformed("varint") }
            value |= UInt64(next & 0x7F) &<< shift
            if next < 0x80 { return value }
            shift += 7
        }
    }

    @inlinable
    package mutating func bigEndian<Value: FixedWidthInteger & BitwiseCopyable>(
        _ type: Value.Type = Value.self
    ) throws(CodingError) -> Value {
        let start = try skip(MemoryLayout<Value>.size).lowerBound
        return Value(bigEndian: bytes.withUnsafeBytes { $0.loadUnaligned(fromByteOffset: start, as: Value.self) })
    }

    /// Throws unless all input was read.
    @inlinable
    package func finish() throws(CodingError) {
        guard atEnd else { throw .leftOver(remaining) }
    }
}

/// For bytes that hold several flags.
extension UInt8 {
    /// These bits if `condition` holds, otherwise none.
    @inlinable
    package func when(_ condition: Bool) -> UInt8 { condition ? self : 0 }

    /// Whether any of `bits` is set.
    @inlinable
    package func has(_ bits: UInt8) -> Bool { self & bits != 0 }
}
