import Coding
import ShardMessages
import Values

extension Registry {
    /// The field of a member's key.
    private static let keyField: Int = 11

    /// Reads an image of release b5d8cf4; `nil` for any other. It has the same format number, but its members have no keys.
    ///
    /// - Parameters:
    ///   - key: the key that every member gets. So the result is of use only for a single node, or to restore a backup.
    ///   - commands: the entries of the log that follow the image.
    package init?(firstRelease image: [UInt8], key: [UInt8], commands: [[UInt8]] = []) {
        var hasKeys: Bool = false
        let completed: [UInt8]? = try? image.replacingFields(5) { member in
            var reader = ByteReader(member)
            hasKeys = try hasKeys || !reader.message().field(Self.keyField, as: [UInt8].self).isEmpty
            var writer = ByteWriter()
            writer.raw(member)
            writer.field(Self.keyField, key)
            return writer.bytes
        }
        guard !hasKeys, let completed, var registry = try? Registry(encoded: completed), !registry.members.isEmpty,
            (try? registry.replay(commands)) != nil
        else { return nil }
        registry.settings.unreportedUsersPerSource = ClusterSettings().unreportedUsersPerSource
        // Its only operator was the founding node's. The time of its creation was not kept.
        let founder = registry.members.min { $0.joined < $1.joined }
        registry.operators = registry.operators.map {
            Operator(name: $0.name, secret: $0.secret, createdAt: registry.time, node: founder?.node)
        }
        self = registry
    }
}
