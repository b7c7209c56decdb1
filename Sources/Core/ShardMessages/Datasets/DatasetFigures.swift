import Coding
import Values

/// How much of some lists is stored.
package struct Coverage: Hashable, Sendable, PackedRecord {
    /// Entries that are stored.
    package var read: Int = 0
    /// The sum of the profiles' counts, those of skipped lists included.
    package var expected: Int = 0
    /// Entries that are left out because they have opted out.
    package var hidden: Int = 0
    package var skippedLists: Int = 0

    package init() {}

    package mutating func add(_ other: Coverage, times: Int = 1) {
        read += times * other.read
        expected += times * other.expected
        hidden += times * other.hidden
        skippedLists += times * other.skippedLists
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var coverage = Self()
        coverage.read = try coder.next(\.read)
        coverage.expected = try coder.next(\.expected)
        coverage.hidden = try coder.next(\.hidden)
        coverage.skippedLists = try coder.next(\.skippedLists)
        let largest: Int = max(coverage.read, coverage.expected, coverage.hidden, coverage.skippedLists)
        try coder.require(largest < 1 << 52, "coverage")
        return coverage
    }
}

/// What is old or missing in the answers about one account of a dataset, or about all of them.
package struct AccountFigures: Hashable, Sendable, PackedRecord {
    /// Answers that are older than the dataset's question.
    package private(set) var reused: Int = 0
    /// The time of the oldest of them. A stored sum has none, because a minimum cannot be subtracted from.
    package var oldestReused: Timestamp?
    /// Accounts whose volunteer has sent no profile, although the dataset asks for details.
    package var withoutDetails: Int = 0
    private var followings = Coverage()
    private var followers = Coverage()

    package init() {}

    package subscript(question: Question) -> Coverage {
        get {
            switch question {
            case .dm: Coverage()
            case .followings: followings
            case .followers: followers
            }
        }
        set {
            switch question {
            case .dm: break
            case .followings: followings = newValue
            case .followers: followers = newValue
            }
        }
    }

    package mutating func noteReuse(ofAnswerAt time: Timestamp) {
        reused += 1
        oldestReused = min(oldestReused ?? time, time)
    }

    package mutating func count(_ other: AccountFigures, times: Int) {
        reused += times * other.reused
        withoutDetails += times * other.withoutDetails
        followings.add(other.followings, times: times)
        followers.add(other.followers, times: times)
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var figures = Self()
        figures.reused = try coder.next(\.reused)
        figures.oldestReused = try coder.next(\.oldestReused)
        figures.followings = try coder.next(\.followings)
        figures.followers = try coder.next(\.followers)
        figures.withoutDetails = try coder.next(\.withoutDetails)
        return figures
    }
}

/// The figures of a dataset that came with state version 8, in one shard or in all.
package struct DatasetFigures: Hashable, Sendable, PackedRecord {
    package var accounts = AccountFigures()
    /// When the last period of its schedule began.
    package var scheduledAt: Timestamp?

    package init(accounts: AccountFigures = AccountFigures(), scheduledAt: Timestamp? = nil) {
        self.accounts = accounts
        self.scheduledAt = scheduledAt
    }

    package mutating func add(_ other: DatasetFigures) {
        accounts.count(other.accounts, times: 1)
        accounts.oldestReused = [accounts.oldestReused, other.accounts.oldestReused].compactMap(\.self).min()
        scheduledAt = [scheduledAt, other.scheduledAt].compactMap(\.self).max()
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(accounts: coder.next(\.accounts), scheduledAt: coder.next(\.scheduledAt))
    }
}
