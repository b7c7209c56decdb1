import Coordinator
import HashRing

/// Executes coordinator requests. The node's runtime and test doubles implement it.
package protocol RequestPerforming: Sendable {
    /// Answers once the request's outcome is known; a mutation's answer means that it is durable and applied.
    ///
    /// When the calling task is cancelled (its connection closed), a long poll ends at once and a mutation goes on.
    func perform(_ request: Request) async -> Performed
}

/// The outcome of a request.
package enum Performed: Sendable {
    case answered(Result<Response, Refusal>)
    /// The call must be forwarded to this node, which is the responsible leader.
    case elsewhere(NodeName)
}

/// A node's id as text. Forwarding uses it instead of `NodeID`, because the optimiser miscompiles async functions that
/// hold a 128-bit integer across an `await` (decision 0017).
package typealias NodeName = String

extension Performed {
    /// The response.
    ///
    /// - Throws: the refusal, or ``Redirected``.
    package func get() throws -> Response {
        switch self {
        case .answered(let answer): try answer.get()
        case .elsewhere(let node): throw Redirected(node: node)
        }
    }
}

/// The call must be forwarded to another node.
package struct Redirected: Error, Hashable {
    package let node: NodeName
}

/// Executes the requests of forwarded calls. They are never forwarded a second time.
struct ForwardedCallPerformer: RequestPerforming {
    let host: CoordinatorHost

    func perform(_ request: Request) async -> Performed { await host.perform(request, isForwarded: true) }
}
