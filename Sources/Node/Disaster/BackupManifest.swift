import Checks
import Coordinator

#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif

/// The first part of a backup, which describes the rest.
package struct BackupManifest: Codable, Hashable, Sendable {
    /// The format version that this program writes. Increase it when older programs cannot read the format.
    package static let currentFormat = 1

    /// The format version.
    package var format = BackupManifest.currentFormat
    /// The cluster that it was taken from.
    package var cluster: String
    /// The time of the backup, in RFC 3339 format.
    package var takenAt: String
    /// Shards of the cluster; each has a part.
    package var shards: Int
    /// The registry's image, base64url: services, settings, invitations, and the two keys that the shards' contents
    /// depend on. The authority's key and the gossip keys are not in it.
    package var registry: String

    /// Creates a manifest in the current format.
    package init(cluster: String, takenAt: String, shards: Int, registry: String) {
        self.cluster = cluster
        self.takenAt = takenAt
        self.shards = shards
        self.registry = registry
    }
}

/// The header of a part of a backup.
struct BackupPart: Codable, Hashable {
    /// `manifest`, `shard-N` or `end`.
    var name: String
    /// Bytes that follow.
    var bytes: Int
    /// SHA-256 of the part, in hex. For `end`, SHA-256 of everything before this header.
    var sha256: String

    static let manifest = "manifest"
    static let end = "end"

    static func shard(_ number: Int) -> String { "shard-\(number)" }
}

extension Sequence<UInt8> {
    /// Lower-case hexadecimal text.
    var hex: String {
        map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
    }
}
