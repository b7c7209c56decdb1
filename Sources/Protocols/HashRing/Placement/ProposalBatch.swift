/// The proposals of one time window, ordered by a bucket sort.
///
/// Proposals are spread evenly over the window, so the final insertion sort has little to do.
struct ProposalBatch {
    /// The exclusive end of the window.
    var end: UInt64 { start + 1 << windowBits }
    /// The proposals; in order once ``sort()`` was called.
    private(set) var proposals: [Proposal] = []

    private var start: UInt64 = 0
    private let windowBits: UInt64
    private let bucketBits: UInt64
    /// The next output position of each bucket during the sort.
    private var places: [Int]
    private var unsorted: [Proposal] = []

    /// Starts at the first window. A window is 2^`windowBits` ticks long.
    init(windowBits: Int) {
        self.windowBits = UInt64(windowBits)
        bucketBits = UInt64(windowBits - Self.bucketCount.trailingZeroBitCount)
        places = Array(repeating: 0, count: Self.bucketCount)
    }

    mutating func append(_ proposal: Proposal) {
        proposals.append(proposal)
    }

    mutating func advance() {
        start = end
        proposals.removeAll(keepingCapacity: true)
    }

    mutating func sort() {
        if proposals.count > Self.insertionSortLimit { distribute() }
        for index in proposals.indices.dropFirst() {
            let proposal = proposals[index]
            var place = index
            while place > 0, proposal < proposals[place - 1] {
                proposals[place] = proposals[place - 1]
                place -= 1
            }
            proposals[place] = proposal
        }
    }

    private mutating func distribute() {
        for bucket in places.indices { places[bucket] = 0 }
        for proposal in proposals { places[bucket(of: proposal)] += 1 }
        var first = 0
        for bucket in places.indices { (places[bucket], first) = (first, first + places[bucket]) }
        unsorted = proposals
        for proposal in unsorted {
            let bucket = bucket(of: proposal)
            proposals[places[bucket]] = proposal
            places[bucket] += 1
        }
    }

    private func bucket(of proposal: Proposal) -> Int {
        Int(truncatingIfNeeded: (proposal.time - start) >> bucketBits)
    }

    /// A power of two close to the number of proposals per window at 1024 shards.
    private static let bucketCount = 512
    /// Up to this many proposals are sorted by insertion alone.
    private static let insertionSortLimit = 32
}
