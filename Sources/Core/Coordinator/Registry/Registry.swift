import Coding
import HashRing
import ShardMessages
import Values

/// The state of group 0: members, replicas, services, settings, operators, invites, join tokens and secrets.
///
/// It is a pure value: the same entries give the same registry on every node. It changes rarely, so the whole
/// image is written after each change. Only the uses of invites can come by the thousand: see ``RegistryReplica``.
package struct Registry: Hashable, Sendable {
    /// A node of the cluster.
    package struct Member: Hashable, Sendable {
        /// The node's id, generated when its data folder was created.
        package var node: NodeID
        /// SHA-256 of its public key (`SubjectPublicKeyInfo`): the member is whoever holds that key. It never changes.
        package var key: [UInt8]
        package var name: String
        /// The address for clients.
        package var http: String
        /// The address for peers.
        package var peer: String
        /// The failure zone. Replicas are spread over zones.
        package var zone: String
        /// The node's relative share of the shards.
        package var weight: Int
        /// Only active members are assigned shards.
        package var state: ClusterView.MemberState
        /// The registry version at which it joined. The oldest members vote in group 0.
        package var joined: UInt64 = 0
        /// Whether it will be removed once it holds no replica.
        package var isLeaving = false
        /// The newest version of commands that its program applies.
        package var stateVersion: UInt32 = 1
        /// It is being removed because others may have its disk.
        package var isCompromised = false
        /// Its previous peer addresses, newest first. It may return to one of them.
        package var formerPeers: [String] = []
        /// A digest of the cluster secret that it was started with; empty without one.
        package var secretDigest: [UInt8] = []
    }

    /// Rises with every change; 0 before the founding.
    package internal(set) var version: UInt64 = 0
    /// The version at which services or settings last changed. Shards are configured with this version.
    private(set) var configurationVersion: UInt64 = 0
    /// The cluster's id.
    package internal(set) var cluster = ""
    /// In order of their ids.
    package var members: [Member] = []
    /// In order of their names.
    package internal(set) var services: [Service] = []
    /// The cluster's settings.
    package internal(set) var settings = ClusterSettings()
    /// Whether the cluster was founded for trying things. It then lacks the ``SafeDefaults``.
    package internal(set) var isPlayground: Bool = false
    /// In order of their names.
    package internal(set) var operators: [Operator] = []
    /// The most recently revoked operators, oldest first.
    var revokedOperators: [Operator] = []
    /// In the order they were made.
    package internal(set) var invites: [Invite] = []
    package internal(set) var spentTickets: [SpentTicket] = []
    /// Shards of the cluster; 0 before the founding.
    package internal(set) var shardCount = 0
    /// The target number of replicas per shard.
    package internal(set) var replicationFactor = 0
    /// Which node holds which replica, in order of groups, then of ids.
    package var replicas: [Replica] = []
    /// The id that the next replica gets.
    package internal(set) var nextReplica: UInt64 = 0
    /// Removed nodes, which may never join again, oldest first.
    package internal(set) var removed: [NodeID] = []
    /// The names of nodes that an operator has removed, oldest first. Only a join token brings one back.
    var removedNames: [String] = []
    /// The digests of cluster secrets that a compromised node may have known, oldest first.
    var endedSecrets: [[UInt8]] = []
    /// When the latest complete backup was reported; 0 if none was.
    package internal(set) var lastBackupAt = Timestamp(milliseconds: 0)
    /// In the order they were made.
    package internal(set) var joinTokens: [JoinToken] = []
    /// The leaders chosen by operators, sorted by shard. A pin is removed when its node is no longer active.
    var pins: [Pin] = []
    package internal(set) var secrets = ClusterSecrets()
    /// The version of commands that may be proposed: every member applies it.
    package internal(set) var stateVersion: UInt32 = 1
    package private(set) var clocks: ClockHistory = ClockHistory()
    /// The maximum of all stamps.
    package internal(set) var time = Timestamp(milliseconds: 0)

    /// A registry before the founding.
    package init(services: [Service] = [], stateVersion: UInt32 = 1) {
        self.services = services
        self.stateVersion = stateVersion
    }

    /// The service with this name. A linear search is enough for at most a few hundred services.
    package func service(_ name: ServiceName) -> Service? { services.first { $0.name == name } }

    /// The configuration that shards need.
    package var domain: DomainConfiguration {
        DomainConfiguration(
            version: configurationVersion, services: services, settings: settings,
            shardCount: stateVersion >= StateVersion.relationsAndTrust ? shardCount : 0, stateVersion: stateVersion,
            clocks: clocks)
    }

    /// Applies one entry of group 0's log. A command that does not fit changes nothing.
    mutating func apply(_ command: RegistryCommand, at stamp: Timestamp) -> RegistryOutcome {
        if case .found(let first) = command {
            guard version == 0 else { return .done }
            self = first
            version = 1
            configurationVersion = 1
            time = max(time, stamp)
            return .done
        }
        time = max(time, stamp)
        switch command {
        case .found: return .done
        case .putService(let name, let change): return put(name, change)
        case .setServiceState(let name, let state): return set(name, state)
        case .steerCrawl(let name, let order, let time): return steerCrawl(of: name, order, freshSince: time)
        case .putSettings(let settings): return put(settings)
        case .createInvite(let digest, let uses, let expiresAt, let vouches):
            return create(Invite(digest: digest, uses: uses, expiresAt: expiresAt, clients: [], vouches: vouches))
        case .useInvite(let digest, let client): return use(digest, client)
        case .revokeInvite(let id): return revokeInvite(id)
        case .spendTicket(let ticket): return spend(ticket)
        case .putMember(let member): return move(member)
        case .patchSettings(let change): return put(settings.changed(by: change))
        case .layOut(let layout): return layOut(layout)
        case .join(let member, let digest): return join(member, with: digest)
        case .joinBySecret(let member): return joinBySecret(member)
        case .setMemberState(let node, let state, let leaving, let isCompromised):
            return setState(node, state, leaving: leaving, isCompromised: isCompromised)
        case .removeMember(let node, let key, let authority):
            return remove(node, gossipKey: key, authority: authority)
        case .addReplica(let group, let node): return addReplica(of: group, on: node)
        case .removeReplica(let group, let id): return removeReplica(id, of: group)
        case .createJoinToken(let token): return createJoinToken(token)
        case .pin(let shard, let node): return pin(shard, to: node)
        case .rotateGossipKey(let key): return rotateGossip(key)
        case .promoteGossipKey(let number): return promoteGossip(number)
        case .raiseStateVersion(let wanted): return raiseStateVersion(to: wanted)
        case .changeOperator(let change): return self.change(change)
        case .noteOperatorUse(let name): return noteUse(ofOperator: name)
        case .noteEra(let era):
            if clocks.note(era) { changed(configuration: true) }
            return .done
        case .noteBackup:
            lastBackupAt = time
            changed(configuration: false)
            return .done
        }
    }

    /// Takes over a shard's configuration if that is newer, as it can be in a backup.
    ///
    /// The shard cannot go back instead. It may have tasks of a new service, tables of a new state version, or times of a
    /// new era.
    package mutating func catchUp(with shard: DomainConfiguration) {
        guard shard.version > configurationVersion else { return }
        services = shard.services
        settings = shard.settings
        clocks = shard.clocks
        stateVersion = max(stateVersion, shard.stateVersion)
        configurationVersion = shard.version
        version = max(version, shard.version)
    }

    mutating func changed(configuration: Bool) {
        version += 1
        if configuration { configurationVersion = version }
    }

    /// Puts a state version in force and adds its built-in services. An operator's own service of such a name stays as it is.
    mutating func adopt(stateVersion newer: UInt32) {
        func brings(_ version: UInt32) -> Bool { stateVersion < version && version <= newer }
        for platform in Platform.allCases {
            for question in [Question.dm, .followers, .followings] {
                let since: UInt32 =
                    question == .dm ? platform.definition.stateVersion : platform.definition.listsVersion
                let name: ServiceName = question.service(on: platform)
                // Version 3 changed an operator's own service, and a replay of its log must do the same.
                guard since > 1, brings(since), service(name) == nil || since == StateVersion.relationsAndTrust else {
                    continue
                }
                let settings: [ServiceChange.Setting] = question == .dm ? [] : [.init(name: .bucketSize, value: 4)]
                _ = put(name, ServiceChange(schema: question.schema, platform: platform, settings: settings))
            }
        }
        if brings(StateVersion.safeDefaults), !isPlayground {
            SafeDefaults.apply(to: &settings)
            for position in services.indices { SafeDefaults.apply(toExisting: &services[position]) }
        }
        if brings(StateVersion.endingWaits), !isPlayground {
            for position in services.indices { SafeDefaults.hastenTrust(in: &services[position]) }
        }
        // From version 3 on, the shards learn of each version from their configuration.
        if newer > stateVersion, newer >= StateVersion.relationsAndTrust { changed(configuration: true) }
        stateVersion = newer
    }

    private var hasRoomForService: Bool {
        let counted: Int = services.count { $0.state != .revoked || stateVersion < StateVersion.longHistories }
        return counted < Limits.services && services.count < ShardMessages.Limits.servicesEver
    }

    mutating func put(_ name: ServiceName, _ change: ServiceChange) -> RegistryOutcome {
        let position = services.firstIndex { $0.name == name }
        guard position != nil || hasRoomForService else { return .refused(.tooManyServices) }
        let old = position.map { services[$0] }
        if let old, let schema = change.schema, schema != old.schema { return .refused(.otherSchema) }
        if let old, let platform = change.platform, platform != old.platform { return .refused(.otherPlatform) }
        var service =
            old
            ?? Service(
                name: name, schema: change.schema ?? .verdict, platform: change.platform ?? .first, state: .active,
                settings: ServiceSettings())
        if old == nil, !isPlayground {
            if stateVersion >= StateVersion.safeDefaults { SafeDefaults.apply(toNew: &service) }
            if stateVersion >= StateVersion.endingWaits { SafeDefaults.hastenTrust(in: &service) }
        }
        for setting in change.settings { service.settings[setting.name] = setting.value }
        if let names = change.discoverFor { service.settings.discoverFor = names }
        if let direction = change.direction { service.settings.direction = direction }
        if service == old { return .service(service, created: false) }
        if let old, stateVersion >= StateVersion.taskReasons { service.noteFormerTargets(of: old) }
        if let position {
            services[position] = service
        } else {
            services.insert(service, at: services.firstIndex { $0.name > name } ?? services.endIndex)
        }
        changed(configuration: true)
        return .service(service, created: old == nil)
    }

    mutating func set(_ name: ServiceName, _ state: Service.State) -> RegistryOutcome {
        guard let position = services.firstIndex(where: { $0.name == name }) else { return .refused(.unknownService) }
        guard services[position].state != state else { return .service(services[position], created: false) }
        guard services[position].state != .revoked else { return .refused(.revoked) }
        services[position].state = state
        changed(configuration: true)
        return .service(services[position], created: false)
    }

    private mutating func steerCrawl(of name: ServiceName, _ order: CrawlRuns.Order, freshSince: Timestamp?)
        -> RegistryOutcome
    {
        guard let position = services.firstIndex(where: { $0.name == name }) else { return .refused(.unknownService) }
        guard services[position].schema == .users else { return .refused(.noCrawl) }
        let run = services.latestRun + 1
        services[position].runs.begin(run, by: order)
        if order == .discover, stateVersion >= StateVersion.taskReasons {
            services.continueCrawls(fedBy: name, in: run, freshSince: freshSince)
        }
        changed(configuration: true)
        return .service(services[position], created: false)
    }

    private mutating func put(_ settings: ClusterSettings) -> RegistryOutcome {
        if settings != self.settings {
            self.settings = settings
            changed(configuration: true)
        }
        return .done
    }

    /// The version of commands that every member's program applies.
    var commonStateVersion: UInt32 { members.map(\.stateVersion).min() ?? stateVersion }

    /// The version never decreases, because logged commands must stay readable.
    mutating func raiseStateVersion(to wanted: UInt32) -> RegistryOutcome {
        if wanted > stateVersion, wanted <= commonStateVersion {
            adopt(stateVersion: wanted)
            changed(configuration: false)
        }
        return .done
    }
}

