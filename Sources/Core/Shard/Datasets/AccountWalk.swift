import Coding
import ShardMessages

/// How far a pass or an erasure has come. It goes through a dataset's accounts in the order of their uids, in which most tables
/// have them. In the order of the rows, a large shard would miss its cache at each.
struct AccountWalk: PackedRecord {
    /// An account with a history takes up to 0.1 ms. A call such as `dataset show` reads the shards ten times in a row, and
    /// waits for two steps each time.
    static let accountsPerStep: Int = 125
    /// One step looks at so many uids at most, because the dataset may have few of them.
    private static let uidsPerStep: Int64 = 50_000

    private var nextUID: Int64 = 1
    private var seen: Int = 0
    /// An estimate of the accounts.
    private let expected: Int

    init(expecting accounts: Int) { expected = accounts }

    var accountsLeft: Int { expected - seen }
    var thousandths: Int { min(999, 1000 * seen / max(1, expected)) }

    /// The next uids. After the last, the walk is `nil`.
    ///
    /// - Parameters:
    ///   - end: the shard's next uid.
    ///   - read: gives the dataset's first uids in a range, up to ``accountsPerStep``.
    static func step(_ walk: inout AccountWalk?, before end: Int64, _ read: (Range<Int64>) throws -> [Int64]) rethrows
        -> [Int64]
    {
        guard var next = walk else { return [] }
        let range: Range<Int64> = next.nextUID..<next.nextUID + uidsPerStep
        let uids: [Int64] = try read(range)
        next.nextUID = uids.count == accountsPerStep ? uids[uids.count - 1] + 1 : range.upperBound
        next.seen += uids.count
        walk = next.nextUID < end ? next : nil
        return uids
    }

    static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var walk = try Self(expecting: coder.next(\.expected))
        walk.nextUID = try coder.next(\.nextUID)
        walk.seen = try coder.next(\.seen)
        try coder.require(walk.nextUID > 0 && walk.nextUID < 1 << 52 && walk.seen < 1 << 52, "walk")
        return walk
    }
}
