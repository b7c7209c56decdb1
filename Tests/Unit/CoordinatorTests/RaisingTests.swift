import ClusterSimulation
import Coding
import Coordinator
import HashRing
import ShardMessages
import Testing
import Values

@Suite("New gossip keys and command versions take effect once all members are ready")
struct RaisingTests {
    private func registry(programs: [UInt32], inForce: UInt32 = 0) throws -> Registry {
        try .small(programs: programs, inForce: inForce)
    }

    private func member(_ number: Int, program: UInt32) -> Registry.Member { .small(number, program: program) }

    private func apply(_ command: RegistryCommand, to registry: inout Registry) throws {
        try registry.apply(command)
    }

    @Test("the version of commands rises when the last program knows it, and never falls")
    func version() throws {
        var mixed = try registry(programs: [2, 2, 0])
        #expect(mixed.stateVersion == 1)
        try apply(.raiseStateVersion(2), to: &mixed)
        #expect(mixed.stateVersion == 1)
        try apply(.putMember(member(3, program: 3)), to: &mixed)
        try apply(.raiseStateVersion(3), to: &mixed)
        #expect(mixed.stateVersion == 1, "two members support only version 2")
        try apply(.raiseStateVersion(2), to: &mixed)
        #expect(mixed.stateVersion == 2)
        try apply(.raiseStateVersion(1), to: &mixed)
        #expect(mixed.stateVersion == 2)
        try apply(.putMember(member(3, program: 1)), to: &mixed)
        #expect(mixed.members.map(\.stateVersion) == [2, 2, 3], "a member cannot go back to an older program")
    }

    @Test("below the floor a node is not ready, serves nothing and purges nothing; then it does, also for Bluesky")
    func floor() throws {
        var design = ClusterDesign()
        design.stateVersion = 1
        let script = Script()
        script.nextPurge = Timestamp(milliseconds: 1)
        var hasPurged: Bool { script.commands.contains { if case .purge = $0.command { true } else { false } } }
        let node = try LoneNode(seed: 1, shards: 2, store: script, design: design)
        var hasTouched: Bool { script.commands.contains { if case .touch = $0.command { true } else { false } } }
        let poll = AuthenticationCall(as: .client).by(try TestNode().caller)
        try node.run(for: .seconds(10))
        #expect(try node.answer(to: poll)?.isDone == true)
        try node.run(for: .seconds(700))
        let request = UserDeletionCall(name: try #require(ScreenName("ann.example"))).by(.node)
        #expect(try node.answer(to: request)?.refusal == .because(of: .upgrade(waitsFor: [])))
        #expect(try node.answer(to: ReadinessCall().by(.nobody))?.get() == ["the upgrade is not finished"])
        #expect(!hasPurged && !hasTouched)

        node.upgrade()
        try node.run(for: .seconds(10))
        #expect(try node.answer(to: request)?.isDone == true)
        #expect(try node.answer(to: poll)?.isDone == true)
        try node.run(for: .seconds(120))
        #expect(hasPurged && hasTouched)
        let configured = script.commands.filter { entry in
            guard case .configure(let domain) = entry.command else { return false }
            return domain.services.contains { $0.name == Question.dm.service(on: .bluesky) && $0.platform == .bluesky }
        }
        #expect(Set(configured.map(\.shard)).count == 2)
    }

    /// A call as the version after the floor would add it.
    private struct NewerCall<Call: CoordinatorCall>: CoordinatorCall {
        let call: Call

        func plan(for caller: Caller, in cluster: some ClusterFacts) -> Plan<Call.Answer> {
            var plan: Plan<Call.Answer> = call.plan(for: caller, in: cluster)
            plan.needs = Needs(version: StateVersion.oldestServed + 1)
            return plan
        }
    }

    @Test("above the floor, a newer feature is refused as a conflict")
    func newerFeature() throws {
        var design = ClusterDesign()
        design.stateVersion = StateVersion.oldestServed
        let node = try LoneNode(seed: 1, shards: 1, store: Script(), design: design)
        try node.runUntilReady()
        let deletion = UserDeletionCall(name: try #require(ScreenName("ann")))
        #expect(try node.answer(to: deletion.by(.node))?.isDone == true)

        let answer = try node.answer(to: NewerCall(call: deletion).by(.node))
        #expect(answer?.refusal == .conflict("this request needs the new program on every node; finish the upgrade"))
    }

    @Test("the shards get a newer configuration with state version 4")
    func version4() throws {
        var design = ClusterDesign()
        design.stateVersion = 3
        let script = Script()
        let node = try LoneNode(seed: 1, shards: 1, store: script, design: design)
        func lastConfiguration() throws -> DomainConfiguration {
            let all = script.commands.compactMap { if case .configure(let domain) = $0.command { domain } else { nil } }
            return try #require(all.last)
        }
        try node.run(for: .seconds(5))
        let before = try lastConfiguration()
        node.upgrade()
        try node.run(for: .seconds(10))
        let after = try lastConfiguration()
        #expect(before.stateVersion == 3 && after.stateVersion == StateVersion.newest && after.version > before.version)
    }

    @Test("state version 5 adds the services for Bluesky's lists, and leaves an operator's own as it is")
    func listsOfBluesky() throws {
        var registry = try registry(programs: [5], inForce: 4)
        let (followers, followings) = (
            Question.followers.service(on: .bluesky), Question.followings.service(on: .bluesky)
        )
        let own = ServiceChange(schema: .users, platform: .bluesky, settings: [.init(name: .bucketSize, value: 9)])
        try apply(.putService(followers, own), to: &registry)
        try apply(.raiseStateVersion(5), to: &registry)
        #expect([followers, followings].map { registry.service($0)?.settings.bucketSize } == [9, 4])
        #expect(registry.service(followings).map(Question.followings.isAnswered) == true)
    }

    @Test("a node whose program is too old is not admitted")
    func tooOld() throws {
        var registry = try registry(programs: [2, 2], inForce: 2)
        try apply(.join(member(7, program: 1), digest: Registry.smallToken), to: &registry)
        #expect(registry.members.count == 2)
        try apply(.join(member(7, program: 2), digest: Registry.smallToken), to: &registry)
        #expect(registry.members.count == 3)
    }

    @Test("a new gossip key opens at once and seals when it is promoted; promoted again, it is the only one that opens")
    func gossipKey() throws {
        var registry = try registry(programs: [1, 1])
        var numbers: [UInt32] { registry.secrets.gossip.map(\.number) }
        try apply(.rotateGossipKey([2]), to: &registry)
        #expect(numbers == [1, 2])
        #expect(registry.secrets.sealingKey?.number == 1)
        #expect(registry.secrets.gossip.last?.since == registry.version)
        // A second key arrives before all nodes have the first, so the first is never used for sealing.
        try apply(.rotateGossipKey([3]), to: &registry)
        #expect(numbers == [1, 3])
        try apply(.promoteGossipKey(2), to: &registry)
        #expect(registry.secrets.sealingKey?.number == 1)
        try apply(.promoteGossipKey(3), to: &registry)
        #expect(registry.secrets.sealingKey?.bytes == [3])
        #expect(numbers == [1, 3])
        // All nodes seal with it by now.
        try apply(.promoteGossipKey(3), to: &registry)
        #expect(numbers == [3])
        try apply(.rotateGossipKey([4]), to: &registry)
        #expect(numbers == [3, 4])
        try apply(.promoteGossipKey(4), to: &registry)
        #expect(numbers == [3, 4])
        #expect(registry.secrets.sealingKey?.number == 4)
    }
}
