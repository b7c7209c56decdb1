/// Why a join request got no answer.
package enum JoinError: Error, Equatable, CustomStringConvertible {
    /// No address was given.
    case noAddress
    /// No address was reachable. Carries the last error.
    case unreachable(String)
    /// The node's authority does not match the token's fingerprint.
    case otherAuthority
    /// The node closed the connection without an answer: it is busy or shutting down. Worth another attempt.
    case noAnswer

    package var description: String {
        switch self {
        case .noAddress: "no address to join at"
        case .unreachable(let reason): "no node of the cluster can be reached (\(reason))"
        case .otherAuthority:
            "the node that answered does not belong to the token's cluster, or a node was removed since the token was made"
        case .noAnswer: "the node gave no answer: it is busy, or this is not its peer port"
        }
    }
}
