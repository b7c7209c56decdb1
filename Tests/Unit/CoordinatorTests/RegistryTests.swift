import ClusterSimulation
import Coordinator
import HashRing
import ShardMessages
import Testing
import Values

@Suite("The registry")
struct RegistryTests {
    @Test("a new cluster has the service that checks messages, a paused sample, and default settings")
    func N1_founding() throws {
        let test = try TestNode()
        guard case .success(let registry) = try test.answer(to: RegistryReadCall().by(test.operatorCaller)) else {
            Issue.record("no services")
            return
        }
        let (services, settings) = (registry.services, registry.settings)
        #expect(
            services.map(\.name.text) == [
                "dmcheck", "dmcheck-bluesky", "followers", "followers-bluesky", "followings", "followings-bluesky",
                "profile-sample",
            ])
        #expect(services.map(\.state) == [.active, .active, .active, .active, .active, .active, .paused])
        #expect(services.map(\.platform) == [.x, .bluesky, .x, .bluesky, .x, .bluesky, .x])
        #expect(services.map(\.direction) == [nil, nil, .followers, .followers, .followings, .followings, nil])
        #expect(settings == ClusterSettings())
    }

    @Test("a change is in every shard before it is answered")
    func N1_changesReachShards() throws {
        let test = try TestNode()
        let change = ServiceChange(schema: nil, settings: [.init(name: .bucketSize, value: 20)])
        _ = try test.answer(to: RegistryCall(.putService(.dmcheck, change)).by(test.operatorCaller))
        let configured = test.script.commands.compactMap { entry -> (ShardID, Int?)? in
            guard case .configure(let domain) = entry.command else { return nil }
            return (entry.shard, domain.services.first { $0.name == .dmcheck }?.settings.bucketSize)
        }
        #expect(Set(configured.map(\.0)) == Set(test.shards))
        #expect(configured.allSatisfy { $0.1 == 20 })
    }

    @Test("settings out of range are refused by name")
    func outOfRange() throws {
        let test = try TestNode()
        let change = ServiceChange(schema: nil, settings: [.init(name: .bucketSize, value: 0)])
        guard
            case .failure(.invalidFields(let field, _)) = try test.answer(
                to: RegistryCall(.putService(.dmcheck, change)).by(test.operatorCaller))
        else {
            Issue.record("taken")
            return
        }
        #expect(field == "bucketSize")
    }

    @Test(
        "a lease length above the maximum is refused, and the error names the changed setting",
        arguments: [
            ([ServiceChange.Setting(name: .leaseSeconds, value: 7201)], "leaseSeconds"),
            ([ServiceChange.Setting(name: .maxLeaseSeconds, value: 1199)], "maxLeaseSeconds"),
            (
                [
                    ServiceChange.Setting(name: .maxLeaseSeconds, value: 60),
                    ServiceChange.Setting(name: .leaseSeconds, value: 61),
                ], "leaseSeconds"
            ),
        ])
    func contradiction(settings: [ServiceChange.Setting], field: String) throws {
        let test = try TestNode()
        let change = ServiceChange(schema: nil, settings: settings)
        guard
            case .failure(.invalidFields(let named, _)) = try test.answer(
                to: RegistryCall(.putService(.dmcheck, change)).by(test.operatorCaller))
        else {
            Issue.record("taken")
            return
        }
        #expect(named == field)
    }

    @Test("a revoked service stays revoked")
    func N1_revoked() throws {
        let test = try TestNode()
        _ = try test.answer(to: RegistryCall(.setServiceState(.dmcheck, .revoked)).by(test.operatorCaller))
        guard
            case .failure(.conflict) = try test.answer(
                to: RegistryCall(.setServiceState(.dmcheck, .active)).by(test.operatorCaller))
        else {
            Issue.record("resumed")
            return
        }
    }

    @Test("an invite is used only by clients that need one, once each, and within its limit")
    func invites() throws {
        let test = try TestNode()
        var settings = ClusterSettings()
        settings.enrollment = .invite
        _ = try test.answer(to: RegistryCall(.putSettings(settings)).by(test.operatorCaller))
        guard
            case .success(let text) = try test.answer(
                to: TokenCall.invite(uses: 1, expiresInSeconds: 60).by(test.operatorCaller)
            ).map(\.secret)
        else {
            Issue.record("no invite")
            return
        }
        #expect(text.utf8.count == 22)
        test.script.onCommand = { command, _ in
            guard case .register(let id, let registration) = command else { return nil }
            guard registration.invited else { return .refused(.inviteRequired) }
            return .registered(record(of: id), created: true)
        }
        func register(_ id: UInt64, _ invite: String?) throws -> Result<Upserted<ClientRecord>, Refusal> {
            let registration = Registration(screenName: "me", secret: .simulated(2), capability: nil, invited: false)
            return try test.answer(
                to: RegistrationCall(client: ClientID(rawValue: id), registration: registration, invite: invite).by(
                    .nobody))
        }
        #expect(try register(1, nil).refusal == .inviteRequired)
        #expect(try register(1, "guessed").refusal == .inviteRequired)
        #expect(try register(1, text).refusal == nil)
        #expect(try register(1, text).refusal == nil, "the same client does not use the invite twice")
        #expect(try register(2, text).refusal == .inviteRequired)
    }

    @Test("an unknown invite is not written to the registry's log")
    func guessedInvite() throws {
        let test = try TestNode()
        var settings = ClusterSettings()
        settings.enrollment = .invite
        _ = try test.answer(to: RegistryCall(.putSettings(settings)).by(test.operatorCaller))
        test.script.onQuery = { query, _ in
            if case .mayRegister(_, let registration) = query, !registration.invited {
                .refused(.inviteRequired)
            } else {
                nil
            }
        }
        var entries = 0
        test.node.onEffect = { effect in
            if case .persist(_, let write) = effect, write.group == .registry { entries += write.entries.count }
        }
        let registration = Registration(screenName: "me", secret: .simulated(2), capability: nil, invited: false)
        let guess = RegistrationCall(client: ClientID(rawValue: 1), registration: registration, invite: "guessed").by(
            .nobody)
        #expect(try test.answer(to: guess).refusal == .inviteRequired)
        #expect(entries == 0 && test.script.exchange.isEmpty)
        _ = try test.answer(to: TokenCall.invite(uses: 1, expiresInSeconds: 60).by(test.operatorCaller)).map(\.secret)
        #expect(entries == 1)
    }

    @Test("an invite expires on time")
    func invitesExpire() throws {
        let test = try TestNode()
        var settings = ClusterSettings()
        settings.enrollment = .invite
        _ = try test.answer(to: RegistryCall(.putSettings(settings)).by(test.operatorCaller))
        guard
            case .success(let text) = try test.answer(
                to: TokenCall.invite(uses: 5, expiresInSeconds: 60).by(test.operatorCaller)
            ).map(\.secret)
        else {
            Issue.record("no invite")
            return
        }
        test.script.onCommand = { command, _ in
            guard case .register(let id, let registration) = command else { return nil }
            return registration.invited ? .registered(record(of: id), created: true) : .refused(.inviteRequired)
        }
        try test.node.run(for: .seconds(61))
        let registration = Registration(screenName: "me", secret: .simulated(2), capability: nil, invited: false)
        let answer = try test.answer(
            to: RegistrationCall(client: ClientID(rawValue: 1), registration: registration, invite: text).by(.nobody))
        #expect(answer.refusal == .inviteRequired)
    }

    private func record(of id: ClientID) -> ClientRecord {
        let now = Timestamp(milliseconds: 0)
        return ClientRecord(
            id: id, screenName: "me", state: .active, reason: nil, firstRegisteredAt: now, lastRegisteredAt: now,
            lastAccessAt: now, capability: Capability(), statistics: ClientStatistics())
    }
}
