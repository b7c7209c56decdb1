import Coordinator

/// Checkpoints shard files in the background, one at a time, so that the log can be compacted and restarts are fast.
///
/// A shard is due after ``entriesPerCheckpoint`` entries, or every ``roundsUntilDue`` rounds if it applied any. An idle
/// node therefore does no fsync.
struct Checkpointer: Sendable {
    /// The backlog that triggers a checkpoint. Replaying it takes about a tenth of a second.
    static let entriesPerCheckpoint = 4000
    /// The length of a round.
    static let interval = Duration.seconds(1)
    /// Rounds after which a shard with anything applied is checkpointed, however little.
    static let roundsUntilDue = 10

    let appliers: [ShardApplier]
    let log: LogKeeper
    let clock: any NodeClock

    /// Runs until the task is cancelled.
    ///
    /// - Throws: a store error if the log's file cannot be checkpointed.
    func run() async throws {
        var rounds = 0
        while (try? await clock.sleep(until: clock.now().monotonic + Self.interval)) != nil {
            rounds += 1
            try await log.keep()
            for applier in appliers {
                let backlog = await applier.backlog
                if backlog >= Self.entriesPerCheckpoint || (backlog > 0 && rounds % Self.roundsUntilDue == 0) {
                    await applier.checkpoint()
                }
            }
        }
    }
}
