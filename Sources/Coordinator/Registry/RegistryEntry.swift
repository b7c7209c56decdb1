import Checks
import Consensus
import HashRing
import Wire

/// One entry of group 0's log: a command and the proposer's time.
package struct RegistryEntry: Hashable, Sendable {
    var stamp: Timestamp
    var command: RegistryCommand

    private static let format: UInt32 = 1

    package init(stamp: Timestamp, command: RegistryCommand) {
        self.stamp = stamp
        self.command = command
    }

    /// Reads an entry; a format or a command that this node does not know is an error, never a no-op.
    package init(encoded bytes: [UInt8]) throws(WireError) {
        let wire = try WireRegistryEntry(bytes: bytes)
        guard wire.format == Self.format, let body = wire.command else {
            throw WireError("a registry entry of format \(wire.format)")
        }
        stamp = Timestamp(milliseconds: wire.stamp)
        command = try RegistryCommand(body)
    }

    /// Encodes the entry for the log.
    package func encoded() throws(WireError) -> [UInt8] {
        var wire = WireRegistryEntry()
        wire.format = Self.format
        wire.stamp = stamp.milliseconds
        wire.command = command.wire
        return try wire.bytes()
    }
}

extension RegistryCommand {
    fileprivate init(_ wire: WireRegistryEntry.OneOf_Command) throws(WireError) {
        switch wire {
        case .found(let state): self = .found(try Registry(state))
        case .service(let change):
            guard let name = ServiceName(change.name) else { throw WireError("a service's name") }
            let settings = try mapAll(change.settings) { wire throws(WireError) in try ServiceChange.Setting(wire) }
            let schema = Service.Schema(rawValue: change.schema)
            guard schema != nil || change.schema.isEmpty else { throw WireError("a schema") }
            let platform = Platform(rawValue: change.platform)
            guard platform != nil || change.platform.isEmpty else { throw WireError("a platform") }
            let discoverFor = change.hasDiscoverFor ? [ServiceName](wire: change.discoverFor) : nil
            self = .putService(
                name, ServiceChange(schema: schema, platform: platform, settings: settings, discoverFor: discoverFor))
        case .serviceState(let change):
            guard let name = ServiceName(change.name), let state = Service.State(rawValue: change.state) else {
                throw WireError("a service's state")
            }
            self = .setServiceState(name, state)
        case .settings(let settings): self = .putSettings(try ClusterSettings(settings))
        case .createInvite(let wire):
            let invite = Registry.Invite(wire)
            self = .createInvite(digest: invite.digest, uses: invite.uses, expiresAt: invite.expiresAt)
        case .useInvite(let use): self = .useInvite(digest: use.digestBytes, ClientID(rawValue: use.client))
        case .member(let member): self = .putMember(try Registry.Member(member))
        case .patchSettings(let change): self = .patchSettings(try SettingsChange(change))
        case .layOut(let wire): self = .layOut(try Layout(wire))
        case .join(let wire): self = .join(try Registry.Member(wire.member), digest: wire.digestBytes)
        case .memberState(let wire):
            guard let state = ClusterView.MemberState(rawValue: wire.state) else { throw WireError("a member's state") }
            self = .setMemberState(
                try NodeID(wire: wire.nodeBytes), state, leaving: wire.leaving, isCompromised: wire.compromised)
        case .remove(let wire):
            self = .removeMember(
                try NodeID(wire: wire.nodeBytes), gossipKey: wire.gossipKeyBytes,
                authority: ClusterSecrets.Authority(wire.authority))
        case .addReplica(let wire):
            let replica = try Registry.Replica(wire)
            self = .addReplica(replica.group, replica.node)
        case .removeReplica(let wire):
            self = .removeReplica(try GroupKey(wire: wire.group), ReplicaID(wire.id))
        case .createJoinToken(let wire): self = .createJoinToken(try Registry.JoinToken(wire))
        case .pin(let wire):
            let replica = try Registry.Replica(wire)
            guard case .shard(let shard) = replica.group else { throw WireError("a pinned shard") }
            self = .pin(shard, replica.node)
        case .rotateGossipKey: self = .rotateGossipKey(wire.gossipKeyBytes ?? [])
        case .promoteGossipKey(let number): self = .promoteGossipKey(number)
        case .raiseStateVersion(let version): self = .raiseStateVersion(version)
        case .changeOperator(let wire): self = .changeOperator(try OperatorChange(wire))
        case .noteOperatorUse(let name): self = .noteOperatorUse(name)
        }
    }

