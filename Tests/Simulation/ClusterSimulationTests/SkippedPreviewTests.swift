import ClusterSimulation
import Coordinator
import HashRing
import ShardMessages
import TestConditions
import Testing
import Values

@Suite("A request after a granted one needs no preview", .longComputation)
struct SkippedPreviewTests {
    private func previews(in cycles: LeaseCycles, during body: () throws -> Void) throws -> Int {
        try cycles.effects(during: body).count { if case .query(_, _, .mayGrant, _) = $0 { true } else { false } }
    }

    private func reservations(in cycles: LeaseCycles, during body: () throws -> Void) throws -> Int {
        try cycles.entriesAtHome(during: body).count { if case .reserve = $0.command { true } else { false } }
    }

    @Test("a client that keeps working is previewed once, unless it is vouched", arguments: [false, true])
    func steadyClient(isVouched: Bool) throws {
        let cycles = try LeaseCycles()
        if isVouched { try cycles.operate(CommandCall(.vouch(ClientID(rawValue: 1), .given), to: .shard(cycles.home))) }
        #expect(try previews(in: cycles) { try cycles.work(20) } == (isVouched ? 20 : 1))
    }

    @Test("a shard's last bucket is previewed")
    func lastBuckets() throws {
        let cycles = try LeaseCycles(users: 0)
        for shard in ShardID.all(count: 4) { try cycles.three.addWork(to: shard) }
        try cycles.cluster.run(for: .seconds(2))
        #expect(try previews(in: cycles) { try cycles.work(4, pause: .seconds(2)) } == 4)
    }

    @Test("a wrong secret and a repeated request neither use nor renew the exemption")
    func onlyNewLeases() throws {
        let cycles = try LeaseCycles()
        _ = try cycles.ask(key: "first")
        let byStranger: Int = try reservations(in: cycles) {
            let request = cycles.order().by(.client(ClientID(rawValue: 1), .simulated(9)))
            #expect(throws: Refusal.unauthenticated) { try cycles.three.answer(to: request, at: cycles.entry).get() }
        }
        #expect(byStranger == 0)
        #expect(try previews(in: cycles) { _ = try cycles.ask(key: "second") } == 0)
        _ = try cycles.ask(key: "second")
        #expect(try previews(in: cycles) { _ = try cycles.lease() } == 1)
    }

    @Test("of the requests that get no lease, only the first writes, and it is told when its cool-down ends")
    func I24_firstAfterGrant() throws {
        // All work is in one shard, so the last grant follows no miss, and the hints then show two buckets.
        let cycles = try LeaseCycles(users: 0)
        let placement = cycles.entry.identity.placement
        let names = (0..<200).compactMap { ScreenName("u\($0)") }.filter { placement(.user($0)) == cycles.home }
        let users: [UserReference] = names.prefix(2 * LeaseCycles.bucketSize).map { UserReference(screenName: $0) }
        try cycles.operate(AddUsersCall(users, mark: Marking(service: .dmcheck, lane: .normal)))
        for lease in try [cycles.lease(), cycles.lease()] { try cycles.giveBack(lease) }
        try cycles.cluster.run(for: .seconds(1))

        let written: Int = try reservations(in: cycles) {
            let together = (0..<5).compactMap { _ in
                cycles.cluster.submit(cycles.order().by(cycles.caller), at: cycles.entry)
            }
            try cycles.cluster.run(for: .seconds(1))
            let answers: [LeaseAnswer] = try together.compactMap { try cycles.cluster.takeAnswer(to: $0)?.get() }
            #expect(answers.count == 5 && answers.allSatisfy { $0.leases.isEmpty })
            #expect(answers.first?.coolDownEnd != nil)
            for _ in 0..<5 { #expect(try cycles.ask().coolDownEnd != nil) }
        }
        #expect(written == 1)
    }
}
