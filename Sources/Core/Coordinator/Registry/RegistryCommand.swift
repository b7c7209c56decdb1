import Coding
import Consensus
import HashRing
import ShardMessages
import Values
import Wire

/// Everything that changes the registry.
package enum RegistryCommand: Hashable, Sendable {
    /// The first registry; a no-op once there is one.
    case found(Registry)
    /// Creates the service or changes the settings named.
    case putService(ServiceName, ServiceChange)
    case setServiceState(ServiceName, Service.State)
    /// Begins a new run of the service's crawl. With `freshSince`, it reads the lists from before that time again.
    case steerCrawl(ServiceName, CrawlRuns.Order, freshSince: Timestamp? = nil)
    case putSettings(ClusterSettings)
    case createInvite(digest: [UInt8], uses: Int, expiresAt: Timestamp, vouches: Bool = false)
    /// Counts a use of the invite by the client, once.
    case useInvite(digest: [UInt8], ClientID)
    case revokeInvite(InviteID)
    /// Refused if another request has spent the ticket.
    case spendTicket(Registry.SpentTicket)
    /// Updates a member's own description, such as its addresses.
    case putMember(Registry.Member)
    /// Changes only the named settings, so concurrent changes do not overwrite each other.
    case patchSettings(SettingsChange)
    /// Sets the initial layout; a no-op if there is one.
    case layOut(Layout)
    /// Adds a node, authorized by the digest of a join token.
    case join(Registry.Member, digest: [UInt8])
    /// Adds a node that has proved the cluster secret. It replaces a member of the same name.
    case joinBySecret(Registry.Member)
    case setMemberState(NodeID, ClusterView.MemberState, leaving: Bool, isCompromised: Bool = false)
    /// Removes a node permanently and rotates the gossip key and the authority.
    case removeMember(NodeID, gossipKey: [UInt8], authority: ClusterSecrets.Authority)
    /// Assigns a new replica of the group to a node.
    case addReplica(GroupKey, NodeID)
    /// Removes a replica that has left the configuration. Its node then deletes it.
    case removeReplica(GroupKey, ReplicaID)
    case createJoinToken(Registry.JoinToken)
    /// Pins the shard's leadership to the node.
    case pin(ShardID, NodeID)
    /// Adds a gossip key, at first only for decryption.
    case rotateGossipKey([UInt8])
    /// Advances the rotation to this key, which all live members now have.
    case promoteGossipKey(UInt32)
    /// Every member can apply commands of that version: they may be proposed from now on.
    case raiseStateVersion(UInt32)
    case changeOperator(OperatorChange)
    /// The operator of that name has called.
    case noteOperatorUse(String)
    /// A backup is complete.
    case noteBackup
    /// Begins an era after the clocks were set back, or confirms a known one.
    case noteEra(ClockHistory.Era)
}