    fileprivate var wire: WireRegistryEntry.OneOf_Command {
        switch self {
        case .found(let registry): return .found(registry.wire)
        case .putService(let name, let change):
            var wire = WireRegistryServiceChange()
            wire.name = name.text
            wire.schema = change.schema?.rawValue ?? ""
            wire.platform = change.platform?.rawValue ?? ""
            wire.settings = change.settings.map(\.wire)
            if let names = change.discoverFor { wire.discoverFor = names.wire }
            return .service(wire)
        case .setServiceState(let name, let state):
            var wire = WireRegistryServiceState()
            wire.name = name.text
            wire.state = state.rawValue
            return .serviceState(wire)
        case .putSettings(let settings): return .settings(settings.wire)
        case .createInvite(let digest, let uses, let expiresAt):
            return .createInvite(Registry.Invite(digest: digest, uses: uses, expiresAt: expiresAt, clients: []).wire)
        case .useInvite(let digest, let client):
            var wire = WireRegistryInviteUse()
            wire.digestBytes = digest
            wire.client = client.rawValue
            return .useInvite(wire)
        case .putMember(let member): return .member(member.wire)
        case .patchSettings(let change): return .patchSettings(change.wire)
        case .layOut(let layout): return .layOut(layout.wire)
        case .join(let member, let digest):
            var wire = WireRegistryJoin()
            wire.member = member.wire
            wire.digestBytes = digest
            return .join(wire)
        case .setMemberState(let node, let state, let leaving, let isCompromised):
            var wire = WireRegistryMemberState()
            wire.nodeBytes = node.bytes
            wire.state = state.rawValue
            wire.leaving = leaving
            wire.compromised = isCompromised
            return .memberState(wire)
        case .removeMember(let node, let key, let authority):
            var wire = WireRegistryRemoval()
            wire.nodeBytes = node.bytes
            wire.gossipKeyBytes = key
            wire.authority = authority.wire
            return .remove(wire)
        case .addReplica(let group, let node):
            return .addReplica(Registry.Replica(group: group, id: ReplicaID(0), node: node).wire)
        case .removeReplica(let group, let id):
            return .removeReplica(Registry.Replica(group: group, id: id, node: NodeID(rawValue: 0)).wire)
        case .createJoinToken(let token): return .createJoinToken(token.wire)
        case .pin(let shard, let node):
            return .pin(Registry.Replica(group: .shard(shard), id: ReplicaID(0), node: node).wire)
        case .rotateGossipKey(let key): return .rotation(to: key)
        case .promoteGossipKey(let number): return .promoteGossipKey(number)
        case .raiseStateVersion(let version): return .raiseStateVersion(version)
        case .changeOperator(let change): return .changeOperator(change.wire)
        case .noteOperatorUse(let name): return .noteOperatorUse(name)
        }
    }
}

extension Layout {
    fileprivate init(_ wire: WireRegistryLayout) throws(WireError) {
        self.init(
            shardCount: Int(wire.shardCount), replicationFactor: Int(wire.replicationFactor),
            node: try NodeID(wire: wire.nodeBytes), secrets: ClusterSecrets(wire.secrets))
    }

    fileprivate var wire: WireRegistryLayout {
        var wire = WireRegistryLayout()
        wire.shardCount = UInt32(clamping: shardCount)
        wire.replicationFactor = UInt32(clamping: replicationFactor)
        wire.nodeBytes = node.bytes
        wire.secrets = secrets.wire
        return wire
    }
}
