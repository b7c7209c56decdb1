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

    /// The kinds of vouched clients. The raw values are stored.
    enum Root: Int {
        case node = 1
        case other = 2
    }

    let since: Timestamp
    /// Who has given the users back last.
    let returnedBy: Root?

    var isReturned: Bool { returnedBy != nil }

    init(since: Timestamp, returnedBy: Root? = nil) {
        self.since = since
        self.returnedBy = returnedBy
    }

    init(_ bucket: Bucket) { self.init(since: bucket.epoch, returnedBy: Root(rawValue: bucket.returned)) }

    init(_ entry: ReadyBuckets.Entry) {
        self.init(since: Timestamp(milliseconds: entry.epoch), returnedBy: Root(rawValue: entry.returned))
    }

    func seconds(until now: Timestamp) -> Int { Int(now.milliseconds - since.milliseconds) / 1000 }

    /// Nodes tend to fail together. The operator's own volunteer is the remedy for that, and must not be held up by them.
    func wasReturned(byOneLike root: Root?) -> Bool { isReturned && returnedBy == root }

    /// The wait after a lease. A further result begins a new one, unless the vouched have had their chance already.
    ///
    /// - Parameters:
    ///   - hasResult: whether the lease has reported on the user.
    ///   - root: its client, if that is vouched for.
    func resumed(after ending: Interruption, hasResult: Bool, by root: Root?, at now: Timestamp) -> HeldWait {
        let returnedBy: Root? = (ending.isGivenBack && !hasResult ? root : nil) ?? self.returnedBy
        let beginsAnew: Bool = ending.spansDowntime || hasResult && returnedBy == nil
        return HeldWait(since: beginsAnew ? now : since, returnedBy: returnedBy)
    }

    func store(in bucket: inout Bucket) {
        bucket.epoch = since
        bucket.returned = returnedBy?.rawValue ?? 0
    }
}
