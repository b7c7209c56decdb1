/// A breadth-first search for a node that can lead one more shard. Its edges are possible changes of leader.
struct LeaderSearch {
    /// The shards visited: the first one, and those led by the nodes reached.
    private(set) var shards: [Int]
    private(set) var nodeWithRoom: Int?
    /// For each node reached, the shard that it would lead.
    private var leading: [Int]

    /// A search that starts at a shard without a leader.
    init(from shard: Int, in placement: Placement) {
        shards = [shard]
        leading = Array(repeating: -1, count: placement.held.count)
    }

    /// The shard that a reached node would lead.
    func shard(ledBy node: Int) -> Int { leading[node] }

    /// Records that `node` could lead `shard`.
    mutating func reach(_ node: Int, through shard: Int) {
        leading[node] = shard
    }

    /// Searches until it finds a node below its limit or has visited all reachable nodes.
    mutating func run(in placement: Placement) {
        var next = 0
        while next < shards.count {
            let shard = shards[next]
            next += 1
            for node in placement.holders(of: shard) where leading[node] < 0 {
                leading[node] = shard
                if placement.led[node] < placement.leadingLimits[node] {
                    nodeWithRoom = node
                    return
                }
                for other in placement.leaders.indices where placement.leaders[other] == node {
                    shards.append(other)
                }
            }
        }
    }
}
