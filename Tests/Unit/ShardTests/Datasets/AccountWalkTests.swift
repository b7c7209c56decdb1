import HashRing
import Shard
import ShardMessages
import Testing
import Values

@Suite("Only the shard's job goes through a dataset, in the order of its accounts")
struct AccountWalkTests {
    private static let names = (1...1300).map { "user\($0)" }
    /// Every second user, backward, and some twice.
    private static let rows = stride(from: 1299, through: 0, by: -2).map { names[$0] } + ["user2", "user4", ""]

    /// The progress before each step of 125 accounts.
    private static let thousandths = (0...5).map { $0 * 125_000 / rows.count }

    private let world: AccountWorld
    private let record: DatasetRecord
    private var shards: Shards { world.shards }

    init() throws {
        world = try AccountWorld(Self.names, shards: 1)
        record = try world.shards.addDataset(
            Self.rows, as: "people", under: DatasetChange(questions: [.dm]), replacing: nil)
        try world.work()
        world.shards.advance(seconds: 60)
    }

    /// What the command says before each step of the job, and its last answer.
    private func follow(_ command: DatasetCommand) throws -> (progress: [Int], last: DatasetStep) {
        var progress: [Int] = []
        while true {
            let step = try shards.step(command)
            guard let next = step.next else { return (progress, step) }
            #expect(try shards.step(command).next == next, "asking does no work")
            progress.append(next)
            try shards.apply(.jobStep)
        }
    }

    @Test("I31: a recheck queues each account once, and says how far it is")
    func I31_recheck() throws {
        var (terms, change) = (try #require(record.terms), DatasetChange())
        change.recheckUpTo = shards.now
        terms.apply(change, at: shards.now)

        let (progress, last) = try follow(.pass(record.id, terms))
        #expect(progress == Self.thousandths)
        #expect(last.requeued == 650 && last.running == 0)
        #expect(try shards.standings(record.id) == [0, 0, 650])
    }

    @Test("I31: a small dataset does not wait for a large one")
    func I31_smallFirst() throws {
        let small = try shards.addDataset(
            ["user3"], as: "small", under: DatasetChange(questions: [.dm]), replacing: nil)
        let passes = try [record, small].map { dataset in
            var (terms, change) = (try #require(dataset.terms), DatasetChange())
            change.recheckUpTo = shards.now
            terms.apply(change, at: shards.now)
            return DatasetCommand.pass(dataset.id, terms)
        }
        try shards.step(passes[0])
        #expect(try follow(passes[1]).progress == [0])
        #expect(try shards.step(passes[0]).next == 0)

        for dataset in [record, small] { try shards.step(.remove(dataset.name)) }
        try shards.step(.erase(record.id))
        _ = try follow(.erase(small.id))
        #expect(try shards.step(.erase(record.id)).next == 0)
    }

    @Test("I31: an erasure leaves nothing, and keeps another dataset of the same accounts")
    func I31_erasure() throws {
        let other = try shards.addDataset(["user2", "user3"], as: "others")
        try shards.step(.remove(record.name))

        #expect(try follow(.erase(record.id)).progress == Self.thousandths)
        #expect(try shards.datasetRowsLeft() == 2 * 3)
        #expect(try shards.cells(other) == ["user2", "user3"])
        try shards.expectReasonsForTasks()
    }
}
