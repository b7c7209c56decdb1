import Coordinator
import ShardMessages

/// A cache of the most recently viewed answer tables.
///
/// A copy is invalid once any shard has applied an entry, so writers need not notify the cache. The exception is a
/// large dataset that is being checked, where no copy would ever be used twice. A stale copy is then served for a
/// while, with its age.
package actor AnswerCopies {
    /// The cache key: it changes whenever the answer table may have changed.
    private struct State: Equatable {
        let record: DatasetRecord
        let progress: DatasetProgress
        /// `nil` during an upgrade, while some nodes do not know the query.
        let appliedIndexes: [UInt64]?
    }

    private struct Entry {
        let state: State
        let readAt: Timestamp
        let copy: Task<AnswerCopy, any Error>
        let begun: ContinuousClock.Instant = .now
        /// How long the reading took; `nil` while it goes on.
        var cost: Duration?
    }

    /// The number of copies that are kept. Each uses 8 MiB of page cache.
    private static let capacity: Int = 2
    /// A table that is copied faster than this is never served stale.
    private static let quick: Duration = .seconds(1)
    /// A slower table may be served stale for this multiple of the time that copying it took.
    private static let patience: Int = 5
    /// A copy is erased after this time plus its allowed staleness, so that deleted people's cells do not remain in it.
    private static let lifetime: Duration = .seconds(60)

    private var entries: [Entry] = []

    /// - Parameter mayBeBehind: `false` for a download.
    package init() {}

    package func copy(
        of record: DatasetRecord, _ progress: DatasetProgress, mayBeBehind: Bool, with access: DatasetAccess
    )
        async throws -> (copy: AnswerCopy, outdatedSince: Timestamp?)
    {
        let askedAt: ContinuousClock.Instant = .now
        let canTell: Bool = try await access.run(RegistryReadCall()).stateVersion >= StateVersion.reach
        let indexes: [UInt64]? = canTell ? try await access.run(QueryCall.appliedIndexes()) : nil
        let state = State(record: record, progress: progress, appliedIndexes: indexes)
        func isPresent(_ entry: Entry) -> Bool {
            canTell && entry.state == state || entry.state.record == record && entry.begun > askedAt
        }
        while true {
            if let entry = entries.first(where: { isPresent($0) || mayBeBehind && Self.isRecentEnough($0, for: state) })
            {
                return (try await entry.copy.value, isPresent(entry) ? nil : entry.readAt)
            }
            // Only one copy of a dataset is made at a time, and no more at once than the cache can hold.
            let running: [Entry] = entries.filter { $0.cost == nil }
            guard
                let other = running.first(where: {
                    $0.state.record.name == record.name || running.count >= Self.capacity
                })
            else { return (try await read(state, with: access).copy.value, nil) }
            await noteEnd(ofReadingAt: other.begun)
            try Task.checkCancellation()
        }
    }

    private static func isRecentEnough(_ entry: Entry, for state: State) -> Bool {
        let before: DatasetProgress = entry.state.progress
        let now: DatasetProgress = state.progress
        // Never serve a stale copy after a deletion, or when the last answer has just arrived.
        guard entry.state.record == state.record, before.rows == now.rows,
            before == now || now.accounts(where: \.isWaiting) > 0
        else { return false }
        let age: Duration = entry.begun.duration(to: .now)
        let cost: Duration = entry.cost ?? age
        return cost > quick && age < cost * patience
    }

    /// All callers share the task, so one who hangs up does not cancel it.
    private func read(_ state: State, with access: DatasetAccess) -> Entry {
        let task = Task.detached {
            let copy = try AnswerCopy(of: state.record, in: access.environment.scratchFolder)
            var rows = DatasetRows(of: state.record, with: access)
            var page: [AnswerRow]? = try await rows.next()?.map(\.row)
            while let stored = page {
                async let storing: Void = copy.add(stored)
                page = try await rows.next()?.map(\.row)
                try await storing
            }
            return copy
        }
        let entry = Entry(state: state, readAt: access.environment.now(), copy: task)
        let others: [Entry] = entries.filter { $0.state.record.name != state.record.name }
        entries =
            [entry] + (others.filter { $0.cost == nil } + others.filter { $0.cost != nil }).prefix(Self.capacity - 1)
        Task { [begun = entry.begun] in
            // Hold no reference to the copy while sleeping, so that a replaced copy is erased at once.
            if let cost = await noteEnd(ofReadingAt: begun) {
                try? await Task.sleep(for: Self.lifetime + cost * Self.patience)
            }
            entries.removeAll { $0.begun == begun }
        }
        return entry
    }

    /// Returns how long the reading took; `nil` if it has failed, which its callers are told.
    @discardableResult
    private func noteEnd(ofReadingAt begun: ContinuousClock.Instant) async -> Duration? {
        guard case .success = await entries.first(where: { $0.begun == begun })?.copy.result,
            let place = entries.firstIndex(where: { $0.begun == begun })
        else {
            entries.removeAll { $0.begun == begun }
            return nil
        }
        entries[place].cost = entries[place].cost ?? begun.duration(to: .now)
        return entries[place].cost
    }
}
