import ClusterSimulation
import Consensus
import Coordinator
import HashRing
import ShardMessages
import TestConditions
import Testing

@Suite("A shard's leader spares one of its two followers", .longComputation)
struct SpareVoterTests {
    @Test("a write is sent about once instead of twice")
    func fewerAppends() throws {
        let appends = try appendsForHundredWrites(in: LeaseCycles(users: 5))
        #expect((100...130).contains(appends))
    }

    @Test("while a follower's clock is wrong, both get every write at once")
    func skewedFollower() throws {
        let cycles = try LeaseCycles(users: 5)
        let follower = try #require(cycles.cluster.nodes.first { $0 !== cycles.entry })
        follower.setWallClock(ahead: 60_000)
        try cycles.cluster.run(for: .seconds(10))
        let appends = try appendsForHundredWrites(in: cycles)
        #expect(appends >= 200)
    }

    private func appendsForHundredWrites(in cycles: LeaseCycles) throws -> Int {
        let effects: [Effect] = try cycles.effects { for _ in 0..<100 { try write(in: cycles) } }
        var appends: Int = 0
        for case .send(_, let frames) in effects {
            for case .raft(let messages) in frames {
                for sent in messages where sent.group == .shard(cycles.home) {
                    if case .append = sent.message.body { appends += 1 }
                }
            }
        }
        return appends
    }

    @Test("a follower that freezes holds up no write until the next heartbeat")
    func frozenFollower() throws {
        let cycles = try LeaseCycles(users: 5)
        let followers: [SimulatedNode] = cycles.cluster.nodes.filter { $0 !== cycles.entry }
        var longest: Duration = .zero
        for round in 0..<20 {
            try write(in: cycles)
            followers[round % 2].pause()
            let began: Duration = cycles.cluster.time
            try write(in: cycles)
            longest = max(longest, cycles.cluster.time - began)
            try followers[round % 2].resume()
            try cycles.cluster.run(for: .milliseconds(170))
        }
        // In simulated time: the leader's patience, the grid of its timer, and a commit.
        #expect(longest <= .milliseconds(50))
    }

    private func write(in cycles: LeaseCycles) throws {
        try cycles.operate(AddUsersCall([cycles.three.user(in: cycles.home, at: cycles.entry)], mark: nil))
    }
}
