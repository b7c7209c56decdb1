import Foundation
import LocalCluster
import Testing

/// Polls until `holds` returns true. Fails the test if that takes longer than `limit`.
package func eventually(
    within limit: Duration = .seconds(30), _ what: String, sourceLocation: SourceLocation = #_sourceLocation,
    _ holds: () async throws -> Bool
) async throws {
    let held = try await poll(within: limit) {
        try Task.checkCancellation()
        return try await holds()
    }
    try #require(held, "not within \(limit): \(what)", sourceLocation: sourceLocation)
}

extension Duration {
    /// In seconds, for messages and comparisons.
    package var seconds: Double { Double(components.seconds) + Double(components.attoseconds) / 1e18 }
}
