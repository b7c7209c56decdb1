import Checks
import Cryptography

/// An unsalted, fast hash is enough, because a secret has at least 43 random characters and cannot be guessed.
extension SecretHash {
    /// Returns `nil` unless the secret has 43 to 128 characters of `A-Z a-z 0-9 - _`.
    package init?(ofSecret secret: some Collection<UInt8>) {
        guard (43...128).contains(secret.count), secret.allSatisfy(Self.isURLSafe) else { return nil }
        self.init(Array(SHA256.hash(Array(secret))))
    }

    private static func isURLSafe(_ byte: UInt8) -> Bool {
        byte &- UInt8(ascii: "0") < 10 || (byte | 0x20) &- UInt8(ascii: "a") < 26 || byte == UInt8(ascii: "_")
            || byte == UInt8(ascii: "-")
    }
}
