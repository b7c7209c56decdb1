/// The id of a replica in its group. Ids are never reused.
///
/// A replica that lost its disk has forgotten its vote, so it must rejoin with a new id (Raft, section 5.2, assumes
/// that `votedFor` survives).
package struct ReplicaID: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// The id as a number.
    package let rawValue: UInt64

    /// Wraps a number.
    package init(_ rawValue: UInt64) { self.rawValue = rawValue }

    /// Orders by number.
    package static func < (left: ReplicaID, right: ReplicaID) -> Bool { left.rawValue < right.rawValue }

    /// The number, in decimal.
    package var description: String { String(rawValue) }
}

/// A logical clock. Each term has at most one leader (Raft, section 5.1).
package struct Term: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// The number of the term; zero before any election.
    package let rawValue: UInt64

    /// Wraps a number.
    package init(_ rawValue: UInt64) { self.rawValue = rawValue }

    /// Before any election; also the term of the position before the first entry.
    package static let none = Term(0)

    package var next: Term { Term(rawValue + 1) }

    /// Orders by number.
    package static func < (left: Term, right: Term) -> Bool { left.rawValue < right.rawValue }

    /// The number, in decimal.
    package var description: String { String(rawValue) }
}

/// The position of an entry in a group's log; the first entry has index 1.
package struct LogIndex: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// The index as a number.
    package let rawValue: UInt64

    /// Wraps a number.
    package init(_ rawValue: UInt64) { self.rawValue = rawValue }

    /// Before the first entry.
    package static let zero = LogIndex(0)

    /// The position after this one.
    package var next: LogIndex { LogIndex(rawValue + 1) }

    package var previous: LogIndex { LogIndex(rawValue == 0 ? 0 : rawValue - 1) }

    /// Orders by number.
    package static func < (left: LogIndex, right: LogIndex) -> Bool { left.rawValue < right.rawValue }

    /// The number, in decimal.
    package var description: String { String(rawValue) }
}

/// An index and the term of the entry at that index.
///
/// Two logs that contain the same mark are identical up to it (Log Matching, Raft section 5.3).
package struct LogMark: Hashable, Sendable, CustomStringConvertible {
    /// The position.
    package let index: LogIndex
    /// The term of the entry at that position.
    package let term: Term

    /// Creates a mark.
    package init(index: LogIndex, term: Term) {
        self.index = index
        self.term = term
    }

    /// Before the first entry.
    package static let zero = LogMark(index: .zero, term: .none)

    /// Term and index, as in `3/17`.
    package var description: String { "\(term)/\(index)" }
}

/// The sequence number of a ``Persist`` within its group.
package struct PersistID: Hashable, Comparable, Sendable {
    /// Starts at 1 after each restart.
    package let rawValue: UInt64

    /// Wraps a number.
    package init(_ rawValue: UInt64) { self.rawValue = rawValue }

    static let zero = PersistID(0)

    var next: PersistID { PersistID(rawValue + 1) }

    /// Orders by number.
    package static func < (left: PersistID, right: PersistID) -> Bool { left.rawValue < right.rawValue }
}

/// Identifies a read or a batch of reads.
package struct ReadID: Hashable, Comparable, Sendable {
    /// A number chosen by the caller.
    package let rawValue: UInt64

    /// Wraps a number.
    package init(_ rawValue: UInt64) { self.rawValue = rawValue }

    /// Orders by number.
    package static func < (left: ReadID, right: ReadID) -> Bool { left.rawValue < right.rawValue }
}
