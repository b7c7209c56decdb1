import Coding
import Values

/// How far the crawl of one service is. Shards tell it from state version 14 on.
package struct CrawlCounts: Hashable, Sendable, PackedRecord {
    /// What shards tell from state version 15 on.
    package struct Reasons: Hashable, Sendable, PackedRecord {
        /// The service's waiting tasks that only datasets need.
        package var onlyForDatasets: Int = 0
        /// The waiting lists of other services that may bring this one tasks.
        package var waitingInFeeders: Int = 0
        /// The users that the present run has reached without marking them, because they had their tasks or results. Their
        /// lists count them as `alreadyMarked`, but a new crawl would not.
        package var reachedAgain: Int = 0
        /// Whether another service has had a crawl that feeds this one.
        package var isFed: Bool = false
        /// Whether the tasks of an earlier run are still being withdrawn.
        package var isRunBeginning: Bool = false

        package init() {}

        mutating func add(_ other: Reasons) {
            onlyForDatasets += other.onlyForDatasets
            waitingInFeeders += other.waitingInFeeders
            reachedAgain += other.reachedAgain
            isFed = isFed || other.isFed
            isRunBeginning = isRunBeginning || other.isRunBeginning
        }

        package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            var reasons = Self()
            reasons.onlyForDatasets = try coder.next(\.onlyForDatasets)
            reasons.waitingInFeeders = try coder.next(\.waitingInFeeders)
            reasons.reachedAgain = try coder.next(\.reachedAgain)
            (reasons.isFed, reasons.isRunBeginning) = try (coder.next(\.isFed), coder.next(\.isRunBeginning))
            return reasons
        }
    }

    /// The unfinished lists and jobs of discovery that may change this service's tasks.
    package var underWay: Int = 0
    /// The users whose tasks a stop has withdrawn.
    package var stopped: Int = 0
    /// The run in which an operator has last added a seed.
    package var lastSeedRun: Int?
    /// The lists that were reported lately, and when the first of their leases was granted.
    package var recentLists: Int = 0
    package var recentSince: Timestamp?
    /// Whether `maxConnections` has left out a list of the crawl, and not only those of datasets.
    package var hasSkippedLists: Bool = false
    /// ``ShardCounts`` encodes it.
    package var reasons: Reasons?

    package init() {}

    mutating func add(_ other: CrawlCounts) {
        underWay += other.underWay
        stopped += other.stopped
        lastSeedRun = [lastSeedRun, other.lastSeedRun].compactMap(\.self).max()
        recentLists += other.recentLists
        recentSince = [recentSince, other.recentSince].compactMap(\.self).min()
        hasSkippedLists = hasSkippedLists || other.hasSkippedLists
        if var sum = other.reasons {
            if let reasons { sum.add(reasons) }
            reasons = sum
        }
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var counts = Self()
        (counts.underWay, counts.stopped) = try (coder.next(\.underWay), coder.next(\.stopped))
        counts.lastSeedRun = try coder.next(\.lastSeedRun)
        (counts.recentLists, counts.recentSince) = try (coder.next(\.recentLists), coder.next(\.recentSince))
        counts.hasSkippedLists = try coder.next(\.hasSkippedLists)
        return counts
    }
}

/// What a graph has of an account's list, from the best to the worst. The names are those of the interface.
package enum ListState: UInt8, Hashable, Sendable, CaseIterable, CodedByProxy {
    case read
    /// The platform gave far fewer names than the profile says.
    case short
    case waiting
    /// It is longer than `maxConnections`.
    case skipped
    /// The platform has refused it.
    case unavailable
    /// Nobody asks for it, because of a limit or a stop.
    case notRead

    package var name: String { "\(self)" }
}

/// One list that a service has asked for.
package struct AskedList: Hashable, Sendable, PackedRecord {
    /// How its account came into the service. A step of a crawl goes through all lists but those of datasets.
    package enum Origin: UInt8, Hashable, Sendable, CodedByProxy { case seed, discovery, dataset }

    package var owner: Mention
    /// `followings` or `followers`.
    package var direction: Question
    package var state: ListState
    package var origin: Origin
    /// For an account that the list of another service has named: its depth by that path. From state version 15 on.
    package var entranceDepth: Int?

    /// It stands in place of the origin `discovery`, if ``entranceDepth`` follows.
    private static let entranceCode: UInt8 = 3

    package init(owner: Mention, direction: Question, state: ListState, origin: Origin) {
        self.owner = owner
        self.direction = direction
        self.state = state
        self.origin = origin
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        let (owner, direction, state) = try (coder.next(\.owner), coder.next(\.direction), coder.next(\.state))
        let code: UInt8 = try coder.next { $0.entranceDepth == nil ? $0.origin.rawValue : entranceCode }
        let isEntrance = code == entranceCode
        var list = try Self(
            owner: owner, direction: direction, state: state,
            origin: isEntrance ? .discovery : Origin(rawValue: code).orMalformed())
        list.entranceDepth = try coder.next(if: isEntrance, \.entranceDepth)
        return list
    }
}
