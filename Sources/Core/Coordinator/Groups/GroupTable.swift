import HashRing

/// One value for the registry's group, and one for the group of each shard. As a sequence, it has them in that order.
struct GroupTable<Value: Sendable>: Sendable, Sequence {
    let keys: [GroupKey]
    private var values: [Value]
    private let onRead: (@Sendable (_ values: Int) -> Void)?

    init(shards: [ShardID], onRead: (@Sendable (_ values: Int) -> Void)? = nil, _ makeValue: (GroupKey) -> Value) {
        keys = [.registry] + shards.map { .shard($0) }
        values = keys.map(makeValue)
        self.onRead = onRead
    }

    /// Whether the cluster has this group. A key from a message or a request may name any.
    func has(_ key: GroupKey) -> Bool { Int(key.number) < values.count }

    subscript(key: GroupKey) -> Value {
        _read {
            onRead?(1)
            yield values[Int(key.number)]
        }
        _modify { yield &values[Int(key.number)] }
    }

    subscript(shard: ShardID) -> Value {
        _read { yield self[.shard(shard)] }
        _modify { yield &self[.shard(shard)] }
    }

    func makeIterator() -> IndexingIterator<[Value]> {
        onRead?(values.count)
        return values.makeIterator()
    }
}
