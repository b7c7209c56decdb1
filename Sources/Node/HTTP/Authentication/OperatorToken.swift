import Checks
import Coordinator

/// An operator's token, `op-NAME.SECRET`. It is displayed once, on creation; the cluster stores only its hash.
struct OperatorToken: Sendable {
    let text: String
    /// The hash of the secret.
    let hash: SecretHash

    /// A new token, of 32 random bytes.
    init(for name: String) {
        var random = SystemRandomNumberGenerator()
        let secret = Base64URL.encode((0..<32).map { _ in UInt8.random(in: .min ... .max, using: &random) })
        guard let hash = SecretHash(ofSecret: secret.utf8) else {
            preconditionFailure("32 bytes are 43 characters of base64url")
        }
        text = "op-\(name).\(secret)"
        self.hash = hash
    }

    /// The contents of a token file.
    var line: [UInt8] { Array((text + "\n").utf8) }
}
