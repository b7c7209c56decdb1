import ChaosChecker
import Testing

@Suite("I8 in the checker of chaos runs")
struct DigestTests {
    private func invariants(_ replicas: [FinalState.Replica]) -> Set<Violation.Invariant> {
        var history = History.clean
        history.final.shards["1"] = replicas
        return Checker.invariants(of: history)
    }

    @Test("replicas that differ")
    func different() {
        #expect(
            invariants([.init(node: "n1", digest: "aa", index: 7), .init(node: "n2", digest: "ab", index: 7)]) == [.i8])
        #expect(
            invariants([.init(node: "n1", digest: "aa", index: 7), .init(node: "n2", digest: "aa", index: 7)]) == [])
    }

    @Test("replicas that do not reach the same index")
    func apart() {
        #expect(
            invariants([.init(node: "n1", digest: "aa", index: 7), .init(node: "n2", digest: "aa", index: 8)]) == [.i8])
        #expect(
            invariants([.init(node: "n1", digest: "aa", index: 7), .init(node: "n2", digest: "ab", index: 8)]) == [.i8])
    }

    @Test("a replica without a digest although the others agree, and too few replicas")
    func silent() {
        let two: [FinalState.Replica] = [
            .init(node: "n1", digest: "aa", index: 7), .init(node: "n2", digest: "aa", index: 7),
        ]
        #expect(invariants(two) == [])
        #expect(invariants(two + [.init(node: "n3", digest: nil, index: 7)]) == [.i8])
        #expect(invariants(Array(two.prefix(1))) == [.i8])
    }

    @Test("shards that are missing from the final state")
    func missing() {
        var history = History.clean
        history.settings.shards = 2
        #expect(Checker.invariants(of: history) == [.i8])
        history.final.shards["2"] = history.final.shards["1"]
        #expect(Checker.invariants(of: history) == [])
    }

    @Test("the final state is complete when all replicas of each shard report the same index")
    func complete() {
        var final = FinalState()
        #expect(!final.isDigested)
        final.shards["1"] = [.init(node: "n1", digest: "aa", index: 7), .init(node: "n2", digest: "aa", index: 7)]
        final.shards["2"] = [.init(node: "n1", digest: "aa", index: 9), .init(node: "n2", digest: "aa", index: 9)]
        #expect(final.isDigested)
        final.shards["2"]?[1].index = 8
        #expect(!final.isDigested)
        final.shards["2"]?[1] = .init(node: "n2", digest: nil, index: 9)
        #expect(!final.isDigested)
    }

    @Test("a shard is polled until its replicas are at one index")
    func polling() {
        var final = FinalState()
        let states = [7, 8, 9].map { (index: UInt64) in
            final.note(
                [.init(node: "n1", digest: "aa", index: 8), .init(node: "n2", digest: "aa", index: index)], of: "1")
            return final.isDigested
        }
        #expect(states == [false, true, true])
    }
}
