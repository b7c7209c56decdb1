import ClusterSimulation
import Coordinator
import HashRing
import ShardMessages
import TestConditions
import Testing
import Values

@Suite("The end of a lease at another node shares a write", .longComputation)
struct SharedWriteTests {
    @Test("the home proposes it together with the client's next reservation")
    func withNextReservation() throws {
        let cycles = try LeaseCycles()
        let entries: [CommandEnvelope] = try cycles.entriesAtHome { try cycles.work(40) }
        // The entries of one write have the same stamp.
        let reserved: [Timestamp] = entries.compactMap { if case .reserve = $0.command { $0.stamp } else { nil } }
        let ended: [Timestamp] = entries.compactMap {
            if case .inbox(let source, _, _) = $0.command, !cycles.entry.serves(source) { $0.stamp } else { nil }
        }
        let shared: Int = ended.count { reserved.contains($0) }
        #expect(ended.count >= 15)
        #expect(2 * shared > ended.count)
    }

    @Test("the home proposes it at once if a request waits for it")
    func whileAwaited() throws {
        let cycles = try LeaseCycles()
        var waits: Set<Duration> = []
        for pause in 0..<20 {
            try cycles.cluster.run(for: .milliseconds(pause))
            try cycles.report(cycles.lease())
            let began: Duration = cycles.cluster.time
            try cycles.operate(ClientCall(client: ClientID(rawValue: 1)))
            waits.insert(cycles.cluster.time - began)
        }
        // In simulated time: a call, a commit and a read, but no wait for other commands.
        #expect(try #require(waits.max()) <= .milliseconds(15))
    }
}