extension RegistryCommand: Numbered {
    /// The numbers 1 and 2 belong to ``RegistryEntry``.
    private enum Tag: UInt8, CaseTag {
        case found = 3, putService = 4, setServiceState = 5, putSettings = 6, createInvite = 7, useInvite = 8
        case putMember = 9, layOut = 10, join = 11, setMemberState = 12, removeMember = 13, addReplica = 14
        case removeReplica = 15, createJoinToken = 16, rotateGossipKey = 17, patchSettings = 18, pin = 19
        case promoteGossipKey = 20, raiseStateVersion = 21, changeOperator = 30, noteOperatorUse = 31
        case revokeInvite = 40, spendTicket = 41, joinBySecret = 50, noteBackup = 51, noteEra = 60, steerCrawl = 70
    }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .found(let registry): writer.value(Tag.found, registry)
        case .putService(let name, let change):
            writer.message(Tag.putService) {
                $0.field(1, name)
                $0.put(change)
            }
        case .setServiceState(let name, let state): writer.message(Tag.setServiceState, name, state)
        case .steerCrawl(let name, let order, let freshSince): writer.message(Tag.steerCrawl, name, order, freshSince)
        case .putSettings(let settings): writer.value(Tag.putSettings, ClusterSettings.Stored(settings))
        case .createInvite(let digest, let uses, let expiry, let vouches):
            writer.value(
                Tag.createInvite,
                Registry.Invite(digest: digest, uses: uses, expiresAt: expiry, clients: [], vouches: vouches))
        case .useInvite(let digest, let client): writer.message(Tag.useInvite, digest, client)
        case .revokeInvite(let id): writer.message(Tag.revokeInvite, id)
        case .spendTicket(let ticket): writer.value(Tag.spendTicket, ticket)
        case .putMember(let member): writer.value(Tag.putMember, member)
        case .patchSettings(let change): writer.value(Tag.patchSettings, change)
        case .layOut(let layout): writer.value(Tag.layOut, layout)
        case .join(let member, let digest): writer.message(Tag.join, member, digest)
        case .setMemberState(let node, let state, let leaving, let isCompromised):
            writer.message(Tag.setMemberState, node, state, leaving, isCompromised)
        case .removeMember(let node, let key, let authority): writer.message(Tag.removeMember, node, key, authority)
        // These three have the fields of a `Registry.Replica`. An unused field is zero.
        case .addReplica(let group, let node): writer.message(Tag.addReplica, group, ReplicaID(0), node)
        case .removeReplica(let group, let id): writer.message(Tag.removeReplica, group, id, NodeID(rawValue: 0))
        case .pin(let shard, let node): writer.message(Tag.pin, shard, ReplicaID(0), node)
        case .createJoinToken(let token): writer.value(Tag.createJoinToken, token)
        case .rotateGossipKey(let key): writer.value(Tag.rotateGossipKey, key)
        case .promoteGossipKey(let number): writer.value(Tag.promoteGossipKey, number)
        case .raiseStateVersion(let version): writer.value(Tag.raiseStateVersion, version)
        case .changeOperator(let change): writer.value(Tag.changeOperator, change)
        case .noteOperatorUse(let name): writer.value(Tag.noteOperatorUse, name)
        case .joinBySecret(let member): writer.value(Tag.joinBySecret, member)
        case .noteBackup: writer.value(Tag.noteBackup, true)
        case .noteEra(let era): writer.value(Tag.noteEra, era)
        }
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        let (tag, payload) = try reader.choice(Tag.self)
        switch tag {
        case .found: self = try .found(payload.value())
        case .putService: self = try .putService(payload.field(1), payload.value())
        case .setServiceState: self = try .setServiceState(payload.field(1), payload.field(2))
        case .steerCrawl: self = try .steerCrawl(payload.field(1), payload.field(2), freshSince: payload.field(3))
        case .putSettings: self = try .putSettings(payload.value(ClusterSettings.Stored.self).settings)
        case .createInvite:
            let invite = try payload.value(Registry.Invite.self)
            self = .createInvite(
                digest: invite.digest, uses: invite.uses, expiresAt: invite.expiresAt, vouches: invite.vouches)
        case .useInvite: self = try .useInvite(digest: payload.field(1), payload.field(2))
        case .revokeInvite: self = try .revokeInvite(payload.field(1))
        case .spendTicket: self = try .spendTicket(payload.value())
        case .putMember: self = try .putMember(payload.value())
        case .patchSettings: self = try .patchSettings(payload.value())
        case .layOut: self = try .layOut(payload.value())
        case .join: self = try .join(payload.field(1), digest: payload.field(2))
        case .setMemberState:
            self = try .setMemberState(
                payload.field(1), payload.field(2), leaving: payload.field(3), isCompromised: payload.field(4))
        case .removeMember:
            self = try .removeMember(payload.field(1), gossipKey: payload.field(2), authority: payload.field(3))
        case .addReplica: self = try .addReplica(payload.field(1), payload.field(3))
        case .removeReplica: self = try .removeReplica(payload.field(1), payload.field(2))
        case .pin: self = try .pin(payload.field(1), payload.field(3))
        case .createJoinToken: self = try .createJoinToken(payload.value())
        case .rotateGossipKey: self = try .rotateGossipKey(payload.value())
        case .promoteGossipKey: self = try .promoteGossipKey(payload.value())
        case .raiseStateVersion: self = try .raiseStateVersion(payload.value())
        case .changeOperator: self = try .changeOperator(payload.value())
        case .noteOperatorUse: self = try .noteOperatorUse(payload.value())
        case .joinBySecret: self = try .joinBySecret(payload.value())
        case .noteBackup: self = .noteBackup
        case .noteEra: self = try .noteEra(payload.value())
        }
    }
}

/// One entry of group 0's log: a command and the proposer's time. An unknown command is an error, never a no-op.
package struct RegistryEntry: Hashable, Sendable, NumberedRecord {
    let stamp: Timestamp
    let command: RegistryCommand

    package init(stamp: Timestamp, command: RegistryCommand) {
        self.stamp = stamp
        self.command = command
    }

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        try coder.version(1, is: 1)
        return try Self(stamp: coder.time(2, \.stamp), command: coder.inline(\.command))
    }
}

extension RegistryCommand {
    /// Whether `peer` may submit this command. A member may update only its own record, and founding commands never
    /// come from peers.
    func isAllowed(from peer: NodeID) -> Bool {
        switch self {
        case .found, .layOut: false
        case .putMember(let member): member.node == peer
        case .putService, .setServiceState, .putSettings, .createInvite, .useInvite, .patchSettings, .join,
            .setMemberState, .removeMember, .addReplica, .removeReplica, .createJoinToken, .pin, .rotateGossipKey,
            .promoteGossipKey, .raiseStateVersion, .changeOperator, .noteOperatorUse, .revokeInvite, .spendTicket,
            .joinBySecret, .noteBackup, .noteEra, .steerCrawl:
            true
        }
    }
}

/// The result of a registry command.
package enum RegistryOutcome: Hashable, Sendable {
    /// Done, or a no-op that needs no answer of its own.
    case done
    case service(Service, created: Bool)
    case refused(RegistryRefusal)
    /// The result of a read: the local registry is up to date.
    case current
}

