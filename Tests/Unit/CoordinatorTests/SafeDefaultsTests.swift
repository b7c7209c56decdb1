import Coding
import Coordinator
import Testing
import Values

@Suite("The registry sets invites and spot checks by a log entry")
struct SafeDefaultsTests {
    private func service(_ name: String, in registry: inout Registry, _ change: ServiceChange) throws -> ServiceSettings
    {
        let name = try #require(ServiceName(name))
        try registry.apply(.putService(name, change))
        return try #require(registry.service(name)).settings
    }

    private let verdicts = ServiceChange(schema: .verdict, settings: [])

    @Test("an upgrade sets them once, and what the operator sets afterwards stays")
    func I28_upgrade() throws {
        var registry = try Registry.small(programs: [16, 16], inForce: 15)
        #expect(try service("chats", in: &registry, verdicts) == ServiceSettings(), "0.10.0 may apply this entry too")
        #expect(registry.settings.enrollment == .open)

        try registry.apply(.raiseStateVersion(16))
        #expect(registry.settings.enrollment == .invite)
        let upgraded = try service("chats", in: &registry, verdicts)
        #expect(upgraded.trust == .sampled)
        #expect(!upgraded.ownChecker, "its volunteers go on")

        try registry.apply(.putSettings(ClusterSettings()))
        _ = try service("chats", in: &registry, ServiceChange(schema: nil, settings: [.init(name: .trust, value: 0)]))
        try registry.apply(.raiseStateVersion(16))
        registry = try Registry(encoded: registry.encoded())
        #expect(registry.settings.enrollment == .open)
        #expect(try service("chats", in: &registry, verdicts).trust == .off)
    }

    @Test(
        "from state version 17 on, 50 verdicts earn trust, unless the operator has chosen a number",
        arguments: [100, 300])
    func N14_trustAfter(before: Int) throws {
        var registry = try Registry.small(programs: [17, 17], inForce: 16)
        let change = ServiceChange(
            schema: .verdict, platform: .bluesky, settings: [.init(name: .trustAfter, value: before)])
        #expect(try service("dmcheck-bluesky", in: &registry, change).trustAfter == before)
        _ = try service("dmcheck", in: &registry, verdicts)

        try registry.apply(.raiseStateVersion(17))
        registry = try Registry(encoded: registry.encoded())
        #expect(try service("dmcheck-bluesky", in: &registry, verdicts).trustAfter == (before == 100 ? 50 : 300))
        #expect(try service("dmcheck", in: &registry, verdicts).trustAfter == 50)
        #expect(try service("chats", in: &registry, verdicts).trustAfter == 50)
        #expect(try service("fans", in: &registry, ServiceChange(schema: .users, settings: [])).trustAfter == 3)
    }

    @Test("a new service has spot checks, and one of verdicts has its own checker, unless the operator says otherwise")
    func I28_newService() throws {
        var registry = try Registry.small(programs: [16], inForce: 16)
        let own = try service("chats", in: &registry, verdicts)
        #expect((own.trust, own.ownChecker, own.trustAfter) == (.sampled, true, 100))

        let lists = try service("fans", in: &registry, ServiceChange(schema: .users, settings: []))
        #expect((lists.trust, lists.ownChecker, lists.trustAfter) == (.sampled, false, 3))

        let plain = ServiceChange(
            schema: nil, settings: [.init(name: .trust, value: 0), .init(name: .ownChecker, value: 0)])
        #expect(try service("second", in: &registry, plain) == ServiceSettings())
    }
}
