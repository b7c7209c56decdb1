import Checks
import Coordinator

/// Keeps the copies of the answer tables that were viewed last, for as long as they are true.
///
/// A copy is read again when any shard has applied an entry, so nothing that changes a table has to tell the copies. There is one exception. While a large
/// dataset is being checked, no copy would ever be used twice. It then serves for a while, and says since when it is behind.
actor AnswerCopies {
    /// What changes when an answer table does.
    private struct State: Equatable {
        let record: DatasetRecord
        let progress: DatasetProgress
        /// `nil` during an upgrade, while the shards cannot say it.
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

    /// Each has 8 MiB of cache.
    private static let capacity: Int = 2
    /// A table that is read faster than this is never served behind.
    private static let quick: Duration = .seconds(1)
    /// A slower one may be behind for so many times its reading.
    private static let patience: Int = 5
    /// After this time and its patience, a copy is erased, and with it the cells of people who were deleted since.
    private static let lifetime: Duration = .seconds(60)

    private var entries: [Entry] = []

    /// - Parameter mayBeBehind: `false` for a download.
    func copy(of record: DatasetRecord, _ progress: DatasetProgress, mayBeBehind: Bool, with access: DatasetAccess)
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
            // A dataset has one reading at a time, and a node no more than it can keep.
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
        let (before, now): (DatasetProgress, DatasetProgress) = (entry.state.progress, state.progress)
        // A deletion shows at once, and so does the last answer.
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
            // It holds no copy while it waits, so that one which is replaced is erased at once.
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
