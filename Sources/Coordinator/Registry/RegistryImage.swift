import Checks
import Consensus
import HashRing
import Wire

extension Registry {
    /// The version of the image's layout.
    private static let format: UInt32 = 1

    /// Reads an image, a node's own or the one that a newcomer was given.
    package init(image bytes: [UInt8]) throws(WireError) {
        try self.init(WireRegistryState(bytes: bytes))
    }

    /// Encodes the registry for storage or for a new member.
    func image() throws(WireError) -> [UInt8] { try wire.bytes() }

    init(_ wire: WireRegistryState) throws(WireError) {
        guard wire.format == Self.format else { throw WireError("a registry of format \(wire.format)") }
        version = wire.version
        configurationVersion = wire.configurationVersion
        cluster = wire.cluster
        members = try mapAll(wire.members) { wire throws(WireError) in try Member(wire) }
        services = try mapAll(wire.services) { wire throws(WireError) in try Service(wire) }
        settings = try ClusterSettings(wire.settings)
        operators = try mapAll(wire.operators) { wire throws(WireError) in try Operator(wire) }
        revokedOperators = try mapAll(wire.revokedOperators) { wire throws(WireError) in try Operator(wire) }
        invites = wire.invites.map(Invite.init)
        time = Timestamp(milliseconds: wire.time)
        // The shard count is 0 until the layout is committed.
        guard let shards = UInt16(exactly: wire.shardCount), shards == 0 || ShardID.valid.contains(shards) else {
            throw WireError("a number of shards")
        }
        shardCount = Int(shards)
        replicationFactor = Int(wire.replicationFactor)
        replicas = try mapAll(wire.replicas) { wire throws(WireError) in try Replica(wire) }
        nextReplica = wire.nextReplica
        removed = try mapAll(wire.removedBytes) { bytes throws(WireError) in try NodeID(wire: bytes) }
        joinTokens = try mapAll(wire.joinTokens) { wire throws(WireError) in try JoinToken(wire) }
        secrets = ClusterSecrets(wire.secrets)
        stateVersion = max(wire.stateVersion, 1)
        pins = try mapAll(wire.pins) { wire throws(WireError) in
            let replica = try Replica(wire)
            guard case .shard(let shard) = replica.group else { throw WireError("a pinned shard") }
            return Pin(shard: shard, node: replica.node)
        }
    }

    var wire: WireRegistryState {
        var wire = WireRegistryState()
        wire.format = Self.format
        wire.version = version
        wire.configurationVersion = configurationVersion
        wire.cluster = cluster
        wire.members = members.map(\.wire)
        wire.services = services.map(\.wire)
        wire.settings = settings.wire
        wire.operators = operators.map(\.wire)
        wire.revokedOperators = revokedOperators.map(\.wire)
        wire.invites = invites.map(\.wire)
        wire.time = time.milliseconds
        wire.shardCount = UInt32(clamping: shardCount)
        wire.replicationFactor = UInt32(clamping: replicationFactor)
        wire.replicas = replicas.map(\.wire)
        wire.nextReplica = nextReplica
        wire.removedBytes = removed.map(\.bytes)
        wire.joinTokens = joinTokens.map(\.wire)
        wire.secrets = secrets.wire
        wire.stateVersion = stateVersion
        wire.pins = pins.map { Replica(group: .shard($0.shard), id: ReplicaID(0), node: $0.node).wire }
        return wire
    }
}

/// `map` with typed throws.
func mapAll<Element, Mapped>(
    _ elements: [Element], _ transform: (Element) throws(WireError) -> Mapped
) throws(WireError) -> [Mapped] {
    var mapped: [Mapped] = []
    mapped.reserveCapacity(elements.count)
    for element in elements { mapped.append(try transform(element)) }
    return mapped
}

extension Registry.Member {
    init(_ wire: WireRegistryMember) throws(WireError) {
        guard let node = NodeID(bytes: wire.nodeBytes), let state = ClusterView.MemberState(rawValue: wire.state),
            wire.keyBytes.count == Self.keyBytes
        else { throw WireError("a member") }
        self.init(
            node: node, key: wire.keyBytes, name: wire.name, http: wire.http, peer: wire.peer, zone: wire.zone,
            weight: Int(wire.weight), state: state, joined: wire.joined, isLeaving: wire.leaving,
            stateVersion: max(wire.stateVersion, 1), isCompromised: wire.compromised, formerPeers: wire.formerPeers)
    }

