import Coding
import Coordinator
import HashRing
import ShardMessages
import Testing
import Values

@Suite("Joining by the cluster secret")
struct SecretJoiningTests {
    private var registry: Registry

    init() throws {
        registry = try Registry.small(programs: [8, 8, 8], inForce: 8)
        for number in 1...3 { try registry.apply(.putMember(Self.node(number))) }
    }

    private static func node(_ number: Int, named name: String? = nil, secret: UInt8 = 1) -> Registry.Member {
        var member = Registry.Member.small(number, program: 8)
        (member.name, member.secretDigest) = (name ?? member.name, [secret])
        return member
    }

    private mutating func joins(_ member: Registry.Member) throws -> Bool {
        try registry.apply(.joinBySecret(member))
        return registry.member(member.node) != nil
    }

    private mutating func remove(_ number: UInt128, isCompromised: Bool = false) throws {
        let node = NodeID(rawValue: number)
        try registry.apply(.setMemberState(node, .draining, leaving: true, isCompromised: isCompromised))
        let next = ClusterSecrets.Authority(certificate: [9], key: [9], crossCertificate: isCompromised ? [] : [8])
        try registry.apply(.removeMember(node, gossipKey: [9], authority: next))
        try #require(registry.member(node) == nil)
    }

    @Test("a node under a member's name takes its place as another member, and three stay active")
    mutating func replaces() throws {
        #expect(try joins(Self.node(4, named: "n2")))
        #expect(try joins(Self.node(4, named: "n2")), "its answer may have been lost")
        #expect(registry.members.filter { $0.state == .active }.map(\.node.rawValue) == [1, 3, 4])
        #expect(registry.members.filter(\.isLeaving).map(\.name) == ["n2.old-00000002"])
        #expect(try Registry(encoded: registry.imageForBackup()).members == registry.members)
    }

    @Test("another secret admits nobody")
    mutating func otherSecret() throws {
        #expect(try !joins(Self.node(4, secret: 2)))
        #expect(try joins(Self.node(4)))
    }

    @Test("a node that an operator removed returns only with a token")
    mutating func removed() throws {
        let node = NodeID(rawValue: 2)
        try registry.apply(.setMemberState(node, .draining, leaving: true))
        #expect(try !joins(Self.node(4, named: "n2")))
        try remove(2)
        #expect(try !joins(Self.node(4, named: "n2")))
        let never = Timestamp(milliseconds: .max)
        try registry.apply(.createJoinToken(.init(digest: [5], uses: 1, expiresAt: never, nodes: [])))
        try registry.apply(.join(Self.node(4, named: "n2"), digest: [5]))
        #expect(try joins(Self.node(5, named: "n2")))
    }

    @Test("only a compromise ends the secret and the invites, and a new secret works", arguments: [false, true])
    mutating func compromise(isCompromised: Bool) throws {
        try registry.apply(.createInvite(digest: Array(0..<32), uses: 1, expiresAt: Timestamp(milliseconds: .max)))
        try remove(2, isCompromised: isCompromised)
        #expect(try Registry(encoded: registry.encoded()) == registry)
        #expect(try joins(Self.node(4)) != isCompromised)
        #expect(registry.invites.map(\.isRevoked) == [isCompromised])
        #expect(registry.secrets.succession == (isCompromised ? [] : [[1], [8]]))
        try registry.apply(.putMember(Self.node(1, secret: 2)))
        #expect(try joins(Self.node(5, secret: 2)))
    }

    @Test("until every member has the new program, the registry learns no secret")
    func duringUpgrade() throws {
        var mixed = try Registry.small(programs: [8, 7], inForce: 7)
        try mixed.apply(.putMember(Self.node(1)))
        try mixed.apply(.joinBySecret(Self.node(3)))
        #expect(mixed.members.map(\.secretDigest) == [[], []])
    }
}
