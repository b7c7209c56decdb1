import DequeModule

/// One record of the replicated log.
package struct Entry: Hashable, Sendable {
    /// The position in the log.
    package let index: LogIndex
    /// The term of the leader that created it; entries never change their term.
    package let term: Term
    /// The content.
    package let payload: Payload

    /// Creates an entry.
    package init(index: LogIndex, term: Term, payload: Payload) {
        self.index = index
        self.term = term
        self.payload = payload
    }

    /// The kinds of entries.
    package enum Payload: Hashable, Sendable {
        /// A no-op: a new leader's first entry (Raft, section 5.4.2), or the seal of a configuration change.
        case empty
        /// A command for the state machine, opaque here.
        case command([UInt8])
        /// A complete configuration. It takes effect when the entry is applied.
        indirect case configuration(Configuration)
    }

    /// The size in bytes that counts against limits.
    package var cost: Int {
        switch payload {
        case .empty: Limits.entryOverhead
        case .command(let bytes): Limits.entryOverhead + bytes.count
        case .configuration: Limits.entryOverhead
        }
    }

    package var mark: LogMark { LogMark(index: index, term: term) }
}

/// The log in memory: all entries after the compacted prefix.
///
/// `durable <= issued <= last`. A truncation lowers all three, so that a replaced entry is not taken to be on disk.
package struct ReplicatedLog: Sendable {
    /// The last entry of the compacted prefix.
    package private(set) var base: LogMark
    /// The entries after `base`, without gaps.
    package private(set) var entries: Deque<Entry>
    /// The last index whose current entry was included in a write.
    var issued: LogIndex
    /// The last index whose current entry is on disk.
    var durable: LogIndex
    /// The index from which the next write must truncate the stored log.
    var replacedFrom: LogIndex?

    init(base: LogMark, entries: [Entry]) {
        self.base = base
        self.entries = Deque(entries)
        issued = entries.last?.index ?? base.index
        durable = issued
    }

    package var last: LogIndex { LogIndex(base.index.rawValue + UInt64(entries.count)) }

    package var lastMark: LogMark { entries.last?.mark ?? base }

    /// The term at `index`, or `nil` outside of `base.index...last`.
    package func term(at index: LogIndex) -> Term? {
        if index == base.index { return base.term }
        guard index > base.index, index <= last else { return nil }
        return entries[offset(of: index)].term
    }

    func contains(_ mark: LogMark) -> Bool { term(at: mark.index) == mark.term }

    package func entry(at index: LogIndex) -> Entry? {
        guard index > base.index, index <= last else { return nil }
        return entries[offset(of: index)]
    }

    /// The bytes of the entries after `index`, or `nil` outside of `base.index...last`. Linear in their number.
    package func cost(after index: LogIndex) -> Int? {
        guard index >= base.index, index <= last else { return nil }
        return entries[offset(of: index.next)...].reduce(0) { $0 + $1.cost }
    }

    mutating func append(_ entry: Entry) {
        entries.append(entry)
    }

    /// Drops `index` and everything after it.
    mutating func truncate(from index: LogIndex) {
        guard index > base.index, index <= last else { return }
        entries.removeLast(entries.count - offset(of: index))
        if index <= issued {
            replacedFrom = min(replacedFrom ?? index, index)
            issued = index.previous
        }
        durable = min(durable, index.previous)
    }

    /// Drops the entries through `index`, which becomes the new base.
    mutating func compact(through index: LogIndex) {
        guard index > base.index, let term = term(at: index) else { return }
        entries.removeFirst(offset(of: index) + 1)
        base = LogMark(index: index, term: term)
    }

    /// Replaces the whole log with a snapshot that ends at `mark`.
    mutating func reset(to mark: LogMark) {
        base = mark
        entries.removeAll()
        issued = mark.index
        durable = .zero
        replacedFrom = nil
    }

    private func offset(of index: LogIndex) -> Int { Int(index.rawValue - base.index.rawValue - 1) }

    /// Returns the entries from `first` through `last`, limited to `bytes` and `count`. One entry always fits. Linear
    /// in the result; payloads are not copied.
    func slice(from first: LogIndex, through last: LogIndex, bytes: Int, count: Int) -> [Entry] {
        guard first > base.index, first <= last, last <= self.last else { return [] }
        let start = Int(first.rawValue - base.index.rawValue - 1)
        let limit = min(Int(last.rawValue - first.rawValue) + 1, max(count, 1))
        var end = start + 1
        var cost = entries[start].cost
        while end < start + limit {
            cost += entries[end].cost
            if cost > bytes { break }
            end += 1
        }
        return Array(entries[start..<end])
    }

    /// Returns the last mark at or before `index` whose term is at most `term`. Terms never decrease along a log, so
    /// two logs that differ at `index` cannot match after this mark (Raft, end of section 5.3). A result below `base`
    /// has the term `.none`.
    func lastPossibleMatch(atOrBefore index: LogIndex, withTermAtMost term: Term) -> LogMark {
        var position = min(index, last)
        while position >= base.index {
            if let found = self.term(at: position), found <= term { return LogMark(index: position, term: found) }
            guard position > .zero else { break }
            position = position.previous
        }
        return LogMark(index: position, term: .none)
    }
}
