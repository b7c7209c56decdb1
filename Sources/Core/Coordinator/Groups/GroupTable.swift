import HashRing

/// One value for the registry's group, and one for the group of each shard. As a sequence, it has them in that order.
struct GroupTable<Value: Sendable>: Sendable, Sequence {
    let keys: [GroupKey]
    private var values: [Value]
    private let onAccess: (@Sendable (_ values: Int) -> Void)?

    init(shards: [ShardID], onAccess: (@Sendable (_ values: Int) -> Void)? = nil, _ makeValue: (GroupKey) -> Value) {
        keys = [.registry] + shards.map { .shard($0) }
        values = keys.map(makeValue)
        self.onAccess = onAccess
    }

    /// Whether the cluster has this group. A key from a message or a request may name any.
    func has(_ key: GroupKey) -> Bool { Int(key.number) < values.count }

    subscript(key: GroupKey) -> Value {
        _read {
            onAccess?(1)
            yield values[Int(key.number)]
        }
        _modify {
            onAccess?(1)
            yield &values[Int(key.number)]
        }
    }

    subscript(shard: ShardID) -> Value {
        _read { yield self[.shard(shard)] }
        _modify { yield &self[.shard(shard)] }
    }

    func makeIterator() -> IndexingIterator<[Value]> {
        onAccess?(values.count)
        return values.makeIterator()
    }
}
