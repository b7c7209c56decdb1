/// A cache of the earliest timestamp in a table. It may be too early but never too late. If it is too early, a purge
/// finds nothing and invalidates it.
struct Earliest {
    private var moment: Timestamp?
    private var isKnown = false

    /// Records the timestamp of an added row.
    mutating func note(_ added: Timestamp) {
        if isKnown { moment = moment.map { min($0, added) } ?? added }
    }

    /// Invalidates the cache after rows were deleted or changed.
    mutating func forget() { isKnown = false }

    /// The earliest timestamp. Calls `read` if it is not cached.
    mutating func value(_ read: () throws -> Timestamp?) rethrows -> Timestamp? {
        if !isKnown {
            moment = try read()
            isKnown = true
        }
        return moment
    }
}
