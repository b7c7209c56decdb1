import Coding
import Coordinator
import Cryptography
import HTTPServer
import NIOHTTP1
import Pages
import ShardMessages
import Values

/// An operator's token, sealed so that only the cluster's nodes can read it: a browser's cookie, or a sign-in link.
///
/// So it works at any node, ends with the token, and cannot be made from what a disk holds, which is only the token's hash.
package struct Ticket: Sendable {
    enum Purpose: String {
        case session, link

        var seconds: Int {
            switch self {
            case .session: 7 * 86_400
            case .link: 600
            }
        }
    }

    fileprivate struct Contents: PackedRecord {
        let authorization: String
        let expiresAt: Timestamp

        static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(authorization: coder.next(\.authorization), expiresAt: coder.next(\.expiresAt))
        }
    }

    fileprivate let nonce: [UInt8]
    fileprivate let contents: Contents

    /// The value of an `Authorization` field.
    var authorization: String { contents.authorization }

    /// The call that ends the ticket in the whole cluster.
    var spending: RegistryCall<Void> {
        RegistryCall(.spendTicket(.init(id: nonce, expiresAt: contents.expiresAt, attempt: .random(in: 1 ... .max))))
    }
}

/// Seals and opens tickets. The key follows from the authority's, so the removal of a node ends all sessions.
struct Sessions {
    private let registry: Registry
    private let key: [UInt8]
    private let now: Timestamp
    private let address: PublicAddress

    /// `nil` while the node has no registry.
    init?(_ environment: HTTPEnvironment) {
        guard let registry = environment.registry(), !registry.secrets.authorityKey.isEmpty else { return nil }
        (self.registry, now, address) = (registry, environment.now(), environment.address)
        key = AuthenticationKey(registry.secrets.authorityKey).derivedKey(for: Array("tickets".utf8))
    }

    /// Browsers share cookies among the ports of a host, so each cluster has a name of its own.
    private var cookieName: String { "dmcheck-" + SHA256.hash(Array(registry.cluster.utf8)).hex.prefix(8) }

    func seal(_ authorization: String, as purpose: Ticket.Purpose) -> (text: String, expiresAt: Timestamp) {
        let contents = Ticket.Contents(authorization: authorization, expiresAt: now.adding(seconds: purpose.seconds))
        let nonce: [UInt8] = .secret(count: SealedBox.nonceByteCount)
        let sealed: [UInt8] = SealedBox.seal(
            contents.encoded(), key: key, nonce: nonce, context: Array(purpose.rawValue.utf8))
        return (Base64URL.encode(nonce + sealed), contents.expiresAt)
    }

    /// `nil` unless the ticket is this cluster's, and neither expired nor spent. Its token is not checked here.
    func open(_ text: String, as purpose: Ticket.Purpose) -> Ticket? {
        guard let bytes = Base64URL.decode(text), bytes.count > SealedBox.nonceByteCount + SealedBox.tagByteCount,
            case let nonce = Array(bytes.prefix(SealedBox.nonceByteCount)),
            let plain = SealedBox.open(
                Array(bytes.dropFirst(nonce.count)), key: key, nonce: nonce, context: Array(purpose.rawValue.utf8)),
            let contents = try? Ticket.Contents(encoded: plain), contents.expiresAt > now,
            // A ticket from a clock that was ahead must not last until that date.
            contents.expiresAt <= now.adding(seconds: 2 * purpose.seconds),
            !registry.spentTickets.contains(where: { $0.id == nonce })
        else { return nil }
        return Ticket(nonce: nonce, contents: contents)
    }

    /// The session of a request. It makes a change only for the node's own pages.
    func session(of request: RequestHead) -> Ticket? {
        guard request.method == .GET || request.method == .HEAD || request.isFromOwnPage(behind: address.proxy?.origin)
        else { return nil }
        return request.cookie(named: cookieName).flatMap { open($0, as: .session) }
    }

    /// Adds the cookie of a new session to an answer. Without a token, it removes the cookie.
    ///
    /// - Parameter isLocal: whether the browser goes round the proxy. WebKit drops a `Secure` cookie without TLS, also on loopback.
    func settingCookie(for authorization: String?, in answer: Answer, isLocal: Bool = false) -> Answer {
        let value: String = authorization.map { seal($0, as: .session).text } ?? ""
        let seconds: Int = authorization == nil ? 0 : Ticket.Purpose.session.seconds
        let secure: String = (isLocal ? address.ownOrigin : address.origin).hasPrefix("https:") ? "; Secure" : ""
        return answer.with(
            "Set-Cookie", "\(cookieName)=\(value); Path=/; Max-Age=\(seconds); HttpOnly; SameSite=Lax\(secure)")
    }
}
