import Shard
import ShardMessages
import Testing
import Values

@Suite("A step of a dataset reads each check once")
struct RecentChecksTests {
    private static let names = (1...600).map { "user\($0)" }
    /// Neighbouring rows are in different buckets, and the buckets are too many to stay unpacked.
    private static let scattered = names.indices.map { names[$0 * 77 % names.count] }

    private let world: AccountWorld
    private let first: DatasetRecord

    init() throws {
        world = try AccountWorld(Self.names, shards: 1) { $0.bucketSize = 10 }
        first = try world.shards.addDataset(
            Self.names, as: "people", under: DatasetChange(questions: [.dm]), replacing: nil)
        try world.work()
    }

    private func statementsForEachRow(of work: () throws -> Void) rethrows -> Double {
        let before = world.shards[1].statements
        try work()
        return Double(world.shards[1].statements - before) / Double(Self.names.count)
    }

    @Test("a replacement in another order keeps its answers, and stays within its statements")
    func replacement() throws {
        var replacement = first
        let statements = try statementsForEachRow {
            replacement = try world.shards.addDataset(
                Self.scattered, as: "people", under: DatasetChange(questions: [.dm]), replacing: first)
        }
        #expect(statements < 23)

        let verdicts = try world.shards.table(replacement.id).map(\.answer?.verdict)
        #expect(verdicts == Array(repeating: .dm, count: Self.names.count))
        let waiting = try world.shards.progress(of: replacement.id).accounts(where: \.isWaiting)
        #expect(waiting == 0)
    }

    @Test("no count rests on a check from before the last report")
    func laterReport() throws {
        world.shards.advance(seconds: 60)
        try world.shards.recheck(first.id)
        try world.work(world.bob) { $0.verdict = .nonDM }

        let done = try world.shards.progress(of: first.id).accounts { $0.verdict == .nonDM && !$0.isWaiting }
        #expect(done == Self.names.count)
    }
}
