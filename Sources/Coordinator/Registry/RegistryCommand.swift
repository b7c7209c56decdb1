import Checks
import Consensus
import HashRing
import Wire

/// Everything that changes the registry.
package enum RegistryCommand: Hashable, Sendable {
    /// The first registry; a no-op once there is one.
    case found(Registry)
    /// Creates the service or changes the settings named.
    case putService(ServiceName, ServiceChange)
    case setServiceState(ServiceName, Service.State)
    case putSettings(ClusterSettings)
    case createInvite(digest: [UInt8], uses: Int, expiresAt: Timestamp)
    /// Counts a use of the invite by the client, once.
    case useInvite(digest: [UInt8], ClientID)
    /// Updates a member's own description, such as its addresses.
    case putMember(Registry.Member)
    /// Changes only the named settings, so concurrent changes do not overwrite each other.
    case patchSettings(SettingsChange)
    /// Sets the initial layout; a no-op if there is one.
    case layOut(Layout)
    /// Adds a node, authorized by the digest of a join token.
    case join(Registry.Member, digest: [UInt8])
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
}

extension RegistryCommand {
    /// Whether `peer` may submit this command. A member may update only its own record, and founding commands never
    /// come from peers.
    func mayCome(from peer: NodeID) -> Bool {
        switch self {
        case .found, .layOut: false
        case .putMember(let member): member.node == peer
        case .putService, .setServiceState, .putSettings, .createInvite, .useInvite, .patchSettings, .join,
            .setMemberState, .removeMember, .addReplica, .removeReplica, .createJoinToken, .pin, .rotateGossipKey,
            .promoteGossipKey, .raiseStateVersion, .changeOperator, .noteOperatorUse:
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

/// Why a registry command was refused.
package enum RegistryRefusal: String, Error, Hashable, Sendable {
    case unknownService
    case otherSchema
    case otherPlatform
    case revoked
    case tooManyServices
    case tooManyInvites
    /// Unknown, expired or used up: one answer for all.
    case noInvite
    /// Unknown, expired or used up: one answer for all.
    case noJoinToken
    case removedNode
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
        case .tooManyServices: .conflict("there are already \(Limits.services) services")
        case .tooManyInvites: .conflict("there are already \(Limits.invites) open invites")
        case .noInvite: .inviteRequired
        case .noJoinToken:
            .forbidden("the join token is unknown, expired, used up, or from before a node was removed")
        case .removedNode: .forbidden("this node was removed from the cluster; start it with an empty folder")
        case .tooOld: .conflict("this node's program is older than what the cluster's members apply: install theirs")
        case .nameTaken: .conflict("a member has that name")
        case .badName:
            .conflict("a node's name is 1 to \(Registry.Member.longestName) letters, digits and . - _, no sign first")
        case .otherKey: .forbidden("a member has this node's id or key: start it with its own, or with an empty folder")
        case .tooManyMembers: .conflict("there are already \(Limits.members) members")
        case .tooManyJoinTokens: .conflict("there are already \(Limits.joinTokens) open join tokens")
        case .unknownMember: .notFound("no such node")
        case .lastMember: .conflict("it is the last active node: its data would be lost")
        case .nowhereToGo:
            .conflict(
                "another node is drained already, and the nodes that are left are too few for the replicas of both: "
                    + "remove that one first, or add a node")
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

/// A partial update of the cluster's settings. `nil` leaves a setting unchanged.
package struct SettingsChange: Hashable, Sendable {
    /// Who may register.
    package var enrollment: ClusterSettings.Enrollment?
    /// Registrations a minute from one peer address.
    package var registrationsPerMinutePerSource: Int?
    /// Users that one network may be shown within an hour without reporting them.
    package var unreportedUsersPerSource: Int?
    /// Whether the page for volunteers is open to anyone.
    package var publicPage: Bool?
    /// Requests a second from one client.
    package var requestsPerSecondPerClient: Int?
    /// How long a node is dead before its replicas are replaced.
    package var replaceAfterSeconds: Int?
    /// Whether the malfunction rules are applied.
    package var malfunctionEnabled: Bool?
    /// The share of ended buckets that may have died, in thousandths.
    package var deadShareThousandths: Int?
    /// The number of ended buckets required before the dead share is evaluated.
    package var minimumBuckets: Int?
    /// The allowed number of refusals for a full usage window, per window, as a multiple of the client's cap.
    package var windowFactor: Int?

    package init() {}
}

extension ClusterSettings {
    func changed(by change: SettingsChange) -> ClusterSettings {
        var settings = self
        if let value = change.enrollment { settings.enrollment = value }
        if let value = change.registrationsPerMinutePerSource { settings.registrationsPerMinutePerSource = value }
        if let value = change.unreportedUsersPerSource { settings.unreportedUsersPerSource = value }
        if let value = change.publicPage { settings.publicPage = value }
        if let value = change.requestsPerSecondPerClient { settings.requestsPerSecondPerClient = value }
        if let value = change.replaceAfterSeconds { settings.replaceAfterSeconds = value }
        if let value = change.malfunctionEnabled { settings.malfunction.enabled = value }
        if let value = change.deadShareThousandths { settings.malfunction.deadShareThousandths = value }
        if let value = change.minimumBuckets { settings.malfunction.minimumBuckets = value }
        if let value = change.windowFactor { settings.malfunction.windowFactor = value }
        return settings
    }
}

extension SettingsChange {
    init(_ wire: WireRegistrySettingsPatch) throws(WireError) {
        self.init()
        if wire.hasEnrollment {
            guard let value = ClusterSettings.Enrollment(rawValue: wire.enrollment) else {
                throw WireError("the enrollment")
            }
            enrollment = value
        }
        registrationsPerMinutePerSource =
            wire.hasRegistrationsPerMinutePerSource ? Int(wire.registrationsPerMinutePerSource) : nil
        unreportedUsersPerSource = wire.hasUnreportedUsersPerSource ? Int(wire.unreportedUsersPerSource) : nil
        publicPage = wire.hasPublicPage ? wire.publicPage : nil
        requestsPerSecondPerClient = wire.hasRequestsPerSecondPerClient ? Int(wire.requestsPerSecondPerClient) : nil
        replaceAfterSeconds = wire.hasReplaceAfterSeconds ? Int(wire.replaceAfterSeconds) : nil
        malfunctionEnabled = wire.hasMalfunctionEnabled ? wire.malfunctionEnabled : nil
        deadShareThousandths = wire.hasDeadShareThousandths ? Int(wire.deadShareThousandths) : nil
        minimumBuckets = wire.hasMinimumBuckets ? Int(wire.minimumBuckets) : nil
        windowFactor = wire.hasWindowFactor ? Int(wire.windowFactor) : nil
    }

    var wire: WireRegistrySettingsPatch {
        var wire = WireRegistrySettingsPatch()
        if let enrollment { wire.enrollment = enrollment.rawValue }
        if let value = registrationsPerMinutePerSource { wire.registrationsPerMinutePerSource = Int64(value) }
        if let value = unreportedUsersPerSource { wire.unreportedUsersPerSource = Int64(value) }
        if let value = requestsPerSecondPerClient { wire.requestsPerSecondPerClient = Int64(value) }
        if let value = replaceAfterSeconds { wire.replaceAfterSeconds = Int64(value) }
        if let value = malfunctionEnabled { wire.malfunctionEnabled = value }
        if let value = deadShareThousandths { wire.deadShareThousandths = Int64(value) }
        if let value = minimumBuckets { wire.minimumBuckets = Int64(value) }
        if let value = windowFactor { wire.windowFactor = Int64(value) }
        if let publicPage { wire.publicPage = publicPage }
        return wire
    }
}