    var wire: WireRegistryMember {
        var wire = WireRegistryMember()
        wire.nodeBytes = node.bytes
        wire.keyBytes = key
        wire.name = name
        wire.http = http
        wire.peer = peer
        wire.zone = zone
        wire.weight = UInt32(clamping: weight)
        wire.state = state.rawValue
        wire.joined = joined
        wire.leaving = isLeaving
        wire.stateVersion = stateVersion
        wire.compromised = isCompromised
        wire.formerPeers = formerPeers
        return wire
    }
}

extension Registry.Invite {
    init(_ wire: WireRegistryInvite) {
        self.init(
            digest: wire.digestBytes, uses: Int(wire.uses), expiresAt: Timestamp(milliseconds: wire.expiresAt),
            clients: wire.clients.map { ClientID(rawValue: $0) })
    }

    var wire: WireRegistryInvite {
        var wire = WireRegistryInvite()
        wire.digestBytes = digest
        wire.uses = UInt32(clamping: uses)
        wire.expiresAt = expiresAt.milliseconds
        wire.clients = clients.map(\.rawValue)
        return wire
    }
}

extension Service {
    init(_ wire: WireRegistryService) throws(WireError) {
        guard let name = ServiceName(wire.name), let schema = Schema(rawValue: wire.schema),
            let platform = Platform(proxy: wire.platform), let state = State(rawValue: wire.state)
        else { throw WireError("a service") }
        var settings = ServiceSettings()
        for setting in try mapAll(wire.settings, { wire throws(WireError) in try ServiceChange.Setting(wire) }) {
            settings[setting.name] = setting.value
        }
        if wire.hasDiscoverFor { settings.discoverFor = [ServiceName](wire: wire.discoverFor) }
        self.init(name: name, schema: schema, platform: platform, state: state, settings: settings)
    }

    var wire: WireRegistryService {
        var wire = WireRegistryService()
        wire.name = name.text
        wire.schema = schema.rawValue
        wire.platform = platform.proxy
        wire.state = state.rawValue
        if let names = settings.discoverFor { wire.discoverFor = names.wire }
        wire.settings = settings.storedNames.map {
            ServiceChange.Setting(name: $0, value: settings[$0]).wire
        }
        return wire
    }
}

extension ServiceChange.Setting {
    init(_ wire: WireRegistrySetting) throws(WireError) {
        guard let name = ServiceSettingName(rawValue: wire.name) else { throw WireError("the setting \(wire.name)") }
        self.init(name: name, value: Int(wire.value))
    }

    var wire: WireRegistrySetting {
        var wire = WireRegistrySetting()
        wire.name = name.rawValue
        wire.value = Int64(value)
        return wire
    }
}

extension ClusterSettings {
    init(_ wire: WireRegistrySettings) throws(WireError) {
        guard let enrollment = Enrollment(rawValue: wire.enrollment) else { throw WireError("the enrollment") }
        self.init()
        self.enrollment = enrollment
        registrationsPerMinutePerSource = Int(wire.registrationsPerMinutePerSource)
        requestsPerSecondPerClient = Int(wire.requestsPerSecondPerClient)
        replaceAfterSeconds = Int(wire.replaceAfterSeconds)
        malfunction.enabled = wire.malfunctionEnabled
        malfunction.deadShareThousandths = Int(wire.deadShareThousandths)
        malfunction.minimumBuckets = Int(wire.minimumBuckets)
        malfunction.windowFactor = Int(wire.windowFactor)
        unreportedUsersPerSource = Int(wire.unreportedUsersPerSource)
        publicPage = wire.publicPage
    }

    var wire: WireRegistrySettings {
        var wire = WireRegistrySettings()
        wire.enrollment = enrollment.rawValue
        wire.registrationsPerMinutePerSource = Int64(registrationsPerMinutePerSource)
        wire.requestsPerSecondPerClient = Int64(requestsPerSecondPerClient)
        wire.replaceAfterSeconds = Int64(replaceAfterSeconds)
        wire.malfunctionEnabled = malfunction.enabled
        wire.deadShareThousandths = Int64(malfunction.deadShareThousandths)
        wire.minimumBuckets = Int64(malfunction.minimumBuckets)
        wire.windowFactor = Int64(malfunction.windowFactor)
        wire.unreportedUsersPerSource = Int64(unreportedUsersPerSource)
        wire.publicPage = publicPage
        return wire
    }
}

