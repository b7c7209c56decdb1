import Cryptography
import ShardMessages
import Values

/// A new secret. It is returned only once, after the registry has committed its digest.
package struct IssuedToken<Secret: Sendable>: Sendable {
    package let secret: Secret
    package let expiresAt: Timestamp

    package init(secret: Secret, expiresAt: Timestamp) { (self.secret, self.expiresAt) = (secret, expiresAt) }
}

/// Creates a token that may be used some times, for a while.
package struct TokenCall<Secret: Sendable>: OperatorCall {
    package typealias Answer = IssuedToken<Secret>

    private(set) var needs: Needs = Needs()
    private let uses: Int
    private let mostUses: Int
    private let expiresInSeconds: Int
    /// Draws the secret, and returns it with the command that stores its digest.
    private let issue: @Sendable (inout NodeContext, _ expiresAt: Timestamp) -> (Secret, RegistryCommand)

    /// An invite to register. Its secret is 22 characters of base64url.
    package static func invite(uses: Int, expiresInSeconds: Int, vouches: Bool = false) -> Self where Secret == String {
        Self(uses: uses, mostUses: CommonLimits.usesPerInvite, expiresInSeconds: expiresInSeconds) { node, expiresAt in
            let text: String = base64URL(of: UInt128(node.random.word()) << 64 | UInt128(node.random.word()))
            return (
                text,
                .createInvite(
                    digest: node.identity.inviteDigest(text), uses: uses, expiresAt: expiresAt, vouches: vouches)
            )
        }
    }

    /// A token with which nodes join.
    package static func joinToken(uses: Int, expiresInSeconds: Int) -> Self where Secret == [UInt8] {
        Self(
            needs: .belowFloor(), uses: uses, mostUses: CommonLimits.usesPerJoinToken,
            expiresInSeconds: expiresInSeconds
        ) {
            node, expiresAt in
            let secret: [UInt8] = node.random.key()
            let digest: [UInt8] = node.identity.digest(secret)
            return (secret, .createJoinToken(.init(digest: digest, uses: uses, expiresAt: expiresAt, nodes: [])))
        }
    }

    func refusal(in cluster: some ClusterFacts) -> Refusal? {
        Refusal.ifOutside(1...mostUses, uses, "uses")
            ?? Refusal.ifOutside(1...CommonLimits.tokenSeconds, expiresInSeconds, "expiresInSeconds")
    }

    var delivery: DeliveryOutcome { .unknown }

    func begin(in node: inout NodeContext) {
        let expiresAt: Timestamp = node.now.wall.adding(seconds: expiresInSeconds)
        let (secret, command) = issue(&node, expiresAt)
        node.propose(command, then(IssuedToken(secret: secret, expiresAt: expiresAt)))
    }

    func resume(at token: Answer, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        try reply.expect(registry: .done)
        finish(token, in: &node)
    }

    /// Zeros fill the first character, so that no invite begins with "-" and looks like an option.
    private static func base64URL(of bits: UInt128) -> String {
        String(Base64URL.encode([0, 0] + withUnsafeBytes(of: bits.bigEndian) { Array($0) }).suffix(22))
    }
}
