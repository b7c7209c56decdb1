import Cryptography

/// Hashes for secrets that are never stored in plain text.
enum Digests {
    /// SHA-256, 32 bytes.
    static func sha256(_ bytes: [UInt8]) -> [UInt8] { SHA256.hash(bytes) }
}
