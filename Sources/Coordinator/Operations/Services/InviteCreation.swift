import Checks

/// Creates an invite with a random text. The text is returned only after the registry has committed its digest.
struct InviteCreation: Operation {
    let request: RequestID
    let uses: Int
    let expiresAt: Timestamp
    private var text = ""

    init(request: RequestID, uses: Int, expiresAt: Timestamp) {
        self.request = request
        self.uses = uses
        self.expiresAt = expiresAt
    }

    var delivery: DeliveryOutcome { .unknown }

    mutating func advance(_ event: Event, in node: inout NodeState) -> Progress {
        switch event {
        case .begin:
            text = Self.text(of: UInt128(node.entropy.word()) << 64 | UInt128(node.entropy.word()))
            let digest = node.identity.inviteDigest(text)
            node.propose(.createInvite(digest: digest, uses: uses, expiresAt: expiresAt), step: 0)
            return .running
        case .registry(_, .success(.refused(let refusal))): node.refuse(request, refusal.refusal)
        case .registry(_, .success): node.reply(request, .invite(text, expiresAt: expiresAt))
        case .registry(_, .failure(let loss)): node.refuse(request, loss)
        default: return .running
        }
        return .finished
    }

    /// 22 characters of base64url.
    private static func text(of bits: UInt128) -> String {
        let alphabet = Array("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_".utf8)
        let characters = stride(from: 126, through: 0, by: -6).map { alphabet[Int(bits >> UInt128($0) & 63)] }
        return String(decoding: characters, as: UTF8.self)
    }
}
