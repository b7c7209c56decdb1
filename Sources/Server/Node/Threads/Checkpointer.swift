import Coordinator
import Routes

/// Checkpoints shard files in the background, so that the log can be compacted and restarts are fast.
/// Also verifies a few pages of each file in every turn.
///
/// The shards take turns, because a checkpoint and the compaction after it delay other work for some milliseconds. A
/// shard that has applied nothing is skipped, so an idle node does no fsync.
struct Checkpointer: Sendable {
    /// The length of a round.
    private static let interval = Duration.milliseconds(500)
    /// Each shard has one turn in this many rounds.
    private static let rounds = 20
    /// The minimum number of pages that are verified in a regular turn (64 KiB), and at a start or with a digest (4
    /// MiB, a few milliseconds).
    static let scrubbedPages: (regular: Int, thorough: Int) = (16, 1024)

    let appliers: [ShardApplier]
    let log: LogWriter
    let clock: any NodeClock

    /// Runs until the task is cancelled.
    func run() async {
        var round = 0
        for applier in appliers { applier.put(.scrub(pages: Self.scrubbedPages.thorough)) }
        while (try? await clock.sleep(until: clock.now().monotonic + Self.interval)) != nil {
            round = (round + 1) % Self.rounds
            if round.isMultiple(of: 2) { log.put([.checkpointIfIdle]) }
            if round == 0 { log.put([.scrub]) }
            for turn in stride(from: round, to: appliers.count, by: Self.rounds) {
                appliers[turn].put(.checkpoint)
                appliers[turn].put(.scrub(pages: Self.scrubbedPages.regular))
            }
        }
    }
}
