/// ASCII text that needs no allocation up to 20 bytes, such as a screen name or an account id.
///
/// A `String` holds only 15 bytes inline, and checks its UTF-8 each time it is made from bytes. That is too slow for
/// the rows of leases and reports.
@usableFromInline
package struct ShortText: Hashable, Comparable, Sendable {
    @usableFromInline
    enum Storage: Hashable, Sendable {
        /// The unused bytes are zero.
        case inline(UInt64, UInt64, UInt32, count: UInt8)
        case allocated([UInt8])
    }

    @usableFromInline let storage: Storage

    @inlinable @inline(__always)
    package init(_ bytes: UnsafeRawBufferPointer) {
        var words: (UInt64, UInt64, UInt32) = (0, 0, 0)
        guard bytes.count <= MemoryLayout.size(ofValue: words) else {
            storage = .allocated(Array(bytes))
            return
        }
        withUnsafeMutableBytes(of: &words) { $0.copyMemory(from: bytes) }
        storage = .inline(words.0, words.1, words.2, count: UInt8(truncatingIfNeeded: bytes.count))
    }

    /// One text from two parts.
    package init(_ start: UnsafeRawBufferPointer, _ end: UnsafeRawBufferPointer) {
        self = withUnsafeTemporaryAllocation(byteCount: start.count + end.count, alignment: 1) { whole in
            whole.copyMemory(from: start)
            UnsafeMutableRawBufferPointer(rebasing: whole[start.count...]).copyMemory(from: end)
            return Self(UnsafeRawBufferPointer(whole))
        }
    }

    @inlinable package static var empty: Self { Self(UnsafeRawBufferPointer(start: nil, count: 0)) }

    package init(_ text: String) { self = text.withBytes(Self.init) }

    package var string: String { withBytes { String(decoding: $0, as: UTF8.self) } }

    @inlinable @inline(__always)
    package func withBytes<Result>(_ body: (UnsafeRawBufferPointer) -> Result) -> Result {
        switch storage {
        case .inline(let first, let second, let third, let count):
            withUnsafeBytes(of: (first, second, third)) { body(.init(start: $0.baseAddress, count: Int(count))) }
        case .allocated(let bytes): bytes.withUnsafeBytes(body)
        }
    }

    /// The number of bytes.
    @inlinable
    package var count: Int {
        switch storage {
        case .inline(_, _, _, let count): Int(count)
        case .allocated(let bytes): bytes.count
        }
    }

    /// The number of bytes from `low` through `high`. Both must be printable ASCII.
    @inlinable @inline(__always)
    package func count(from low: Unicode.Scalar, through high: Unicode.Scalar) -> Int {
        guard case .inline(let first, let second, let third, _) = storage else {
            return withBytes { $0.count(from: low, through: high) }
        }
        return (first.marks(low, high) &+ second.marks(low, high) &+ UInt64(third).marks(low, high)).sumOfBytes
    }

    /// Whether it has 1 to 15 bytes, all of `a-z 0-9 _`. Most names are like that, and this test is the fastest.
    @inlinable @inline(__always)
    package var isShortWord: Bool {
        guard case .inline(let first, let second, _, let count) = storage, count &- 1 < 15 else { return false }
        let marks: UInt64 = first.marks("a", "z") | first.marks("0", "9") | first.marks("_", "_")
        guard count > 8 else { return marks.sumOfBytes == count }
        return (marks &+ (second.marks("a", "z") | second.marks("0", "9") | second.marks("_", "_"))).sumOfBytes == count
    }

    /// Unlike the derived comparison, this one is inlined into the loops over rows.
    @inlinable @inline(__always)
    package static func == (lhs: Self, rhs: Self) -> Bool {
        guard case .inline(let a, let b, let c, let count) = lhs.storage,
            case .inline(let x, let y, let z, let otherCount) = rhs.storage
        else { return lhs.storage == rhs.storage }
        return a == x && b == y && c == z && count == otherCount
    }

    /// By bytes.
    @usableFromInline
    package static func < (lhs: Self, rhs: Self) -> Bool {
        lhs.withBytes { left in rhs.withBytes { left.lexicographicallyPrecedes($0) } }
    }
}

extension UnsafeRawBufferPointer {
    /// The number of bytes from `low` through `high`. Both must be printable ASCII.
    @inlinable
    package func count(from low: Unicode.Scalar, through high: Unicode.Scalar) -> Int {
        let inWords = count & ~7
        var found = 0
        for offset in stride(from: 0, to: inWords, by: 8) {
            found &+= loadUnaligned(fromByteOffset: offset, as: UInt64.self).marks(low, high).sumOfBytes
        }
        for offset in inWords..<count where low.value <= self[offset] && self[offset] <= high.value { found &+= 1 }
        return found
    }
}

extension UInt64 {
    @inlinable @inline(__always)
    static var ones: UInt64 { 0x0101_0101_0101_0101 }

    /// A 1 in each byte that lies from `low` through `high`.
    @inlinable @inline(__always)
    func marks(_ low: Unicode.Scalar, _ high: Unicode.Scalar) -> UInt64 {
        // Compares eight bytes at once: an addition carries into a byte's high bit if the byte reaches the bound.
        let bits: UInt64 = self & (.ones &* 0x7F)
        let reachesLow: UInt64 = bits &+ .ones &* UInt64(0x80 &- low.value)
        let exceedsHigh: UInt64 = bits &+ .ones &* UInt64(0x7F &- high.value)
        return (reachesLow & ~exceedsHigh & ~self) >> 7 & .ones
    }

    @inlinable @inline(__always)
    var sumOfBytes: Int { Int(truncatingIfNeeded: (self &* .ones) >> 56) }
}

extension String {
    /// Passes the UTF-8 of the string.
    @inlinable
    package func withBytes<Result>(_ body: (UnsafeRawBufferPointer) -> Result) -> Result {
        var text = self
        return text.withUTF8 { body(UnsafeRawBufferPointer($0)) }
    }
}
