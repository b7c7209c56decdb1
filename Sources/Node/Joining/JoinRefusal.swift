import Coordinator

/// Why a join was refused, as a sentence for the operator.
package struct JoinRefusal: Error, Equatable, CustomStringConvertible {
    /// The request cannot be decoded or has an invalid field.
    package static let malformed = JoinRefusal("the request is malformed")

    /// The connection has no client certificate, or its key cannot be parsed.
    package static let keyless = JoinRefusal("the connection does not prove that the joining node has a private key")

    package let description: String
    /// Whether the same request may be granted a little later.
    let isTemporary: Bool

    init(_ description: String, isTemporary: Bool = false) {
        self.description = description
        self.isTemporary = isTemporary
    }

    /// Converts a refusal of the registry.
    init(_ refusal: Refusal) {
        let isTemporary =
            if case .unavailable = refusal { true } else if case .timeout = refusal { true } else { false }
        self.init(Problem(refusal, trace: "").detail, isTemporary: isTemporary)
    }
}
