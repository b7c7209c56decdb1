import Coding
import Coordinator
import HashRing
import ShardMessages
import Values

extension Registry {
    /// The digest of a join token for ten nodes.
    static let smallToken = [UInt8](repeating: 9, count: 32)

    /// A registry with the members 1, 2, ..., whose programs apply commands up to these versions.
    static func small(programs: [UInt32], inForce: UInt32 = 0) throws -> Registry {
        var secrets = ClusterSecrets()
        secrets.gossip = [.init(number: 1, bytes: [1])]
        secrets.authorityCertificate = [1]
        let (version, shardCount, replicationFactor, nextReplica) = (5, 4, 3, 10)
        // A registry has no setters, so this appends fields to the image of an empty one. A later field wins.
        var image = ByteWriter()
        image.put(Registry())
        image.field(2, version)
        image.field(4, "c")
        image.repeated(5, programs.enumerated().map { Member.small($0 + 1, program: $1) })
        image.field(11, shardCount)
        image.field(12, replicationFactor)
        image.field(14, nextReplica)
        image.field(16, JoinToken(digest: smallToken, uses: 10, expiresAt: Timestamp(milliseconds: .max), nodes: []))
        image.field(17, secrets)
        image.field(19, inForce)
        return try Registry(encoded: image.bytes)
    }

    /// Applies a command as an entry of the log.
    mutating func apply(_ command: RegistryCommand) throws {
        try replay([RegistryEntry(stamp: Timestamp(milliseconds: 0), command: command).encoded()])
    }
}

extension Registry.Member {
    /// The member of that number, with a key of its own.
    static func small(_ number: Int, program: UInt32 = 1) -> Self {
        var member = Self(
            restored: NodeID(rawValue: UInt128(number)), key: [UInt8](repeating: UInt8(number), count: 32),
            name: "n\(number)", http: "127.0.0.1:\(7470 + 10 * number)", peer: "127.0.0.1:\(7471 + 10 * number)")
        member.stateVersion = program
        return member
    }
}
