import Coding
import Values

/// The progress of one account in a dataset, as a bit field. The bits are stored: never move them.
package struct Standing: Hashable, Sendable, CodedByProxy {
    private enum Bit {
        /// The four lowest bits hold the verdict's raw value.
        static let verdict: Int = 0x0F
        static let failed: Int = 0x20
        static let undecided: Int = 0x40
        static let otherAccount: Int = 0x80
        static let countedElsewhere: Int = 0x800
        /// From state version 9 on.
        static let waitsForTies: Int = 0x8000
        static let canWrite: Int = 0x1_0000
        static let cannotWrite: Int = 0x2_0000
        /// From state version 16 on.
        static let leftUnconfirmed: Int = 0x4_0000
        /// From state version 17 on.
        static let disputed: Int = 0x8_0000

        /// The bit for a platform. The first platform is stored as no bit.
        static func of(_ platform: Platform) -> Int {
            switch platform {
            case .x: 0
            case .bluesky: 0x10
            }
        }

        static func waits(for question: Question) -> Int { 0x100 << question.number }
        /// From state version 8 on.
        static func failed(_ question: Question) -> Int { 0x1000 << question.number }
    }

    package private(set) var proxy: Int

    package init(proxy: Int) { self.proxy = proxy }

    /// The row's id differs from the id that is stored for its name, so the row can get no answer.
    package static let otherAccount: Standing = Standing(proxy: Bit.failed | Bit.otherAccount)

    /// An alias of the user is in the dataset too, and stands for the account.
    package static let countedElsewhere: Standing = Standing(proxy: Bit.countedElsewhere)

    /// An account whose questions are all answered, without a verdict.
    package init(on platform: Platform) { proxy = Bit.of(platform) }

    package mutating func noteMissingTies(hasFailed: Bool) { proxy |= hasFailed ? Bit.failed : Bit.waitsForTies }

    package var platform: Platform { Platform.allCases.first { proxy & Bit.of($0) != 0 } ?? .first }
    /// The account's current verdict for `dm`.
    package var verdict: Verdict? {
        get { Verdict(rawValue: UInt8(proxy & Bit.verdict)) }
        set { proxy = proxy & ~Bit.verdict | Int(newValue?.rawValue ?? 0) }
    }
    /// Whether one of the dataset's senders can write to it; `nil` if that is not known.
    package var canWrite: Bool? {
        get { proxy & Bit.canWrite != 0 ? true : proxy & Bit.cannotWrite != 0 ? false : nil }
        set {
            proxy &= ~(Bit.canWrite | Bit.cannotWrite)
            if let newValue { proxy |= newValue ? Bit.canWrite : Bit.cannotWrite }
        }
    }
    /// Whether the account has its verdict, but its ties with the senders are not read yet.
    package var waitsForTies: Bool { proxy & Bit.waitsForTies != 0 }
    package func hasFailed(_ question: Question) -> Bool { isOtherAccount || proxy & Bit.failed(question) != 0 }
    package var hasAnyFailed: Bool { proxy & Bit.failed != 0 }
    package func waits(for question: Question) -> Bool { proxy & Bit.waits(for: question) != 0 }
    package var waitsForQuestion: Bool { Question.allCases.contains(where: waits) }
    package var isWaiting: Bool { waitsForQuestion || waitsForTies }
    /// Nothing waits, and a question has failed.
    package var isFailed: Bool { !isWaiting && proxy & Bit.failed != 0 }
    package var isDone: Bool { !isWaiting && !isFailed }
    /// Whether a result waits for another client to confirm it.
    package var needsSecondClient: Bool { proxy & Bit.undecided != 0 }
    /// Whether a question has failed with a result that vouching could still make count.
    package var isLeftUnconfirmed: Bool { proxy & Bit.leftUnconfirmed != 0 }
    /// Whether a question waits, or has failed, with results that differ.
    package var isDisputed: Bool { proxy & Bit.disputed != 0 }
    package var isOtherAccount: Bool { proxy & Bit.otherAccount != 0 }

    /// Notes a question that has failed.
    ///
    /// - Parameter inDetail: whether to store which one it is.
    package mutating func noteFailure(of question: Question, inDetail: Bool) {
        proxy |= Bit.failed | (inDetail ? Bit.failed(question) : 0)
    }

    package mutating func noteLeftUnconfirmed() { proxy |= Bit.leftUnconfirmed }

    package mutating func noteDispute() { proxy |= Bit.disputed }

    package mutating func noteWait(for question: Question, isUndecided: Bool) {
        proxy |= Bit.waits(for: question) | (isUndecided ? Bit.undecided : 0)
    }

    package var columnValue: Int { proxy }

    package init?(columnValue: Int) {
        self.init(proxy: columnValue)
        guard proxy >= 0, proxy & Bit.verdict == 0 || verdict != nil else { return nil }
    }
}

/// The counts of a dataset, in one shard or in all. They are kept up to date, so reading them takes constant time.
package struct DatasetProgress: Hashable, Sendable, PackedRecord {
    package var rows: Int = 0
    package var invalid: Int = 0
    /// Rows that were left out because their accounts are blocked.
    package var blocked: Int = 0
    /// The number of distinct accounts with each standing.
    private var standings: [Standing: Int] = [:]

    package init() {}

    package func accounts(where matches: (Standing) -> Bool = { _ in true }) -> Int {
        standings.reduce(0) { $0 + ($1.key != .countedElsewhere && matches($1.key) ? $1.value : 0) }
    }

    package var byVerdict: [VerdictCount] {
        Verdict.allCases.map { verdict in VerdictCount(verdict: verdict, count: accounts { $0.verdict == verdict }) }
            .filter { $0.count > 0 }
    }

    package mutating func count(_ standing: Standing, _ change: Int) {
        let count: Int = standings[standing, default: 0] + change
        standings[standing] = count == 0 ? nil : count
    }

    package mutating func add(_ other: DatasetProgress) {
        rows += other.rows
        invalid += other.invalid
        blocked += other.blocked
        standings.merge(other.standings, uniquingKeysWith: +)
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var progress = Self()
        progress.rows = try coder.next(\.rows)
        progress.invalid = try coder.next(\.invalid)
        progress.blocked = try coder.next(\.blocked)
        // Sorted, so that all replicas store the same bytes.
        for standing in try coder.next({ $0.standings.keys.sorted { $0.proxy < $1.proxy } }) {
            progress.standings[standing] = try coder.next { $0.standings[standing] ?? 0 }
        }
        return progress
    }
}