extension RegistryOutcome: Coded {
    private enum Tag: UInt8, CaseTag { case done = 1, current, refused, service }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .done: writer.put(Tag.done)
        case .current: writer.put(Tag.current)
        case .refused(let refusal): writer.put(Tag.refused, refusal)
        case .service(let service, let created): writer.put(Tag.service, created, StoredService(service: service))
        }
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        switch try reader.take(Tag.self) {
        case .done: self = .done
        case .current: self = .current
        case .refused: self = try .refused(reader.take())
        case .service:
            let created = try reader.take(Bool.self)
            self = try .service(reader.take(StoredService.self).service, created: created)
        }
    }
}

/// Why a registry command was refused.
package enum RegistryRefusal: String, Error, Hashable, Sendable, CodedByProxy {
    case unknownService
    case otherSchema
    case otherPlatform
    case revoked
    case noCrawl
    case tooManyServices
    case tooManyInvites
    case unknownInvite
    case spentTicket
    case tooManyTickets
    /// Unknown, expired or used up: one answer for all.
    case noInvite
    /// Unknown, expired or used up: one answer for all.
    case noJoinToken
    case removedNode
    case removedName
    /// No member is known to have this cluster secret yet.
    case unknownSecret
    case endedSecret
    /// Its program is older than the commands that it would have to apply.
    case tooOld
    case nameTaken
    case badName
    /// The node's id belongs to another key, or its key to another id.
    case otherKey
    case tooManyMembers
    case tooManyJoinTokens
    case unknownMember
    case lastMember
    /// Another node is draining, and too few nodes would remain for the replicas.
    case nowhereToGo
    /// The node holds replicas.
    case stillHolding
    case unknownOperator
    case operatorExists
    case revokedOperator
    case tooManyOperators
    case lastOperator
    /// Removing the founding node would revoke the only operator.
    case onlyItsOperator

    /// The refusal returned to the caller.
    var refusal: Refusal {
        switch self {
        case .unknownService: .notFound("no such service")
        case .otherSchema: .conflict("the service has another schema")
        case .otherPlatform: .conflict("the service has another platform")
        case .revoked: .conflict("the service is revoked")
        case .noCrawl: .conflict("the service reads no lists, so it has no crawl; to halt it, pause it")
        case .tooManyServices:
            .conflict(
                "there are already \(Limits.services) services, or \(ShardMessages.Limits.servicesEver) with the revoked ones"
            )
        case .tooManyInvites: .conflict("there are already \(Limits.invites) open invites")
        case .unknownInvite: .notFound("no such invite")
        case .spentTicket: .unauthenticated
        case .tooManyTickets:
            .conflict("there were too many sign-ins lately: sign in with the operator's token, or revoke the operator")
        case .noInvite: .inviteRequired
        case .noJoinToken:
            .forbidden("the join token is unknown, expired, used up, or from before a node was removed")
        case .removedNode: .forbidden("this node was removed from the cluster; start it with an empty folder")
        case .removedName:
            .forbidden("an operator has removed the node of this name: it returns only with a join token")
        case .unknownSecret: .unavailable(.notApplied, retryAfterSeconds: Limits.busyRetrySeconds)
        case .endedSecret:
            .forbidden("the cluster secret was revoked when a compromised node was removed: give every node a new one")
        case .tooOld:
            .conflict("this node's program is too old for the cluster's state version: install the members' version")
        case .nameTaken: .conflict("a member has that name already: choose another")
        case .badName:
            .conflict(
                "a node's name is 1 to \(Registry.Member.longestName) letters, digits and . - _, and begins with a letter or digit"
            )
        case .otherKey:
            .forbidden(
                "a member already has this node's id or key: start this node with its own data folder, or an empty one")
        case .tooManyMembers: .conflict("there are already \(Limits.members) members")
        case .tooManyJoinTokens: .conflict("there are already \(Limits.joinTokens) open join tokens")
        case .unknownMember: .notFound("no such node")
        case .lastMember: .conflict("it is the last active node: its data would be lost")
        case .nowhereToGo:
            .conflict(
                "another node is drained already, and the nodes that are left are too few for the replicas of both: "
                    + "undrain or remove that one first, or add a node")
        case .stillHolding: .conflict("the node still holds replicas")
        case .unknownOperator: .notFound("no such operator")
        case .operatorExists:
            .conflict("there is an operator of that name: choose another, or revoke that one first")
        case .revokedOperator: .conflict("this token was revoked: make a new one")
        case .tooManyOperators: .conflict("there are already \(Limits.operators) operators: revoke one first")
        case .lastOperator:
            .conflict("no operator would be left: make another one first (dmcheck operator create NAME)")
        case .onlyItsOperator:
            .conflict(
                "the only operator is the founding node's own, which is revoked together with the node: "
                    + "make another one first (dmcheck operator create NAME)")
        }
    }
}
