import ClusterSimulation
import TestConditions
import Testing

/// Prints the fingerprints of fixed runs. Compare them before and after a change that must keep the behaviour.
@Suite("Fingerprints of simulated runs", .longComputation, .serialized)
struct FingerprintTests {
    private func fingerprint(_ scenario: Scenario, seed: UInt64) throws -> String {
        let fingerprint = Fingerprint()
        var scenario = scenario
        scenario.fingerprint = fingerprint
        #expect(try scenario.run(seed: seed).violations == [])
        return fingerprint.description
    }

    private func show(_ name: String, _ scenario: Scenario, seed: UInt64) throws {
        print("fingerprint \(name) \(seed): \(try fingerprint(scenario, seed: seed))")
    }

    @Test("a short run with all failures and a removed node")
    func quick() throws {
        var scenario = Scenario.everything
        scenario.length = .seconds(15)
        scenario.changes = [.add, .remove]
        try show("short", scenario, seed: 1)
    }

    @Test("relations, trust, registrations and changes of members")
    func thorough() throws {
        try show("crawl", .crawl, seed: 10_001)
        try show("trust", .trust, seed: 11_001)
        try show("comingsAndGoings", .comingsAndGoings, seed: 1)
        try show("everything", .everything, seed: 9001)
    }

    @Test("equal seeds give equal fingerprints, and another seed changes each of the four hashes")
    func dependsOnSeed() throws {
        var scenario = Scenario.quiet
        scenario.length = .seconds(3)
        let runs = try [1, 1, 2].map { try fingerprint(scenario, seed: $0).split(separator: " ") }
        #expect(runs[0] == runs[1])
        #expect(zip(runs[0], runs[2]).count { $0 != $1 } == 4)
    }
}
