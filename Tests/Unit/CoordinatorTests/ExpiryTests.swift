import ClusterSimulation
import Coding
import Consensus
import Coordinator
import HashRing
import ShardMessages
import Testing
import Values

/// A node over real shards, where a client leases a bucket of users and is silent afterwards.
private final class SilentClient {
    static let leaseSeconds = 60
    static let graceSeconds = 300

    let node: LoneNode
    private let boss = Caller.operator(name: "root", .simulated(1))
    private let client = Caller.client(ClientID(rawValue: 7), .simulated(2))
    private(set) var lease: LeaseID
    /// The expiry commands by log index, because a restarted node applies its last entries again.
    private var expiries: [LogIndex: String] = [:]
    var steps: [String] { expiries.sorted { $0.key < $1.key }.map(\.value) }

    init() throws {
        node = try LoneNode(seed: 1, shards: 1, store: MachineShards())
        try node.runUntilReady()
        lease = LeaseID(shard: ShardID.all(count: 1)[0], secret: 0)
        try set(.leaseSeconds, Self.leaseSeconds)
        let registration = Registration(screenName: "silent", secret: .simulated(2), capability: nil, invited: false)
        _ = try node.answer(to: RegistrationCall(client: ClientID(rawValue: 7), registration: registration).by(.nobody))
        let users = (0..<3).compactMap { ScreenName("user\($0)") }.map { UserReference(screenName: $0) }
        _ = try node.answer(to: AddUsersCall(users, mark: Marking(service: .dmcheck, lane: .normal)).by(boss))
        let order = LeaseOrder(service: .dmcheck, count: 1, waitSeconds: 5, key: nil)
        lease = try #require(try node.answer(to: order.by(client))?.leases?.first?.id)
        node.cluster.onApply = { [unowned self] _, _, entry, _ in
            switch entry.command.flatMap({ try? CommandEnvelope(encoded: $0).command }) {
            case .lapse: expiries[entry.index] = "lapse"
            case .release: expiries[entry.index] = "release"
            default: break
            }
        }
    }

    func set(_ name: ServiceSettingName, _ value: Int) throws {
        let change = ServiceChange(schema: nil, settings: [.init(name: name, value: value)])
        _ = try node.answer(to: RegistryCall(.putService(.dmcheck, change)).by(boss))
    }

    func run(_ seconds: Int) throws { try node.run(for: .seconds(seconds)) }

    func renew() throws {
        guard case .success = try node.answer(to: LeaseCall.renew(lease).by(client)) else {
            Issue.record("the lease is not renewed")
            return
        }
    }

    /// The users that are leased.
    func leased() throws -> Int {
        guard case .success(let counts) = try node.answer(to: CountsCall(service: .dmcheck).by(boss)) else { return -1 }
        return counts.leased
    }
}

@Suite("Leases that pass their deadlines")
struct ExpiryTests {
    @Test("a lease is dead at its deadline and released after the grace period, each once")
    func T_7_3_8_deadThenReleased() throws {
        let silent = try SilentClient()
        try silent.run(58)
        #expect(silent.steps == [])
        try silent.run(4)
        #expect(silent.steps == ["lapse"])
        try silent.run(294)
        #expect(silent.steps == ["lapse"])
        #expect(try silent.leased() == 3)
        try silent.run(10)
        #expect(silent.steps == ["lapse", "release"])
        #expect(try silent.leased() == 0)
        try silent.run(600)
        #expect(silent.steps == ["lapse", "release"])
    }

    @Test("a lease that was renewed many times ends like any other")
    func I10_renewedOften() throws {
        let silent = try SilentClient()
        for _ in 0..<20 {
            try silent.run(30)
            try silent.renew()
        }
        #expect(silent.steps == [])
        try silent.run(62)
        #expect(silent.steps == ["lapse"])
        try silent.run(302)
        #expect(silent.steps == ["lapse", "release"])
        #expect(try silent.leased() == 0)
    }

    @Test("a lease that was repeatedly dead and renewed also expires")
    func I10_renewedAfterDeath() throws {
        let silent = try SilentClient()
        for _ in 0..<4 {
            try silent.run(100)
            try silent.renew()
        }
        try silent.run(62)
        #expect(silent.steps == Array(repeating: "lapse", count: 5))
        try silent.run(302)
        #expect(silent.steps.last == "release")
        #expect(try silent.leased() == 0)
    }

    @Test("a lease expires after a change of leader, also if its deadline passed without a leader")
    func I10_restarts() throws {
        let silent = try SilentClient()
        try silent.run(30)
        silent.node.crash()
        try silent.run(32)
        #expect(silent.steps == ["lapse"])
        silent.node.crash(for: .seconds(400))
        try silent.run(403)
        #expect(silent.steps == ["lapse", "release"])
        #expect(try silent.leased() == 0)
    }

    @Test("a wall clock that is set forward ends no lease early, even if settings change then")
    func setForward() throws {
        let silent = try SilentClient()
        silent.node.setWallClock(ahead: 3_600_000)
        try silent.run(20)
        try silent.set(.epochSeconds, 100)
        try silent.run(35)
        #expect(silent.steps == [])
        try silent.run(8)
        #expect(silent.steps == ["lapse"])
    }

    @Test("a wall clock that is set back does not keep a lease alive")
    func I10_setBack() throws {
        let silent = try SilentClient()
        silent.node.setWallClock(ahead: -3_600_000)
        try silent.run(62)
        #expect(silent.steps == ["lapse"])
        try silent.run(302)
        #expect(silent.steps == ["lapse", "release"])
        #expect(try silent.leased() == 0)
    }

    @Test("a shorter grace period also applies to live leases")
    func I10_shorterGrace() throws {
        let silent = try SilentClient()
        try silent.run(62)
        try silent.set(.graceSeconds, 10)
        try silent.run(10)
        #expect(silent.steps == ["lapse", "release"])
    }
}
