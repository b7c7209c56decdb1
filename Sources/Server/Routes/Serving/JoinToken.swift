import Cryptography

/// A join token: a fingerprint that identifies the cluster, and a secret that admits a new node.
///
/// Its text form is `dmcheck-join-` followed by base64url of a version byte, the fingerprint and the secret.
package struct JoinToken: Hashable, Sendable {
    /// Length of the fingerprint and of the secret.
    package static let partBytes = 32

    /// SHA-256 of the authority's certificate in DER.
    package let authorityFingerprint: [UInt8]
    /// 256 random bits.
    package let secret: [UInt8]

    private static let head = "dmcheck-join-"
    private static let version: UInt8 = 1
    /// Maximum text length; longer than any valid token.
    private static let longestText = 128

    /// Creates a token; `nil` unless both parts have ``partBytes`` bytes.
    ///
    /// - Parameter secret: random bytes. The caller supplies them, because state machines and the simulation are
    ///   deterministic.
    package init?(authorityFingerprint: [UInt8], secret: [UInt8]) {
        guard authorityFingerprint.count == Self.partBytes, secret.count == Self.partBytes else { return nil }
        self.authorityFingerprint = authorityFingerprint
        self.secret = secret
    }

    /// Parses the canonical form that ``text`` produces.
    package init?(_ text: String) {
        guard text.utf8.count <= Self.longestText, text.hasPrefix(Self.head),
            let bytes = Base64URL.decode(String(text.dropFirst(Self.head.count))),
            bytes.count == 1 + 2 * Self.partBytes, bytes[0] == Self.version
        else { return nil }
        self.init(
            authorityFingerprint: Array(bytes[1...Self.partBytes]), secret: Array(bytes.suffix(Self.partBytes)))
    }

    /// The text form, including the secret.
    package var text: String { Self.head + Base64URL.encode([Self.version] + authorityFingerprint + secret) }
}

extension JoinToken: CustomStringConvertible {
    /// Omits the secret, because descriptions end up in logs.
    package var description: String { "\(Self.head)…" }
}
