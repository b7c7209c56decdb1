import Coordinator
import HashRing
import Testing

@Suite("A member is identified by its key")
struct MemberKeyTests {
    private func join(
        _ member: Registry.Member, _ registry: inout Registry, token: [UInt8] = Registry.smallToken
    ) throws {
        try registry.apply(.join(member, digest: token))
    }

    private func moved(_ number: Int) -> Registry.Member {
        var member = Registry.Member.small(number)
        member.http = "192.0.2.9:1"
        member.peer = "192.0.2.9:2"
        return member
    }

    @Test("a join with a member's id changes nothing without a valid token, or with another key")
    func takeover() throws {
        var registry = try Registry.small(programs: [1, 1])
        let before = registry
        try join(moved(1), &registry, token: [UInt8](repeating: 8, count: 32))
        #expect(registry.members == before.members)
        var thief = moved(1)
        thief.key = [UInt8](repeating: 77, count: 32)
        try join(thief, &registry)
        #expect(registry.members == before.members)
        #expect(registry.joinTokens == before.joinTokens)
    }

    @Test("a key belongs to one member")
    func copiedKey() throws {
        var registry = try Registry.small(programs: [1, 1])
        var copy = Registry.Member.small(3)
        copy.key = Registry.Member.small(2).key
        try join(copy, &registry)
        #expect(registry.members.count == 2)
        try join(.small(3), &registry)
        #expect(registry.members.count == 3)
    }

    @Test("a member that comes back with a token and its key gets its new addresses, and keeps its state")
    func comesBack() throws {
        var registry = try Registry.small(programs: [1, 1])
        let known = try #require(registry.member(NodeID(rawValue: 1)))
        var member = moved(1)
        member.state = .joining
        member.name = "n2"
        try join(member, &registry)
        let now = try #require(registry.member(NodeID(rawValue: 1)))
        #expect((now.peer, now.state, now.key, now.joined) == ("192.0.2.9:2", known.state, known.key, known.joined))
        #expect(now.name == "n1", "another member has the name")
        #expect(now.formerPeers == [known.peer])
        #expect(registry.members.count == 2)
    }

    @Test("a repeated join uses its token once, and a used-up token admits no other node")
    func repeated() throws {
        var registry = try Registry.small(programs: [1])
        for number in 2...11 {
            try join(.small(number), &registry)
            try join(.small(number), &registry)
        }
        #expect(registry.members.count == 11)
        try join(.small(12), &registry)
        #expect(registry.members.count == 11)
    }

    @Test(
        "a name that cannot be displayed unchanged is refused",
        arguments: ["", "a b", "n\u{1B}[2J", "n\n", "ü", "-n"])
    func names(name: String) throws {
        var registry = try Registry.small(programs: [1])
        var member = Registry.Member.small(2)
        member.name = name
        try join(member, &registry)
        #expect(registry.members.count == 1)
        member = .small(1)
        member.name = name
        try registry.apply(.putMember(member))
        #expect(registry.members.map(\.name) == ["n1"])
    }

    @Test("a member's own update changes neither its key nor its state")
    func ownWord() throws {
        var registry = try Registry.small(programs: [1, 1])
        let node = NodeID(rawValue: 1)
        try registry.apply(.setMemberState(node, .draining, leaving: true))
        try registry.apply(.putMember(moved(1)))
        var known = try #require(registry.member(NodeID(rawValue: 1)))
        #expect((known.state, known.isLeaving, known.peer) == (.draining, true, "192.0.2.9:2"))
        var thief = Registry.Member.small(1)
        thief.key = [UInt8](repeating: 77, count: 32)
        try registry.apply(.putMember(thief))
        known = try #require(registry.member(NodeID(rawValue: 1)))
        #expect((known.key, known.peer) == ([UInt8](repeating: 1, count: 32), "192.0.2.9:2"))
    }

    @Test(
        "removing a node replaces the authority and the gossip key, and revokes the join tokens",
        arguments: [false, true])
    func removal(isCompromised: Bool) throws {
        var registry = try Registry.small(programs: [1, 1, 1])
        for (number, next) in [(1, UInt8(2)), (2, 3)] {
            let node = NodeID(rawValue: UInt128(number))
            try registry.apply(.setMemberState(node, .draining, leaving: true))
            let authority = ClusterSecrets.Authority(
                certificate: [next], key: [next, next],
                crossCertificate: isCompromised && number == 2 ? [] : [next, next - 1])
            try registry.apply(.removeMember(node, gossipKey: [next], authority: authority))
        }
        #expect(registry.members.map(\.name) == ["n3"])
        #expect(registry.joinTokens.isEmpty)
        #expect((registry.secrets.authorityCertificate, registry.secrets.authorityKey) == ([3], [3, 3]))
        #expect(registry.secrets.gossip.last?.bytes == [3])
        // Cross-certificates lead to every earlier authority, or to none after a compromise.
        #expect(registry.secrets.crossCertificates == (isCompromised ? [] : [[3, 2], [2, 1]]))
    }
}
