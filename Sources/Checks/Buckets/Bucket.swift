/// A range of one queue's tasks that is handed out as a whole: one row, whatever its size.
struct Bucket {
    /// The raw values are stored: add cases, never renumber them.
    enum State: Int64 { case ready = 1, leased = 2, closed = 3 }

    /// The key of the first task. It also identifies the bucket.
    var first: TaskKey
    var state: State
    /// Leases that expired under proven clients, which had finished a bucket before.
    var attempts = 0
    /// Leases that expired under unproven clients. When the bucket is set apart, the count restarts at 0 and then also
    /// includes leases that such clients give back.
    var unproven = 0
    /// How often a proven client gave the bucket back.
    var returned = 0
    /// When the bucket was set apart: since then its users are leased one by one. `nil` if they are leased together.
    var apart: Timestamp?
    /// Leases whose reports were complete, but left positions that wait for another client.
    var rounds = 0
    /// Agreeing observations that make a verdict; the service's setting when the bucket was formed.
    var redundancy: Int
    /// Some of its tasks have an earlier task of the same user.
    var hasEarlier: Bool
    /// Whether a waiting position already has an observation, in this bucket or in the one it was moved from.
    var observed = false
    /// The first uid if the users have consecutive uids, otherwise 0.
    var uid: Int64
    /// When its epoch began. A closed bucket that a revert opens again joins the epoch of that time.
    var epoch: Timestamp
    var formed: Timestamp
    /// One ``PositionOutcome`` byte per position.
    var outcomes: [UInt8]

    var count: Int { outcomes.count }
    var queue: Int { first.queue }
    var end: TaskKey { first.advanced(by: count) }

    subscript(position: Int) -> PositionOutcome {
        get { PositionOutcome(byte: outcomes[position]) }
        set { outcomes[position] = newValue.byte }
    }

    /// The number of positions that are not finished, moved or deleted.
    var waiting: Int { outcomes.reduce(0) { $0 + (PositionOutcome(byte: $1).isWaiting ? 1 : 0) } }

    /// The number of waiting positions that the live lease has not reported yet.
    var open: Int { outcomes.reduce(0) { $0 + (PositionOutcome(byte: $1).isOpen ? 1 : 0) } }

    /// Whether no lease has left a trace on its waiting users.
    var isFresh: Bool { attempts + unproven + returned == 0 && !observed }

    /// Takes over the age and the attempts of the bucket that its users come from.
    mutating func inheritAttempts(of source: Bucket) {
        (attempts, unproven, returned, rounds) = (source.attempts, source.unproven, source.returned, source.rounds)
        epoch = source.epoch
        if returned > 0 { formed = source.formed }
    }

    /// The position of a task, or `nil` if it is not in this bucket.
    func position(of key: TaskKey) -> Int? {
        key >= first && key < end ? Int(key.rawValue - first.rawValue) : nil
    }
}
