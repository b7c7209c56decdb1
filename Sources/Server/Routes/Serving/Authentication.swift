import Coding
import Coordinator
import Cryptography
import ShardMessages
import Synchronization
import Values

/// Parses the identity that a caller claims with `Bearer ID.SECRET`. Only the secret's hash is kept.
extension Caller {
    /// Parses an `Authorization` value. The scheme is case-insensitive. A malformed value gives ``Caller/nobody``.
    package init(authorization: String) {
        self = authorization.withBytes(Self.parse) ?? .nobody
    }

    /// A token is at most `Bearer ` + 35 + 1 + 128 characters.
    private static let longestField = 256

    private static func parse(_ field: UnsafeRawBufferPointer) -> Caller? {
        let scheme = field.prefix { $0 != UInt8(ascii: " ") }
        guard field.count <= longestField, scheme.elementsEqual("bearer".utf8, by: { $0 | 0x20 == $1 }) else {
            return nil
        }
        let token = field[scheme.endIndex...].drop { $0 == UInt8(ascii: " ") }
        guard let dot = token.firstIndex(of: UInt8(ascii: ".")),
            let secret = SecretHash(ofSecret: UnsafeRawBufferPointer(rebasing: token[(dot + 1)...]))
        else { return nil }
        let id = String(decoding: UnsafeRawBufferPointer(rebasing: token[..<dot]), as: UTF8.self)
        if let client = ClientID(id) { return .client(client, secret) }
        guard id.hasPrefix("op-"), Registry.Operator.isName(id.dropFirst(3)) else { return nil }
        return .operator(name: String(id.dropFirst(3)), secret)
    }
}

/// An unsalted, fast hash is enough, because a secret has at least 43 random characters and cannot be guessed.
extension SecretHash {
    /// Returns `nil` unless the secret has a valid length, and only characters of `A-Z a-z 0-9 - _`.
    package init?(ofSecret secret: some Collection<UInt8>) {
        guard CommonLimits.secretLengths.contains(secret.count), secret.allSatisfy(Self.isURLSafe) else { return nil }
        self.init(SHA256.hash(Array(secret)))
    }

    private static func isURLSafe(_ byte: UInt8) -> Bool {
        byte &- UInt8(ascii: "0") < 10 || (byte | 0x20) &- UInt8(ascii: "a") < 26 || byte == UInt8(ascii: "_")
            || byte == UInt8(ascii: "-")
    }
}

/// An operator's token, `op-NAME.SECRET`. It is displayed once, on creation; the cluster stores only its hash.
package struct OperatorToken: Sendable {
    package let text: String
    /// The hash of the secret.
    package let hash: SecretHash

    /// A new token, of 32 random bytes.
    package init(for name: String) {
        let secret = Base64URL.encode([UInt8].secret(count: 32))
        guard let hash = SecretHash(ofSecret: secret.utf8) else {
            preconditionFailure("32 bytes are 43 characters of base64url")
        }
        text = "op-\(name).\(secret)"
        self.hash = hash
    }

    /// The contents of a token file.
    package var line: [UInt8] { Array((text + "\n").utf8) }
}

/// A cache of recently authenticated callers. Their bodies are read without first querying their home shard, and the
/// rate limit for unknown tokens does not apply to them.
///
/// The cache grants nothing else. Every call is still authenticated when it is executed, so a client that was reset is
/// refused after its body is read. Only hashes of secrets are stored.
final class ConfirmedCallers: Sendable {
    private struct State {
        var recent: Set<Caller> = []
        var earlier: Set<Caller> = []
        var since: Int64 = 0
    }

    /// Maximum number of callers in each of the two generations. An entry takes about 100 bytes.
    private static let limit = 32_768
    /// How long a generation lasts. A volunteer works on a list for up to 20 minutes before it sends the next body.
    private static let milliseconds: Int64 = 30 * 60_000
    private let state = Mutex(State())

    func contains(_ caller: Caller, at now: Int64) -> Bool {
        state.withLock { state in
            Self.age(&state, at: now)
            return state.recent.contains(caller) || state.earlier.contains(caller)
        }
    }

    func insert(_ caller: Caller, at now: Int64) {
        state.withLock { state in
            Self.age(&state, at: now)
            state.recent.insert(caller)
        }
    }

    func remove(_ caller: Caller) {
        state.withLock { state in
            state.recent.remove(caller)
            state.earlier.remove(caller)
        }
    }

    private static func age(_ state: inout State, at now: Int64) {
        let generations = (now - state.since) / milliseconds
        guard generations > 0 || state.recent.count >= limit else { return }
        state.earlier = generations > 1 ? [] : state.recent
        state.recent = []
        state.since = now
    }
}