// MARK: - Encoding

extension Registry: NumberedRecord {
    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        try coder.version(1, is: 1)
        var registry = Registry()
        registry.version = try coder.field(2, \.version)
        registry.configurationVersion = try coder.field(3, \.configurationVersion)
        registry.cluster = try coder.field(4, \.cluster)
        registry.members = try coder.repeated(5, \.members)
        registry.services = try coder.repeated(6) { $0.services.map(StoredService.init) }.map(\.service)
        registry.settings = try coder.field(7) { ClusterSettings.Stored($0.settings) }.settings
        registry.operators = try coder.repeated(8, \.operators)
        registry.invites = try coder.repeated(9, \.invites)
        registry.time = try coder.time(10, \.time)
        registry.shardCount = try coder.field(11, \.shardCount)
        registry.replicationFactor = try coder.field(12, \.replicationFactor)
        registry.replicas = try coder.repeated(13, \.replicas)
        registry.nextReplica = try coder.field(14, \.nextReplica)
        registry.removed = try coder.repeated(15, \.removed)
        registry.joinTokens = try coder.repeated(16, \.joinTokens)
        registry.secrets = try coder.field(17, \.secrets)
        registry.pins = try coder.repeated(18, \.pins)
        registry.stateVersion = try max(coder.field(19, \.stateVersion), 1)
        registry.revokedOperators = try coder.repeated(20, \.revokedOperators)
        registry.spentTickets = try coder.repeated(21, \.spentTickets)
        registry.removedNames = try coder.repeated(22, \.removedNames)
        registry.endedSecrets = try coder.repeated(23, \.endedSecrets)
        registry.lastBackupAt = try coder.time(24, \.lastBackupAt)
        registry.clocks = try ClockHistory(coder.repeated(30, \.clocks.eras))
        registry.isPlayground = try coder.field(31, \.isPlayground)
        try coder.require(registry.shardCount <= ShardID.valid.upperBound, "shard count")
        return registry
    }
}

