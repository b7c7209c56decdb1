/// The committed entries that a follower has not passed to its applier yet. One large batch costs much less than many small ones.
package struct Backlog<Entry: Sendable>: Sendable {
    /// When entries are applied, from the earliest to the latest.
    package enum Turn: Comparable, Sendable {
        case now, shortRound, longRound
    }

    /// About a dozen reports. A follower that becomes the leader must apply them before it serves.
    package static var mostBytes: Int { 32 * 1024 }

    private var entries: [Entry] = []
    private var bytes: Int = 0
    /// `nil` while no entry waits.
    private var turn: Turn?

    package init() {}

    /// Adds entries that may wait until `latest`. Those before them then wait no longer either.
    ///
    /// - Returns: the turn at which the caller must ``take()`` them; `nil` if it has arranged one that is early enough.
    package mutating func add(_ added: [Entry], bytes size: Int, until latest: Turn) -> Turn? {
        entries += added
        bytes += size
        let needed: Turn = bytes > Self.mostBytes ? .now : latest
        if let turn, turn <= needed { return nil }
        turn = needed
        return needed
    }

    /// Removes and returns all entries, in order.
    package mutating func take() -> [Entry] {
        defer { self = Backlog() }
        return entries
    }
}
