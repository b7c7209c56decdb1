import Coding
import Cryptography
import Membership

/// Encrypts and authenticates the datagrams of one node, with ChaCha20-Poly1305 (RFC 8439) and keys that the whole
/// cluster shares. The cluster id is authenticated too. Sealing adds 61 bytes.
///
/// - A nonce never repeats under a key: each process has its own subkey and uses a counter as the nonce.
/// - A datagram is rejected if it was opened before, if a later start of its sender is known, or if this process sealed
///   it.
///
/// There are two limits. A datagram is not bound to a receiver, and a restart clears the replay state. So it can be
/// replayed once to each process that has not seen it, which incarnation numbers make harmless. Also, the key proves
/// that some member sealed the datagram, but not which one.
package struct DatagramSeal: Sendable {
    /// The length of the unencrypted header.
    package static let headerByteCount = SealHeader.byteCount
    /// The number of bytes that sealing adds.
    package static let overhead = SealHeader.overhead

    private let cluster: UInt128
    private let sender: UInt128
    private let bootID: BootID
    private var keyring: Keyring
    private var subkey: [UInt8]
    private var counter: UInt64 = 0
    private var replayFilter = ReplayFilter()

    /// The number of senders in the replay filter.
    package var senderCount: Int { replayFilter.count }

    /// Creates the seal for one process of the node `sender`.
    ///
    /// `boot` must be greater than at every earlier start, or peers reject this node's datagrams. `salt` must be
    /// random.
    package init(
        cluster: UInt128, sender: UInt128, boot: UInt64, keyring: Keyring, salt: UInt64 = .random(in: .min ... .max)
    ) {
        self.cluster = cluster
        self.sender = sender
        self.keyring = keyring
        bootID = BootID(boot: boot, salt: salt)
        subkey = keyring.primary.subkey(sender: sender, bootID: bootID)
    }

    /// Replaces the keys. The counter continues, so no nonce repeats even if an old key is used again.
    package mutating func adopt(_ keyring: Keyring) {
        self.keyring = keyring
        subkey = keyring.primary.subkey(sender: sender, bootID: bootID)
        replayFilter.forgetSubkeys()
    }

    /// Returns the datagram to send. Throws only ``SealError/tooLong``, for more than ``Limits/plainBytes``.
    package mutating func seal(_ plain: [UInt8]) throws(SealError) -> [UInt8] {
        guard plain.count <= Limits.plainBytes else { throw .tooLong }
        // Overflow must trap, because a nonce must never repeat. At a million datagrams a second it takes 584,000
        // years.
        counter += 1
        let header = SealHeader(key: keyring.primaryNumber, sender: sender, bootID: bootID, counter: counter).encoded()
        return header
            + SealedBox.seal(
                plain, key: subkey, nonce: Self.nonce(counter), context: Self.associatedData(header, cluster))
    }

    /// Authenticates and decrypts a datagram, and returns its sender and contents. A rejected datagram is not recorded.
    package mutating func open(_ bytes: [UInt8]) throws(SealError) -> (sender: UInt128, plain: [UInt8]) {
        let header = try Self.header(of: bytes)
        guard let key = keyring.key(header.key) else { throw .unknownKey }
        let secret = replayFilter.subkey(of: header) ?? key.subkey(sender: header.sender, bootID: header.bootID)
        let context = Self.associatedData(Array(bytes[..<SealHeader.byteCount]), cluster)
        guard
            let plain = SealedBox.open(
                Array(bytes[SealHeader.byteCount...]), key: secret, nonce: Self.nonce(header.counter), context: context)
        else { throw .forged }
        // Replays are checked after authentication, so that a forged datagram cannot move the replay window.
        guard header.sender != sender || header.bootID != bootID else { throw .replayed }
        guard replayFilter.admit(header, openedWith: secret) else { throw .replayed }
        return (header.sender, plain)
    }

    private static func header(of bytes: [UInt8]) throws(SealError) -> SealHeader {
        guard bytes.count >= SealHeader.overhead else { throw .tooShort }
        guard bytes.count <= Limits.datagramBytes else { throw .tooLong }
        guard bytes[0] == SealHeader.version else { throw .wrongVersion }
        var reader = ByteReader(bytes, .fixedWidth)
        do { return try reader.take() } catch { throw .tooShort }
    }

    /// Four zero bytes and the counter.
    private static func nonce(_ counter: UInt64) -> [UInt8] {
        [0, 0, 0, 0] + counter.encoded(.fixedWidth)
    }

    /// The data that is authenticated but not encrypted.
    private static func associatedData(_ header: [UInt8], _ cluster: UInt128) -> [UInt8] {
        header + MemberID(rawValue: cluster).encoded()
    }
}

/// The reason why a datagram cannot be sealed or opened. A rejected datagram is dropped without an answer.
package enum SealError: Error, Hashable, Sendable, CaseIterable {
    /// Shorter than the header and the tag.
    case tooShort
    /// Longer than a datagram may be.
    case tooLong
    /// The format version is unknown.
    case wrongVersion
    /// Sealed with a key that is not in the keyring.
    case unknownKey
    /// Authentication failed: the key is wrong, the cluster is another one, or the bytes were changed.
    case forged
    /// Already opened, older than the replay window, from an earlier start of its sender, or sealed by this process.
    case replayed
}

// MARK: Header

/// The unencrypted but authenticated start of a datagram. It has everything needed to derive the subkey.
struct SealHeader: Hashable {
    /// The version of the datagram format. Receivers reject other versions.
    static let version: UInt8 = 1
    static let byteCount = 1 + 4 + 16 + BootID.byteCount + 8
    /// Bytes of the authentication tag (RFC 8439, section 2.8).
    static let tagByteCount = 16
    /// The number of bytes that sealing adds. It is less than ``Limits/sealBytes``.
    static let overhead = byteCount + tagByteCount

    /// The number of the key.
    let key: UInt32
    let sender: UInt128
    let bootID: BootID
    /// Counts the datagrams of the sending process, from 1.
    let counter: UInt64
}

extension SealHeader: PackedRecord, FixedLayout {
    static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try coder.require(coder.next { _ in version } == version, "version")
        return try Self(
            key: coder.next(\.key), sender: coder.next { MemberID(rawValue: $0.sender) }.rawValue,
            bootID: coder.next(\.bootID), counter: coder.next(\.counter))
    }
}

/// Identifies one process of a sender by an increasing start number and 64 random bits.
///
/// A start number can repeat if a data folder is copied or a clock is set back. The random bits then still give the two
/// processes different subkeys, so no nonce is reused. Receivers accept the process with the greater id.
struct BootID: Hashable, Comparable, Sendable {
    let boot: UInt64
    let salt: UInt64

    static func < (left: BootID, right: BootID) -> Bool { (left.boot, left.salt) < (right.boot, right.salt) }
}

extension BootID: PackedRecord, FixedLayout {
    static let byteCount = 16

    static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(boot: coder.next(\.boot), salt: coder.next(\.salt))
    }
}
