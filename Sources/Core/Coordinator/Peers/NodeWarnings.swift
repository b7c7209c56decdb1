import Coding
import Values

/// What keeps browsers and volunteers from a node, or the node from Bluesky. It is only reported, and decides nothing.
package struct NodeWarnings: Hashable, Sendable, NumberedRecord {
    /// The end of the node's public certificate, if that is near or past.
    package var certificateExpiresAt: Timestamp?
    /// By the node's own clock.
    package var isCertificateExpired: Bool = false
    /// The address of a trusted proxy that does not name its clients.
    package var proxyWithoutClients: String?
    /// Why the node's own volunteer cannot reach Bluesky.
    package var blueskyObstacle: String?
    /// The node's own volunteer, if most of the others disagree with it.
    package var outvotedClient: ClientID?

    package init() {}

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        var warnings = Self()
        warnings.certificateExpiresAt = try coder.field(1, \.certificateExpiresAt)
        warnings.isCertificateExpired = try coder.field(2, \.isCertificateExpired)
        warnings.proxyWithoutClients = try coder.field(3, \.proxyWithoutClients)
        warnings.blueskyObstacle = try coder.field(4, \.blueskyObstacle)
        warnings.outvotedClient = try coder.field(5, \.outvotedClient)
        return warnings
    }
}
