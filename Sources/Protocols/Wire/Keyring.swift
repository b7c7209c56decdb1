import Coding
import Cryptography
import Membership

/// The keys that are currently valid. All of them open datagrams, and the primary key seals them.
///
/// As in Serf, a rotation has three steps: install the new key, promote it, remove the old key. Each step must reach
/// every node before the next begins.
package struct Keyring: Sendable {
    /// At most ``WireLimits/keys`` keys, ordered by number.
    package let keys: [GossipKey]
    let primaryNumber: UInt32
    let primary: GossipKey

    /// Throws ``KeyringError`` if there are too many keys, a number repeats or the primary key is missing.
    package init(_ keys: [GossipKey], primary number: UInt32) throws(KeyringError) {
        guard keys.count <= WireLimits.keys else { throw .tooMany }
        guard Set(keys.map(\.number)).count == keys.count else { throw .repeatedNumber }
        guard let primary = keys.first(where: { $0.number == number }) else { throw .unknown(number) }
        self.keys = keys.sorted { $0.number < $1.number }
        self.primary = primary
        primaryNumber = number
    }

    func key(_ number: UInt32) -> GossipKey? { keys.first { $0.number == number } }
}

/// A key that all nodes share. Datagrams are sealed with subkeys derived from it, never with the key itself.
package struct GossipKey: Sendable {
    /// Separates the subkeys from any other keys derived from the same secret.
    private static let salt = Array("dmcheck datagram 1".utf8)

    /// Identifies the key. Numbers are never reused.
    package let number: UInt32
    /// The result of HKDF-Extract (RFC 5869, section 2.2), which is the same for all senders.
    private let extracted: AuthenticationKey

    /// Throws ``KeyringError/keyLength(_:)`` unless `secret` has ``WireLimits/keyBytes`` bytes.
    package init(number: UInt32, secret: [UInt8]) throws(KeyringError) {
        guard secret.count == WireLimits.keyBytes else { throw .keyLength(secret.count) }
        self.number = number
        extracted = AuthenticationKey(AuthenticationKey(Self.salt).code(for: secret))
    }

    /// Derives the key of one process with HKDF-Expand (section 2.3). No two processes share a subkey, so a counter is
    /// a safe nonce.
    func subkey(sender: UInt128, bootID: BootID) -> [UInt8] {
        extracted.derivedKey(for: MemberID(rawValue: sender).encoded() + bootID.encoded())
    }
}

extension GossipKey: CustomStringConvertible {
    /// Shows only the number, to keep the secret out of logs.
    package var description: String { "key \(number)" }
}

/// The reason why a key or keyring is invalid.
package enum KeyringError: Error, Hashable, Sendable {
    /// The secret has this invalid length.
    case keyLength(Int)
    /// More keys than ``WireLimits/keys``.
    case tooMany
    /// Two keys have the same number.
    case repeatedNumber
    /// No key has this number.
    case unknown(UInt32)
}
