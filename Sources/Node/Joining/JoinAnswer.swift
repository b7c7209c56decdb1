import Coordinator
import Cryptography
import Foundation

/// The response to a join request.
package struct JoinAnswer: Codable, Hashable, Sendable {
    /// The reason for a refusal. If it is set, `cluster`, `certificate` and `registry` are `nil`.
    package var refusal: String?
    /// Whether the refusal is temporary, so that a retry may succeed.
    package var isTemporary: Bool?
    package var cluster: String?
    /// The new node's certificate: DER in base64url.
    package var certificate: String?
    /// The registry image in base64url. It includes the members, the keys and the new node's registry replica.
    package var registry: String?
}

extension JoinAnswer {
    /// The initial state of an admitted node.
    package struct Welcome: Sendable {
        /// The registry, decoded from `image`.
        package let registry: Registry
        package let image: [UInt8]
        package let certificate: Certificate
    }

    /// Decodes a response; `nil` if it is malformed.
    package init?(encoded bytes: [UInt8]) {
        guard let answer = JSONDocument.decode(JoinAnswer.self, from: bytes) else { return nil }
        self = answer
    }

    package func encoded() throws -> [UInt8] { Array(try JSONEncoder().encode(self)) }

    /// The decoded state; `nil` if the node was refused.
    ///
    /// - Throws: if the registry or the certificate cannot be decoded.
    package func welcome() throws -> Welcome? {
        guard let image = registry.flatMap(Base64URL.decode), let bytes = certificate.flatMap(Base64URL.decode) else {
            return nil
        }
        return Welcome(
            registry: try Registry(image: image), image: image, certificate: try Certificate(der: bytes))
    }
}
