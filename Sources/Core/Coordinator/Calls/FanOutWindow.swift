import DequeModule
import HashRing

/// The parts of a large call that go to many shards. It keeps a few in flight in each, and bounds their total.
struct FanOutWindow<Part: Sendable>: Sendable {
    private var unsent: [ShardID: Deque<Part>]
    /// The shards that have got no part yet.
    private var waiting: ArraySlice<ShardID>
    private var outstanding: Int = 0

    init(_ parts: [ShardID: Deque<Part>] = [:]) {
        unsent = parts
        waiting = parts.keys.sorted()[...]
    }

    var isDone: Bool { outstanding == 0 && waiting.isEmpty }

    /// The parts to send at the start, or after a shard has answered one.
    mutating func next(after answered: ShardID?) -> [(shard: ShardID, part: Part)] {
        var due: [(shard: ShardID, part: Part)] = []
        func take(from shard: ShardID) {
            guard let part = unsent[shard]?.popFirst() else { return }
            outstanding += 1
            due.append((shard, part))
        }

        if let answered {
            outstanding -= 1
            take(from: answered)
        }
        while outstanding < Limits.commandsPerFanOut, let shard = waiting.popFirst() {
            for _ in 0..<Limits.commandsPerShard { take(from: shard) }
        }
        return due
    }
}
