import Values

/// How long the users of a held bucket have waited, and whether a vouched client has given them back. The bucket stores that
/// as its epoch and as `returned`.
///
/// A lease that brings no result only interrupts the wait. Otherwise a client that keeps failing would keep it from ending.
struct HeldWait: Hashable {
    /// A lease that has ended, and has left some users without a verdict.
    struct Interruption {
        let lease: Lease
        let isGivenBack: Bool
        /// Whether the shard was off meanwhile. ``Downtime`` is noted only while users are in held buckets.
        let spansDowntime: Bool

        init(by lease: Lease, isGivenBack: Bool, spansDowntime: Bool) {
            self.lease = lease
            self.isGivenBack = isGivenBack
            self.spansDowntime = spansDowntime
        }
    }

    let since: Timestamp
    let isReturned: Bool

    init(since: Timestamp, isReturned: Bool = false) {
        self.since = since
        self.isReturned = isReturned
    }

    init(_ bucket: Bucket) { self.init(since: bucket.epoch, isReturned: bucket.returned > 0) }

    init(_ entry: ReadyBuckets.Entry) {
        self.init(since: Timestamp(milliseconds: entry.epoch), isReturned: entry.returnedAt != nil)
    }

    func seconds(until now: Timestamp) -> Int { Int(now.milliseconds - since.milliseconds) / 1000 }

    /// The wait after a lease. A further result begins a new one, unless the vouched have had their chance already.
    ///
    /// - Parameters:
    ///   - hasResult: whether the lease has reported on the user.
    ///   - isByRoot: whether its client is vouched for.
    func resumed(after ending: Interruption, hasResult: Bool, isByRoot: Bool, at now: Timestamp) -> HeldWait {
        let isReturned: Bool = self.isReturned || isByRoot && ending.isGivenBack && !hasResult
        let beginsAnew: Bool = ending.spansDowntime || hasResult && !isReturned
        return HeldWait(since: beginsAnew ? now : since, isReturned: isReturned)
    }

    func store(in bucket: inout Bucket) {
        bucket.epoch = since
        bucket.returned = isReturned ? 1 : 0
    }
}
