import Coding
import Values

/// Which lists make a graph of who follows whom.
package struct FollowFilter: Hashable, Sendable, PackedRecord {
    /// Only the lists of this dataset's accounts.
    package var dataset: DatasetID?
    /// `nil`: all services that have a direction.
    package var service: ServiceName?
    /// `nil`: now.
    package var asOf: Timestamp?

    package init(dataset: DatasetID? = nil, service: ServiceName? = nil, asOf: Timestamp? = nil) {
        self.dataset = dataset
        self.service = service
        self.asOf = asOf
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(dataset: coder.next(\.dataset), service: coder.next(\.service), asOf: coder.next(\.asOf))
    }
}

/// A part of an account's valid follower or following list. An empty list is one piece without entries.
package struct FollowPiece: Hashable, Sendable, PackedRecord {
    package var owner: Mention
    /// `followings` or `followers`.
    package var direction: Question
    /// When the list was reported. For an incomplete list, the time of the last complete one.
    package var at: Timestamp
    /// Whether that list was read by id, so that it can also end follows that have an id.
    package var isByID: Bool
    package var entries: [Mention] = []
    /// Entries carried over from earlier lists. Each keeps the time at which it was last seen.
    package var carried: [Mention] = []

    package init(owner: Mention, direction: Question, at: Timestamp, isByID: Bool) {
        self.owner = owner
        self.direction = direction
        self.at = at
        self.isByID = isByID
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var piece: Self = try Self(
            owner: coder.next(\.owner), direction: coder.next(\.direction), at: coder.next(\.at),
            isByID: coder.next(\.isByID))
        piece.entries = try coder.next(\.entries)
        piece.carried = try coder.next(\.carried)
        return piece
    }
}
