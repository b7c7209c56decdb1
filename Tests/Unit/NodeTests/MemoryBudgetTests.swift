import HashRing
import Logging
import Node
import Testing

@Suite("A node's replicas and --memory")
struct MemoryBudgetTests {
    private let recorder = FailureLogTests.Recorder(logLevel: .warning)

    private func makeBudget(shards: Int) -> MemoryBudget {
        let logger = Logger(label: "test") { [recorder] _ in recorder }
        return MemoryBudget(NodeConfiguration(name: "n1"), shards: shards, threads: 2, logger: logger)
    }

    private func cacheMiB(of shards: [ShardID], in budget: MemoryBudget) -> Int {
        shards.map(budget.cacheKiB(of:)).reduce(0, +) / 1024
    }

    @Test("the caches of the replicas that it holds fill the budget, as it loses and gains some")
    func caches() {
        let budget = makeBudget(shards: 104)
        #expect(cacheMiB(of: ShardID.all(count: 104), in: budget) == 50)
        for held in [52, 7, 2, 104].map(ShardID.all(count:)) {
            budget.note(held: held)
            #expect(cacheMiB(of: held, in: budget) == 50, "\(held.count) replicas")
        }
    }

    @Test("a thread's replicas get nothing of another thread's caches")
    func threads() {
        let budget = makeBudget(shards: 16)
        let ofOneThread = [0, 2, 4].map(ShardID.init(index:))
        budget.note(held: ofOneThread)
        #expect(cacheMiB(of: ofOneThread, in: budget) == 25)
        // A replica of the other thread, which the registry does not name yet.
        #expect(cacheMiB(of: [ShardID(index: 1)], in: budget) == 25)
    }

    @Test("a cluster's only shard has the whole budget")
    func oneShard() {
        #expect(cacheMiB(of: ShardID.all(count: 1), in: makeBudget(shards: 1)) == 50)
    }

    @Test("a warning comes once each time that the replicas alone begin to exceed it")
    func warning() {
        let budget = makeBudget(shards: 1024)
        let counts = [16, 450, 480, 1024, 256, 512].map { replicas in
            budget.note(held: ShardID.all(count: replicas))
            return recorder.lines.value.count
        }
        #expect(counts == [0, 0, 1, 1, 1, 2])
    }
}