extension Registry.Member: NumberedRecord {
    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        let member = try Self(
            node: coder.field(1, \.node), key: coder.field(11, \.key), name: coder.field(2, \.name),
            http: coder.field(3, \.http), peer: coder.field(4, \.peer), zone: coder.field(5, \.zone),
            weight: coder.field(6, \.weight), state: coder.field(7, \.state), joined: coder.field(8, \.joined),
            isLeaving: coder.field(9, \.isLeaving), stateVersion: max(coder.field(10, \.stateVersion), 1),
            isCompromised: coder.field(12, \.isCompromised), formerPeers: coder.repeated(13, \.formerPeers),
            secretDigest: coder.field(14, \.secretDigest))
        try coder.require(member.key.count == keyBytes, "member key")
        return member
    }
}

extension NumberedCoder {
    /// A time in the registry. Unlike a time in a shard, it is stored without zigzag.
    mutating func time(_ number: Int, _ get: (Record) -> Timestamp) throws(CodingError) -> Timestamp {
        let bits = try field(number) { UInt64(bitPattern: get($0).milliseconds) }
        return Timestamp(milliseconds: Int64(bitPattern: bits))
    }
}

extension NodeID: Coded {
    package func write(to writer: inout ByteWriter) { writer.bigEndian(rawValue) }

    package init(from reader: inout ByteReader) throws(CodingError) { try self.init(rawValue: reader.bigEndian()) }
}