extension NodeID {
    /// `nil` unless there are 16 bytes, big endian.
    init?(bytes: [UInt8]) {
        guard bytes.count == 16 else { return nil }
        self.init(rawValue: bytes.reduce(UInt128(0)) { $0 << 8 | UInt128($1) })
    }

    init(wire bytes: [UInt8]) throws(WireError) {
        guard let node = NodeID(bytes: bytes) else { throw WireError("a node's id") }
        self = node
    }

    /// 16 bytes, big endian.
    package var bytes: [UInt8] { withUnsafeBytes(of: rawValue.bigEndian) { Array($0) } }
}

extension GroupKey {
    /// 0 is the registry, every other the shard of that number.
    init(wire number: UInt32) throws(WireError) {
        guard let key = GroupKey(number: number) else { throw WireError("a group's number") }
        self = key
    }

    init?(number: UInt32) {
        guard number != 0 else {
            self = .registry
            return
        }
        guard let shard = UInt16(exactly: number).flatMap(ShardID.init(rawValue:)) else { return nil }
        self = .shard(shard)
    }

    /// 0 for the registry.
    package var number: UInt16 {
        switch self {
        case .registry: 0
        case .shard(let shard): shard.rawValue
        }
    }
}

extension Registry.Replica {
    init(_ wire: WireRegistryReplica) throws(WireError) {
        self.init(
            group: try GroupKey(wire: wire.group), id: ReplicaID(wire.id), node: try NodeID(wire: wire.nodeBytes))
    }

    var wire: WireRegistryReplica {
        var wire = WireRegistryReplica()
        wire.group = UInt32(group.number)
        wire.id = id.rawValue
        wire.nodeBytes = node.bytes
        return wire
    }
}

extension Registry.JoinToken {
    init(_ wire: WireRegistryJoinToken) throws(WireError) {
        self.init(
            digest: wire.digestBytes, uses: Int(wire.uses), expiresAt: Timestamp(milliseconds: wire.expiresAt),
            nodes: try mapAll(wire.nodesBytes) { bytes throws(WireError) in try NodeID(wire: bytes) })
    }

    var wire: WireRegistryJoinToken {
        var wire = WireRegistryJoinToken()
        wire.digestBytes = digest
        wire.uses = UInt32(clamping: uses)
        wire.expiresAt = expiresAt.milliseconds
        wire.nodesBytes = nodes.map(\.bytes)
        return wire
    }
}

extension ClusterSecrets {
    init(_ wire: WireRegistrySecrets) {
        self.init()
        authorityCertificate = wire.authorityCertificateBytes
        authorityKey = wire.authorityKeyBytes
        placement = wire.placementBytes
        tombstone = wire.tombstoneBytes
        gossip = wire.gossip.map { GossipKey(number: $0.number, bytes: $0.keyBytes, since: $0.since) }
        sealing = wire.sealing
        sealingSince = wire.sealingSince
        crossCertificates = wire.crossCertificatesBytes
    }

    var wire: WireRegistrySecrets {
        var wire = WireRegistrySecrets()
        wire.authorityCertificateBytes = authorityCertificate
        wire.authorityKeyBytes = authorityKey
        wire.placementBytes = placement
        wire.tombstoneBytes = tombstone
        wire.gossip = gossip.map { key in
            var wire = WireRegistryGossipKey()
            wire.number = key.number
            wire.keyBytes = key.bytes
            wire.since = key.since
            return wire
        }
        wire.sealing = sealing
        wire.sealingSince = sealingSince
        wire.crossCertificatesBytes = crossCertificates
        return wire
    }
}

extension ClusterSecrets.Authority {
    init(_ wire: WireRegistryAuthority) {
        self.init(
            certificate: wire.certificateBytes, key: wire.keyBytes, crossCertificate: wire.crossCertificateBytes)
    }

    var wire: WireRegistryAuthority {
        var wire = WireRegistryAuthority()
        wire.certificateBytes = certificate
        wire.keyBytes = key
        wire.crossCertificateBytes = crossCertificate
        return wire
    }
}
