import Coding
import ShardMessages
import Values

/// Counters of a shard as a whole. Kept in memory, written back before a commit.
struct UserTotals: Equatable, PackedRecord {
    /// Users that are not deleted.
    private(set) var users = 0
    /// Of `users`, those of Bluesky.
    private var handles = 0
    /// Users that were deleted and not added again.
    var deleted = 0
    /// Users that no service has marked.
    var unmarked = 0
    /// Users with an account mismatch.
    var possiblyRenamed = 0
    var leasesGranted = 0
    var resultsAccepted = 0
    var history = ResultHistory()

    init() {}

    func userCount(of platform: Platform) -> Int {
        switch platform {
        case .x: users - handles
        case .bluesky: handles
        }
    }

    mutating func addUsers(_ change: Int, of platform: Platform) {
        users += change
        switch platform {
        case .x: break
        case .bluesky: handles += change
        }
    }

    static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var totals = Self()
        totals.users = try coder.next(\.users)
        totals.deleted = try coder.next(\.deleted)
        totals.unmarked = try coder.next(\.unmarked)
        totals.possiblyRenamed = try coder.next(\.possiblyRenamed)
        totals.leasesGranted = try coder.next(\.leasesGranted)
        totals.resultsAccepted = try coder.next(\.resultsAccepted)
        // Left out while empty: replicas must have equal bytes during an upgrade from state version 1.
        totals.handles = try coder.trailing { $0.handles > 0 || !$0.history.isEmpty ? $0.handles : nil } ?? 0
        totals.history = try coder.trailing { $0.history.isEmpty ? nil : $0.history } ?? ResultHistory()
        return totals
    }
}
