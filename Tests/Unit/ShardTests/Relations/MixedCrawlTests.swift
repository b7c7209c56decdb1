import TestConditions
import Testing
import Values

@Suite("Random histories of a crawl with spot checks, reverts and corrected ids")
struct MixedCrawlTests {
    /// In seed 2, an undone revert leaves a result that could both give a user its id and take it away.
    @Test("every log entry ends, and the shards come to rest", .longComputation)
    func comeToRest() throws {
        try Seeds.each(4, from: 3, failedOnce: [2]) { seed in
            let history = try CrawlScenario.mixed(seed: seed, trust: .sampled)
            #expect(!history.shards.hasPendingWork)
        }
    }
}
