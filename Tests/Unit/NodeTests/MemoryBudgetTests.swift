import Logging
import Node
import Testing

@Suite("A node's replicas and --memory")
struct MemoryBudgetTests {
    private let recorder = FailureLogTests.Recorder(logLevel: .warning)

    private func makeBudget(shards: Int) -> MemoryBudget {
        MemoryBudget(
            NodeConfiguration(name: "n1"), replicas: shards, logger: Logger(label: "test") { [recorder] _ in recorder })
    }

    @Test("the caches of the replicas that it holds fill the budget, whatever the number of shards")
    func caches() {
        let budget = makeBudget(shards: 104)
        #expect(104 * budget.cacheKiB / 1024 == 50)
        for replicas in [52, 6, 1, 104] {
            budget.note(replicas: replicas)
            #expect(replicas * budget.cacheKiB / 1024 == 50, "\(replicas) replicas")
        }
    }

    @Test("a node that holds nothing yet has the whole budget for its first replica")
    func noReplica() {
        let budget = makeBudget(shards: 16)
        budget.note(replicas: 0)
        #expect(budget.cacheKiB / 1024 == 50)
    }

    @Test("a warning comes once each time that the replicas alone begin to exceed it")
    func warning() {
        let budget = makeBudget(shards: 1024)
        let counts = [16, 450, 480, 1024, 256, 512].map { replicas in
            budget.note(replicas: replicas)
            return recorder.lines.value.count
        }
        #expect(counts == [0, 0, 1, 1, 1, 2])
    }
}
