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
            return withBytes { $0.count { low.value <= $0 && $0 <= high.value } }
        }
        // Compares eight bytes at once: an addition carries into a byte's high bit if the byte reaches the bound.
        let ones: UInt64 = 0x0101_0101_0101_0101
        func matches(_ word: UInt64) -> UInt64 {
            let bits = word & (ones &* 0x7F)
            let reachesLow = bits &+ ones &* UInt64(0x80 &- low.value)
            let exceedsHigh = bits &+ ones &* UInt64(0x7F &- high.value)
            return (reachesLow & ~exceedsHigh & ~word) >> 7 & ones
        }
        return Int(truncatingIfNeeded: ((matches(first) &+ matches(second) &+ matches(UInt64(third))) &* ones) >> 56)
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

extension String {
    /// Passes the UTF-8 of the string.
    @inlinable
    package func withBytes<Result>(_ body: (UnsafeRawBufferPointer) -> Result) -> Result {
        var text = self
        return text.withUTF8 { body(UnsafeRawBufferPointer($0)) }
    }
}
