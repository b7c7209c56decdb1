import Checks
import Coordinator

/// Parses the identity that a caller claims with `Bearer ID.SECRET`. Only the secret's hash is kept.
extension Caller {
    /// Parses an `Authorization` value. The scheme is case-insensitive. A malformed value gives ``Caller/nobody``.
    package init(authorization: String) {
        self = Self.parse(authorization) ?? .nobody
    }

    /// A token is at most `Bearer ` + 35 + 1 + 128 characters.
    private static let longestField = 256

    private static func parse(_ field: String) -> Caller? {
        guard field.utf8.count <= longestField, let space = field.utf8.firstIndex(of: UInt8(ascii: " ")),
            field[..<space].lowercased() == "bearer"
        else { return nil }
        let token = field[space...].drop { $0 == " " }
        guard let dot = token.utf8.firstIndex(of: UInt8(ascii: ".")),
            let secret = SecretHash(ofSecret: token[token.utf8.index(after: dot)...].utf8)
        else { return nil }
        let id = token[..<dot]
        if let client = ClientID(id) { return .client(client, secret) }
        guard id.hasPrefix("op-"), Registry.Operator.isName(id.dropFirst(3)) else { return nil }
        return .operator(name: String(id.dropFirst(3)), secret)
    }
}
