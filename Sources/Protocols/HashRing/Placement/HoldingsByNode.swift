/// The shards of each node, in one flat array: the inverse of `Placement.holders`.
struct HoldingsByNode {
    private var shards: [Int]
    /// A node's shards are at `starts[node]..<starts[node + 1]`.
    private var starts: [Int]

    /// Every shard of `placement` must have all its replicas.
    init(of placement: Placement) {
        shards = Array(repeating: 0, count: placement.holders.count)
        starts = [0]
        starts.reserveCapacity(placement.held.count + 1)
        for (node, held) in placement.held.enumerated() { starts.append(starts[node] + held) }
        var next = starts
        for (place, node) in placement.holders.enumerated() {
            shards[next[node]] = place / placement.shares.replicas
            next[node] += 1
        }
    }

    subscript(node: Int) -> ArraySlice<Int> { shards[starts[node]..<starts[node + 1]] }
}
