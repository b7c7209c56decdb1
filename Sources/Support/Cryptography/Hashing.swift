import COpenSSL

/// Incremental SHA-256 (FIPS 180-4).
package struct SHA256: Sendable {
    /// Length of a hash in bytes.
    package static let byteCount = 32
    /// The block size. HMAC pads its key to this length.
    static let blockByteCount = 64

    private var state = SHA256_CTX()

    package init() { SHA256_Init(&state) }

    package mutating func update(_ bytes: UnsafeRawBufferPointer) {
        SHA256_Update(&state, bytes.baseAddress, bytes.count)
    }

    package mutating func update(_ bytes: [UInt8]) { bytes.withUnsafeBytes { update($0) } }

    /// The hash of everything so far, ``byteCount`` bytes.
    package consuming func finalize() -> [UInt8] {
        [UInt8](unsafeUninitializedCapacity: Self.byteCount) { buffer, count in
            finalize(into: UnsafeMutableRawBufferPointer(buffer))
            count = Self.byteCount
        }
    }

    fileprivate mutating func finalize(into digest: UnsafeMutableRawBufferPointer) {
        SHA256_Final(digest.baseAddress?.assumingMemoryBound(to: UInt8.self), &state)
    }

    /// The hash of `bytes`, ``byteCount`` bytes.
    package static func hash(_ bytes: [UInt8]) -> [UInt8] {
        var hash = SHA256()
        hash.update(bytes)
        return hash.finalize()
    }
}

/// A key for HMAC-SHA-256 (RFC 2104).
///
/// It keeps the hash's state after the padded key, so that a code costs the hashing of the message and one block more.
package struct AuthenticationKey: Sendable {
    private let inner: SHA256
    private let outer: SHA256

    /// - Parameter secret: of any length; beyond 32 bytes it gets no stronger.
    package init(_ secret: [UInt8]) {
        var block = secret.count > SHA256.blockByteCount ? SHA256.hash(secret) : secret
        block += [UInt8](repeating: 0, count: SHA256.blockByteCount - block.count)
        var (inner, outer) = (SHA256(), SHA256())
        inner.update(block.map { $0 ^ 0x36 })
        outer.update(block.map { $0 ^ 0x5C })
        (self.inner, self.outer) = (inner, outer)
    }

    /// The code of a message, 32 bytes.
    package func code(for message: [UInt8]) -> [UInt8] {
        message.withUnsafeBytes { withCode(for: $0) { Array($0) } }
    }

    /// The first eight bytes of the code, as a big-endian number.
    package func shortCode(for message: UnsafeRawBufferPointer) -> Int64 {
        withCode(for: message) { Int64(bigEndian: $0.load(as: Int64.self)) }
    }

    private func withCode<Result>(for message: UnsafeRawBufferPointer, _ read: (UnsafeRawBufferPointer) -> Result)
        -> Result
    {
        var (inner, outer) = (inner, outer)
        inner.update(message)
        return withUnsafeTemporaryAllocation(byteCount: SHA256.byteCount, alignment: 8) { digest in
            inner.finalize(into: digest)
            outer.update(UnsafeRawBufferPointer(digest))
            outer.finalize(into: digest)
            return read(UnsafeRawBufferPointer(digest))
        }
    }

    /// A key of 32 bytes for one purpose: the first block of HKDF's second half (RFC 5869, section 2.3).
    package func derivedKey(for purpose: [UInt8]) -> [UInt8] { code(for: purpose + [1]) }
}
