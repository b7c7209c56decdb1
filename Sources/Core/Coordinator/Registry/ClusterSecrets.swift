import Coding
import Consensus
import HashRing

/// The secrets shared by members. They are stored in the registry and sent only over authenticated links.
///
/// The placement and tombstone keys are created at founding and never change. The gossip key and the authority rotate.
package struct ClusterSecrets: Hashable, Sendable, NumberedRecord {
    /// An encryption key for gossip.
    package struct GossipKey: Hashable, Sendable, NumberedRecord {
        /// Rises with every rotation.
        package var number: UInt32
        /// 32 bytes.
        package var bytes: [UInt8]
        /// The registry version that added the key.
        package var since: UInt64

        package init(number: UInt32, bytes: [UInt8], since: UInt64 = 0) {
            self.number = number
            self.bytes = bytes
            self.since = since
        }

        package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
            try Self(number: coder.field(1, \.number), bytes: coder.field(2, \.bytes), since: coder.field(3, \.since))
        }
    }

    /// A new certificate authority. All fields are DER.
    package struct Authority: Hashable, Sendable, NumberedRecord {
        /// Its self-signed certificate.
        package var certificate: [UInt8]
        /// Its private key.
        package var key: [UInt8]
        /// Its certificate signed by the current authority, for clients that trust only that one. Empty if the current
        /// authority is compromised.
        package var crossCertificate: [UInt8]

        package init(certificate: [UInt8], key: [UInt8], crossCertificate: [UInt8]) {
            self.certificate = certificate
            self.key = key
            self.crossCertificate = crossCertificate
        }

        package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
            try Self(
                certificate: coder.field(1, \.certificate), key: coder.field(2, \.key),
                crossCertificate: coder.field(3, \.crossCertificate))
        }
    }

    /// The authority's certificate, DER.
    package var authorityCertificate: [UInt8] = []
    /// Its private key, DER.
    package var authorityKey: [UInt8] = []
    /// Certificates that lead from the present authority back to earlier ones, newest first, DER. Each is valid for a
    /// day.
    package var crossCertificates: [[UInt8]] = []
    /// Earlier authorities, oldest first, each followed by its cross-certificate for the next, DER. With them an invite link's
    /// fingerprint leads to the present authority.
    package var succession: [[UInt8]] = []
    /// The key that maps users, clients and networks to shards.
    package var placement: [UInt8] = []
    /// The key for hashing the names of deleted users.
    package var tombstone: [UInt8] = []
    /// The keys accepted for decryption, sorted by number.
    package var gossip: [GossipKey] = []
    /// The number of the key used for encryption; 0 means the last key.
    var sealing: UInt32 = 0
    /// The registry version that set `sealing`. A member with that version no longer encrypts with an older key.
    var sealingSince: UInt64 = 0

    package init() {}

    /// All known cross-certificates, newest first. The succession keeps more of them, but older clusters began without it.
    package var chain: [[UInt8]] {
        let kept = stride(from: succession.count - 1, to: 0, by: -2).map { succession[$0] }
        return kept.starts(with: crossCertificates) ? kept : crossCertificates
    }

    /// The key used to encrypt gossip.
    package var sealingKey: GossipKey? { gossip.first { $0.number == sealing } ?? gossip.last }

    /// A new key that is accepted for decryption but not yet used for encryption.
    var pendingKey: GossipKey? {
        guard let last = gossip.last, last.number != sealingKey?.number else { return nil }
        return last
    }

    /// The key to promote next, and the registry version that every member needs first. `nil` if no rotation is in
    /// progress.
    var gossipStep: (number: UInt32, version: UInt64)? {
        if let pending = pendingKey { return (pending.number, pending.since) }
        guard let sealing = sealingKey, gossip.contains(where: { $0.number < sealing.number }) else { return nil }
        return (sealing.number, sealingSince)
    }

    /// Adds a key for decryption, replacing any pending key. It encrypts only after promotion, because members that
    /// receive it later could not read the datagrams.
    mutating func installGossip(_ key: [UInt8], at version: UInt64) {
        let number = (gossip.last?.number ?? 0) + 1
        if let pending = pendingKey { gossip.removeAll { $0.number == pending.number } }
        sealing = sealingKey?.number ?? number
        gossip.append(GossipKey(number: number, bytes: key, since: version))
        if gossip.count > Limits.gossipKeys { gossip.removeFirst(gossip.count - Limits.gossipKeys) }
    }

    /// Advances a rotation. The first promotion starts encrypting with the key and keeps the previous one for lagging
    /// members. The second drops the previous key. Returns whether anything changed.
    mutating func promoteGossip(_ number: UInt32, at version: UInt64) -> Bool {
        if pendingKey?.number == number {
            gossip.removeAll { $0.number < sealing }
            sealing = number
            sealingSince = version
            return true
        }
        guard number == sealingKey?.number, gossip.contains(where: { $0.number < number }) else { return false }
        gossip.removeAll { $0.number < number }
        return true
    }

    /// Keeps the present authority for invite links. A compromised one ends them all.
    mutating func noteSuccession(to next: Authority) {
        succession =
            next.crossCertificate.isEmpty
            ? [] : succession.suffix(2 * (Limits.successions - 1)) + [authorityCertificate, next.crossCertificate]
    }

    /// Installs the next authority. `crossCertificates` link it to earlier ones for clients that still trust those.
    mutating func install(_ next: Authority) {
        authorityCertificate = next.certificate
        authorityKey = next.key
        crossCertificates =
            next.crossCertificate.isEmpty
            ? [] : [next.crossCertificate] + crossCertificates.prefix(Limits.crossCertificates - 1)
    }

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        var secrets = Self()
        secrets.authorityCertificate = try coder.field(1, \.authorityCertificate)
        secrets.authorityKey = try coder.field(2, \.authorityKey)
        secrets.placement = try coder.field(3, \.placement)
        secrets.tombstone = try coder.field(4, \.tombstone)
        secrets.gossip = try coder.repeated(5, \.gossip)
        secrets.sealing = try coder.field(6, \.sealing)
        secrets.sealingSince = try coder.field(7, \.sealingSince)
        secrets.crossCertificates = try coder.repeated(8, \.crossCertificates)
        secrets.succession = try coder.repeated(9, \.succession)
        return secrets
    }
}

/// The initial layout of a cluster: the shards, the founding node that holds them, and the secrets.
package struct Layout: Hashable, Sendable, NumberedRecord {
    /// The only replica of every group at the founding.
    package static let firstReplica = ReplicaID(1)

    /// Shards of the cluster.
    package var shardCount: Int
    /// The target number of replicas per shard.
    package var replicationFactor: Int
    /// The founding node.
    package var node: NodeID
    package var secrets: ClusterSecrets

    package init(shardCount: Int, replicationFactor: Int, node: NodeID, secrets: ClusterSecrets) {
        self.shardCount = shardCount
        self.replicationFactor = replicationFactor
        self.node = node
        self.secrets = secrets
    }

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            shardCount: coder.field(1, \.shardCount), replicationFactor: coder.field(2, \.replicationFactor),
            node: coder.field(3, \.node), secrets: coder.field(4, \.secrets))
    }
}
