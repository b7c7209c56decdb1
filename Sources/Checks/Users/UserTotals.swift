/// Counters of a shard as a whole. Kept in memory, written back before a commit.
struct UserTotals: Equatable {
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

    init(packed bytes: [UInt8]) throws(CommandDecodingError) {
        var reader = PackedReader(bytes)
        users = reader.count()
        deleted = reader.count()
        unmarked = reader.count()
        possiblyRenamed = reader.count()
        leasesGranted = reader.count()
        resultsAccepted = reader.count()
        if !reader.atEnd { handles = reader.count() }
        if !reader.atEnd { history = try ResultHistory(from: &reader) }
    }

    func userCount(of platform: Platform) -> Int {
        switch platform {
        case .x: users - handles
        case .bluesky: handles
        }
    }

    mutating func addUsers(_ change: Int, of platform: Platform) {
        users += change
        if platform == .bluesky { handles += change }
    }

    func packed() -> [UInt8] {
        var writer = PackedWriter()
        for value in [users, deleted, unmarked, possiblyRenamed, leasesGranted, resultsAccepted] {
            writer.count(value)
        }
        // Left out while empty: replicas must have equal bytes during an upgrade from state version 1.
        if handles > 0 || !history.isEmpty { writer.count(handles) }
        if !history.isEmpty { history.pack(into: &writer) }
        return writer.bytes
    }
}
