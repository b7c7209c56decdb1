import Coordinator

/// Executes coordinator requests. The node's runtime and test doubles implement it.
package protocol RequestPerforming: Sendable {
    /// Answers once the request's outcome is known; a mutation's answer means that it is durable and applied.
    ///
    /// When the calling task is cancelled (its connection closed), a long poll ends at once and a mutation continues.
    func perform(_ request: Request) async -> Result<Response, Refusal>
}
