import Shard
import ShardChecks
import ShardMessages
import Testing
import Values

/// The harness of these tests and the simulation apply the datasets' commands under ``RefusalCheck``.
@Suite("The check that a refused command has written nothing")
struct RefusalCheckTests {
    private struct RefusingTooLate: ShardRules {
        func apply(_ entry: CommandEnvelope, to machine: ShardMachine) throws -> Outcome {
            _ = try machine.apply(entry)
            return .refused(.datasetExists)
        }
    }

    @Test("a refusal without a write passes, although the shard's time moves")
    func passes() throws {
        let shards = try Shards()
        try shards.addDataset(["ann"], as: "people")
        shards.advance(seconds: 3600)
        let outcome = try shards.apply(.dataset(.begin(#require(DatasetName("people")), replacing: false)))
        #expect(outcome == .refused(.datasetExists))
    }

    @Test("a write before the refusal fails the shard")
    func fails() throws {
        let shards = try Shards()
        let name = try #require(DatasetName("people"))
        shards[1].follow(RefusalCheck(of: RefusingTooLate()))
        #expect(throws: RefusalCheck.WriteBeforeRefusal.self) {
            try shards.apply(.dataset(.begin(name, replacing: false)))
        }
    }
}
