import Coordinator
import ShardMessages
import Synchronization
import Values

/// A cache of the most recently viewed answer tables.
///
/// A copy is invalid once any shard has applied an entry, so writers need not notify the cache. The exception is a
/// large dataset, where no copy would ever be used twice while it is checked or worked through. A stale copy is then served
/// for a while, with its age. Its ticks, notes and marks are brought up to date first.
package actor AnswerCopies {
    /// The cache key: it changes whenever the answer table may have changed.
    private struct State: Equatable {
        let record: DatasetRecord
        let progress: DatasetProgress
        let appliedIndexes: [UInt64]

        var isBeingChecked: Bool { progress.accounts(where: \.isWaiting) > 0 }
    }

    private final class Progress: Sendable {
        let rows: Atomic<Int> = Atomic(0)
    }

    private struct Entry {
        let state: State
        let readAt: Timestamp
        let copy: Task<AnswerCopy, any Error>
        let progress: Progress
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
    /// While accounts are checked, the next copy is begun at this age at the latest, unless the node would then spend
    /// more than half its time on copying.
    private static let renewal: Duration = .seconds(15)
    /// A copy is erased after this time plus its allowed staleness, so that deleted people's cells do not remain in it.
    private static let lifetime: Duration = .seconds(60)

    /// The newest first. A dataset has two while its copy is being renewed.
    private var entries: [Entry] = []

    package init() {}

    /// `nil` unless views of the dataset wait for a copy. They do not wait for the renewal of one.
    package func rowsCopiedSoFar(of record: DatasetRecord) -> Int? {
        guard let oldest = entries.last(where: { $0.state.record.id == record.id }), oldest.cost == nil else {
            return nil
        }
        return oldest.progress.rows.load(ordering: .relaxed)
    }

    /// - Parameter mayBeBehind: `false` for a download.
    package func copy(
        of record: DatasetRecord, _ progress: DatasetProgress, mayBeBehind: Bool, with access: DatasetAccess
    )
        async throws -> (copy: AnswerCopy, outdatedSince: Timestamp?)
    {
        let askedAt: ContinuousClock.Instant = .now
        let indexes: [UInt64] = try await access.run(QueryCall.appliedIndexes())
        let state = State(record: record, progress: progress, appliedIndexes: indexes)
        func isPresent(_ entry: Entry) -> Bool {
            entry.state == state || entry.state.record == record && entry.begun > askedAt
        }
        var mayBeBehind: Bool = mayBeBehind
        while true {
            let stale: Entry? = mayBeBehind ? entries.last { Self.isRecentEnough($0, for: state) } : nil
            if let entry = entries.first(where: isPresent), entry.cost != nil || stale?.cost == nil {
                return (try await entry.copy.value, nil)
            }
            if let stale {
                if state.isBeingChecked, Self.needsRenewal(stale), obstacle(toReading: state) == nil {
                    read(state, keeping: stale, with: access)
                }
                let copy: AnswerCopy = try await stale.copy.value
                let hasAllContacts: Bool = try await copy.catchUp(with: record, access)
                // Many contacts change at once while those of a file get their ids.
                if hasAllContacts || state.isBeingChecked { return (copy, stale.readAt) }
                mayBeBehind = false
            } else if let other = obstacle(toReading: state) {
                await noteEnd(ofReadingAt: other.begun)
                try Task.checkCancellation()
            } else {
                return (try await read(state, with: access).copy.value, nil)
            }
        }
    }

    /// Only one copy of a dataset is made at a time, and no more at once than the cache can hold.
    private func obstacle(toReading state: State) -> Entry? {
        let running: [Entry] = entries.filter { $0.cost == nil }
        return running.first { $0.state.record.name == state.record.name || running.count >= Self.capacity }
    }

    private static func isRecentEnough(_ entry: Entry, for state: State) -> Bool {
        let before: DatasetProgress = entry.state.progress
        let now: DatasetProgress = state.progress
        // Never serve a stale copy after a deletion, or when the last answer has just arrived.
        guard entry.state.record == state.record, before.rows == now.rows, before == now || state.isBeingChecked
        else { return false }
        let age: Duration = entry.begun.duration(to: .now)
        let cost: Duration = entry.cost ?? age
        // While accounts are checked, nobody waits for the next copy.
        return cost > quick && (age < cost * patience || state.isBeingChecked)
    }

    private static func needsRenewal(_ entry: Entry) -> Bool {
        entry.cost.map { entry.begun.duration(to: .now) > min($0 * patience, max($0 * 2, renewal)) } ?? false
    }

    /// All callers share the task, so one who hangs up does not cancel it.
    ///
    /// - Parameter stale: the copy that is served until this one is made.
    @discardableResult
    private func read(_ state: State, keeping stale: Entry? = nil, with access: DatasetAccess)
        -> Entry
    {
        let progress = Progress()
        let task = Task.detached {
            let version: Int = try await access.contactsVersion()
            let copy = try AnswerCopy(of: state.record, contactsVersion: version, in: access.environment.scratchFolder)
            var rows = DatasetRows(of: state.record, with: access)
            var page: [DatasetRows.Row]? = try await rows.next()
            while let stored = page {
                async let storing: Void = copy.add(stored)
                page = try await rows.next()
                try await storing
                progress.rows.add(stored.count, ordering: .relaxed)
            }
            return copy
        }
        let entry = Entry(state: state, readAt: access.environment.now(), copy: task, progress: progress)
        let others: [Entry] = entries.filter { $0.state.record.name != state.record.name }
        entries =
            [entry] + [stale].compactMap(\.self)
            + (others.filter { $0.cost == nil } + others.filter { $0.cost != nil }).prefix(Self.capacity - 1)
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
        let finished: Entry = entries[place]
        entries.removeAll { $0.state.record.name == finished.state.record.name && $0.begun < begun }
        return finished.cost
    }
}

extension AnswerCopy {
    /// Reads the rows again whose ticks, notes or marks have changed. Returns `false` if it is not known which these are.
    fileprivate nonisolated func catchUp(with record: DatasetRecord, _ access: DatasetAccess) async throws -> Bool {
        let changes: ContactChanges = try await access.run(QueryCall.contactChanges(after: contactsVersion))
        guard let accounts = changes.accounts else { return false }
        guard !accounts.isEmpty else { return true }
        let places: [Int: Int] = try await places(of: accounts)
        let rows: [DatasetRows.Row] = try await DatasetRows(of: record, with: access).rows(numbered: Array(places.keys))
        try await replace(rows, at: places, upTo: changes.version)
        return true
    }
}
