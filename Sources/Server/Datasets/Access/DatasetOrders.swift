import Coordinator
import HashRing
import ShardMessages
import Synchronization
import Values

/// The orders whose passes a call at this node waits for. A proxy that gives up on such a call makes its caller repeat it,
/// and the repeat must not begin the pass again.
package final class AwaitedOrders: Sendable {
    fileprivate struct Order: Hashable {
        let dataset: DatasetID
        let change: DatasetChange
        /// That of a recheck, whose `recheckUpTo` differs with each repeat.
        let ageSeconds: Int?
    }

    /// With the version of the terms that each has made. Once those are replaced, the same order is a new one.
    fileprivate let versions: Mutex<[Order: Int]> = Mutex([:])

    package init() {}
}

/// The calls that make every shard go through its part of a dataset (I31).
extension DatasetAccess {
    /// A shard says in thousandths how far its job has come.
    private static let wholeJob: Int = 1000
    private static let longestPoll: Duration = .milliseconds(500)
    private static let pollsAtOnce: Int = 16
    /// The shards that adopt rows at one time, for three nodes. That is two for each thread that applies, or fewer.
    private static let shardsAtOnce: Int = 4

    package func remove(_ name: DatasetName) async throws {
        let dropped: DatasetID? = try await step(.remove(name), patiently: false).dropped
        do { try await erase(dropped) } catch let refusal as Refusal { throw refusal.afterAChange }
    }

    func erase(_ id: DatasetID?) async throws {
        if let id { try await awaitJobs(asking: .erase(id)) }
    }

    /// Without an age, every account is checked again.
    package func recheck(_ name: DatasetName, olderThanSeconds seconds: Int?) async throws -> DatasetStep {
        var change = DatasetChange()
        change.recheckUpTo = Timestamp(milliseconds: .max)
        return try await apply(change, to: name, ageSeconds: seconds)
    }

    /// Changes a dataset's terms, and returns when every shard has queued the tasks that they require.
    @discardableResult
    package func apply(_ change: DatasetChange, to name: DatasetName, ageSeconds: Int? = nil) async throws
        -> DatasetStep
    {
        var record: DatasetRecord = try await record(named: name)
        guard !record.hasUnaskedRecords || !change.questions.contains(.dm) else {
            throw Refusal.conflict(
                "its file may record refusals or contacts, which a work list must not miss; add the file again with "
                    + "\"--name \(name) --replace --ask \(([.dm] + record.questions).map { "\($0)" }.joined(separator: ","))\", which asks about them"
            )
        }
        let order = AwaitedOrders.Order(dataset: record.id, change: change, ageSeconds: ageSeconds)
        let awaited: AwaitedOrders = environment.awaitedOrders
        let isRepeat: Bool = awaited.versions.withLock { $0[order] }.map { $0 == record.terms?.version } ?? false
        if !isRepeat {
            var change: DatasetChange = change
            if let ageSeconds { change.recheckUpTo = environment.clocks.time(ageSeconds, before: environment.now()) }
            try await step(.change(name, change), patiently: false)
        }
        do {
            record = try await self.record(named: name, patiently: true)
            guard let terms = record.terms else { throw Refusal(.unknownDataset) }
            if !isRepeat { awaited.versions.withLock { $0[order] = terms.version } }
            defer { if !isRepeat { awaited.versions.withLock { $0[order] = nil } } }
            return try await awaitJobs(asking: .pass(record.id, terms))
        } catch let refusal as Refusal {
            throw refusal.afterAChange
        }
    }

    /// Asks the shards how far their jobs are until all have ended, and returns the sum of their counts.
    @discardableResult
    private func awaitJobs(asking command: DatasetCommand) async throws -> DatasetStep {
        var reached: [ShardID: Int] = try await Dictionary(uniqueKeysWithValues: shards().map { ($0, 0) })
        meter.begin(upTo: 1, units: reached.count * Self.wholeJob)
        let began: ContinuousClock.Instant = .now
        var sum = DatasetStep()
        while true {
            for (shard, answer) in try await steps(command, in: reached.keys.sorted()) {
                let now: Int = min(answer.next ?? .max, Self.wholeJob)
                meter.advance(by: now - (reached[shard] ?? 0))
                reached[shard] = answer.next == nil ? nil : now
                sum.requeued += answer.requeued
                sum.running += answer.running
            }
            guard !reached.isEmpty else { return sum }
            try await Task.sleep(for: min(began.duration(to: .now) / 8, Self.longestPoll))
        }
    }

    private func steps(_ command: DatasetCommand, in shards: [ShardID]) async throws -> [(ShardID, DatasetStep)] {
        try await withThrowingTaskGroup(of: (ShardID, DatasetStep).self) { group in
            var answers: [(ShardID, DatasetStep)] = []
            for (place, shard) in shards.enumerated() {
                if place >= Self.pollsAtOnce, let answer = try await group.next() { answers.append(answer) }
                group.addTask { (shard, try await step(command, at: shard)) }
            }
            for try await answer in group { answers.append(answer) }
            return answers
        }
    }

    /// Has every shard adopt its rows of an upload. Few do at a time, because other calls wait for their steps.
    ///
    /// - Parameters:
    ///   - rows: those of the file.
    ///   - end: the share of the upload that is done afterwards.
    func adopt(by command: DatasetCommand, rows: Int, upTo end: Double) async throws {
        let shards: [ShardID] = try await shards()
        let lanes: Int = Self.shardsAtOnce * max(1, (environment.registry()?.members.count ?? 0) / 3)
        meter.begin(upTo: end, units: shards.count * rows)
        try await withThrowingDiscardingTaskGroup { group in
            for lane in 0..<lanes {
                group.addTask {
                    for shard in shards where shard.index % lanes == lane {
                        try await adopt(by: command, rows: rows, in: shard)
                    }
                }
            }
        }
    }

    private func adopt(by command: DatasetCommand, rows: Int, in shard: ShardID) async throws {
        var reached: Int = 0
        while let next = try await step(command, at: shard).next {
            try Task.checkCancellation()
            meter.advance(by: next - reached)
            reached = next
        }
        meter.advance(by: rows - reached)
    }
}
