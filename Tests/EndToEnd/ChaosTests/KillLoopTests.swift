import Foundation
import NIOHTTP1
import SeededRandom
import Synchronization
import TestConditions
import TestSupport
import Testing

@Suite("U14-U18: repeated kill -9 under load", .needsRealNodes, .serialized)
struct KillLoopTests {
    /// How many times the node is killed; `DMCHECK_KILLS` overrides it.
    static let kills = ProcessInfo.processInfo.environment["DMCHECK_KILLS"].flatMap(Int.init) ?? 50

    @Test("killed at random moments: nothing acknowledged is missing, no user is leased twice, the accounts balance")
    func U14_to_U18_randomMoments() async throws {
        try await Seeds.each(1, from: 1) { try await killAtRandomMoments(seed: $0) }
    }

    private func killAtRandomMoments(seed: UInt64) async throws {
        var random = SplitMix64(seed: seed)
        try await SingleNode.run { node, api in
            _ = try await api.operate(.PATCH, "/v1/settings", ["registrationsPerMinutePerSource": 100_000])
            _ = try await api.operate(
                .PUT, "/v1/services/dmcheck", ["bucketSize": 10, "coolDownSeconds": 0, "maxOutstanding": 100])
            let ledger = Ledger()
            let work = Workload(api: api, ledger: ledger)
            for number in 0..<6 { try await work.register(number) }
            var slowest = Duration.zero
            try await withThrowingTaskGroup(of: Void.self) { group in
                for number in 0..<6 { group.addTask { try await work.volunteer(number) } }
                group.addTask { try await work.importer() }
                for _ in 0..<Self.kills {
                    await ledger.waitForAcknowledgements(Int.random(in: 1...40, using: &random))
                    node.kill()
                    let start = try await node.start()
                    #expect(start.served)
                    slowest = max(slowest, start.took)
                    work.resume()
                }
                work.finish()
                try await group.waitForAll()
            }
            print("killed \(Self.kills) times, slowest restart \(slowest), \(ledger.summary)")
            try await ledger.check(against: api)
            #expect(slowest < .seconds(10))
        }
    }

    private static let crashPoints = [
        "register", "addUsers", "reserve", "grant", "granted", "report", "renew", "giveBack", "inbox",
        "outboxDelivered",
        "beginUnregister", "cancel", "slotCancelled", "finishUnregister",
    ].flatMap { command in ["proposed", "durable", "applied"].map { "\($0):\(command)" } }

    @Test(
        "killed at each step of each exchange: a retry finishes it", arguments: Seeds.sample(crashPoints, drawing: 14))
    func U14_to_U18_eachStep(crashPoint: String) async throws {
        try await SingleNode.run(shards: 2) { node, api in
            _ = try await api.operate(.PUT, "/v1/services/dmcheck", ["bucketSize": 5, "coolDownSeconds": 0])
            node.kill()
            try #require(try await node.start(crashAt: crashPoint).served)
            let ledger = Ledger()
            let work = Workload(api: api, ledger: ledger)
            let exchange = Task { try await work.oneOfEach() }
            // The exchange stops at the planned crash; the node restarts without a crash point, and everything is
            // repeated.
            #expect(node.waitUntilExit() == 128 + SIGKILL, "the crash point \(crashPoint) was not reached")
            try #require(try await node.start().served)
            work.resume()
            work.finish()
            try await exchange.value
            try await ledger.check(against: api)
        }
    }
}
