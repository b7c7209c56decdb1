import Checks
import Consensus
import HashRing

/// Everything that changes the registry.
enum RegistryCommand: Hashable, Sendable {
    /// The first registry; a no-op once there is one.
    case found(Registry)
    /// Creates the service or changes the settings named.
    case putService(ServiceName, ServiceChange)
    case setServiceState(ServiceName, Service.State)
    case putSettings(ClusterSettings)
    case createInvite(digest: [UInt8], uses: Int, expiresAt: Timestamp)
    /// Counts a use of the invite by the client, once.
    case useInvite(digest: [UInt8], ClientID)
    /// What a member says of itself, its addresses above all.
    case putMember(Registry.Member)
    /// Changes the settings named; two at once lose nothing.
    case patchSettings(SettingsChange)
    /// How the cluster begins; a no-op once it has.
    case layOut(Layout)
    /// A node comes, with the digest of a join token.
    case join(Registry.Member, digest: [UInt8])
    case setMemberState(NodeID, ClusterView.MemberState, leaving: Bool, isCompromised: Bool = false)
    /// A node goes for good; from then on gossip is sealed with another key, and another authority certifies.
    case removeMember(NodeID, gossipKey: [UInt8], authority: ClusterSecrets.Authority)
    /// A node is to hold a replica of the group.
    case addReplica(GroupKey, NodeID)
    /// A replica is in no configuration any more: whoever holds it drops it.
    case removeReplica(GroupKey, ReplicaID)
    case createJoinToken(Registry.JoinToken)
    /// An operator wants the shard led by the node.
    case pin(ShardID, NodeID)
    /// A new key, which opens gossip from now on.
    case rotateGossipKey([UInt8])
    /// Every live member has the key of that number: it seals from now on.
    case promoteGossipKey(UInt32)
    /// Every member can apply commands of that version: they may be proposed from now on.
    case raiseStateVersion(UInt32)
    case changeOperator(OperatorChange)
    /// The operator of that name has called.
    case noteOperatorUse(String)
}

extension RegistryCommand {
    /// Whether another member may have it committed: what a node is and where it is only that node itself says, and how the
    /// cluster begins nobody says twice.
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

/// What a registry command came to.
public enum RegistryOutcome: Hashable, Sendable {
    /// Done, or a no-op that needs no answer of its own.
    case done
    case service(Service, created: Bool)
    case refused(RegistryRefusal)
    /// A read: the registry as of now has been applied.
    case current
}

/// Why a registry command was refused.
public enum RegistryRefusal: String, Error, Hashable, Sendable {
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
    /// Another node is being emptied, and those that are left are too few for the replicas of both.
    case nowhereToGo
    /// The node holds replicas.
    case stillHolding
    case unknownOperator
    case operatorExists
    case revokedOperator
    case tooManyOperators
    case lastOperator
    /// The node that is to go is the founding one, and its operator is the only one.
    case onlyItsOperator

    /// What a caller is told.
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
