import ClusterSimulation
import Coordinator
import ShardMessages
import Testing
import Values

@Suite("A lone node whose clock was wrong")
struct ClockSetBackTests {
    private static let errors: [Int64] = [3_600_000, -3_600_000, 400 * 86_400_000, -400 * 86_400_000]
    private let boss = Caller.operator(name: "root", .simulated(1))

    /// A node that has got work under a wrong clock, which has just been corrected.
    private func node(after error: Int64, restarts: Bool = false) throws -> LoneNode {
        let node = try LoneNode(seed: 1, shards: 2, store: MachineShards())
        try node.runUntilReady()
        node.setWallClock(ahead: error)
        try node.run(for: .seconds(12))
        try addWork(to: node)
        node.setWallClock(ahead: -error)
        if restarts {
            node.crash()
            try node.runUntilReady()
        }
        return node
    }

    private func addWork(to node: LoneNode) throws {
        let registration = Registration(screenName: "c", secret: .simulated(2), capability: nil, invited: false)
        _ = try node.answer(to: RegistrationCall(client: ClientID(rawValue: 7), registration: registration).by(.nobody))
        let users = (0..<9).compactMap { ScreenName("user\($0)") }.map { UserReference(screenName: $0) }
        _ = try node.answer(to: AddUsersCall(users, mark: Marking(service: .dmcheck, lane: .normal)).by(boss))
    }

    private func lease(at node: LoneNode) throws -> LeaseRecord? {
        let order = LeaseOrder(service: .dmcheck, count: 1, waitSeconds: 20, key: nil)
        return try node.answer(to: order.by(.client(ClientID(rawValue: 7), .simulated(2))))?.leases?.first
    }

    @Test("grants again within seconds, and at the true time", arguments: errors, [false, true])
    func grants(error: Int64, restarts: Bool) throws {
        let node = try node(after: error, restarts: restarts)
        let asked = node.now.wall
        let granted = try #require(try lease(at: node)).grantedAt.onCalendar
        #expect((asked...asked.adding(seconds: 5)).contains(granted))
        #expect(node.cluster.nodes[0].registry?.clocks.currentEra == 1)
    }

    @Test("names the clock while an older state version has no eras, and begins one after the upgrade")
    func olderVersion() throws {
        var design = ClusterDesign()
        design.stateVersion = StateVersion.eras - 1
        let node = try LoneNode(seed: 1, shards: 2, store: MachineShards(), design: design)
        node.setWallClock(ahead: 3_600_000)
        try node.run(for: .seconds(12))
        // Below the floor, a digest is the call that gives each shard an entry.
        _ = try node.answer(to: ClusterCall(digest: true).by(boss))?.get()
        node.setWallClock(ahead: -3_600_000)
        try node.run(for: .seconds(20))
        #expect(node.alarms.contains { if case .clockSetBack(_, _, isHandled: false) = $0 { true } else { false } })
        #expect(node.cluster.nodes[0].registry?.clocks.currentEra == 0)

        node.upgrade()
        try node.run(for: .seconds(20))
        #expect(node.cluster.nodes[0].registry?.clocks.currentEra == 1)
        // The rise has turned invites on.
        _ = try node.answer(to: RegistryCall(.putSettings(ClusterSettings())).by(boss))?.get()
        try addWork(to: node)
        #expect(try lease(at: node) != nil)
    }

    @Test("confirms the era only if its clock runs through the repeated dates", arguments: [60_000, -60_000])
    func confirms(error: Int64) throws {
        let node = try node(after: error)
        try node.run(for: .seconds(90))
        #expect(node.cluster.nodes[0].registry?.clocks.eras.map(\.isConfirmed) == [error > 0])
    }
}
