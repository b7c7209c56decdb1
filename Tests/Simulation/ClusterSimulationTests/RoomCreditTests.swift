import ClusterSimulation
import Coordinator
import HashRing
import ShardMessages
import TestConditions
import Testing
import Values

@Suite("Room in a network's budget on credit", .longComputation)
struct RoomCreditTests {
    private func tallies(in cycles: LeaseCycles, during body: () throws -> Void) throws -> [SourceTally] {
        var tallies: [SourceTally] = []
        for case .send(_, let messages) in try cycles.effects(during: body) {
            for case .call(_, .sources(_, let sent)) in messages { tallies += sent }
        }
        return tallies
    }

    private func prepare(budget: Int) throws -> LeaseCycles {
        let cycles = try LeaseCycles()
        var settings = ClusterSettings()
        settings.unreportedUsersPerSource = budget
        settings.malfunction.enabled = false
        try cycles.operate(RegistryCall(.putSettings(settings)))
        try cycles.cluster.run(for: .seconds(1))
        return cycles
    }

    /// Reports 100 users, which earns room for 200 more.
    private func earn(in cycles: LeaseCycles) throws {
        try cycles.work(20)
        try cycles.cluster.run(for: .seconds(3))
    }

    /// Takes leases and gives them back, until the budget stops that. Returns the users that were shown.
    private func browse(in cycles: LeaseCycles) throws -> Int {
        var shown = 0
        while let lease = try cycles.ask().leases.first {
            shown += lease.users.count
            try cycles.giveBack(lease)
        }
        return shown
    }

    @Test("a busy network that reports its users seldom asks for room, and nothing is sent once it rests")
    func busyNetwork() throws {
        let cycles = try prepare(budget: 60)
        try earn(in: cycles)
        #expect(try tallies(in: cycles) { try cycles.work(34) }.count { $0.wanted > 0 } <= 5)
        try cycles.cluster.run(for: .seconds(2))
        #expect(try tallies(in: cycles) { try cycles.cluster.run(for: .seconds(5)) } == [])
    }

    @Test("a slow network gets no credit that it would only give back")
    func slowNetwork() throws {
        let cycles = try prepare(budget: 60)
        try earn(in: cycles)
        let sent: [SourceTally] = try tallies(in: cycles) { try cycles.work(5, pause: .seconds(2)) }
        #expect(sent.count { $0.wanted > 0 } == 5)
        #expect(sent.allSatisfy { $0.returned == 0 })
    }

    @Test("a network without results gets no credit, however large its budget is")
    func withoutResults() throws {
        let cycles = try prepare(budget: 1_000_000)
        let sent: [SourceTally] = try tallies(in: cycles) { for _ in 0..<10 { try cycles.giveBack(cycles.lease()) } }
        #expect(sent.count { $0.wanted > 0 } == 10)
    }

    @Test("credit adds nothing to the budget, and what is not used goes back")
    func N12_creditIsCounted() throws {
        let cycles = try prepare(budget: 60)
        try earn(in: cycles)
        let sent: [SourceTally] = try tallies(in: cycles) {
            for _ in 0..<3 { try cycles.giveBack(cycles.lease()) }
            try cycles.cluster.run(for: .seconds(2))
        }
        #expect(sent.contains { $0.returned > 0 })
        #expect(try browse(in: cycles) == 60 + 200 - 3 * LeaseCycles.bucketSize)
        #expect(try cycles.ask().limit == .network)
    }
}
