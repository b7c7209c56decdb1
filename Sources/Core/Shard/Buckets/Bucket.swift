import ShardMessages
import ShardStore
import Values

/// A range of one queue's tasks that is handed out as a whole: one row, whatever its size.
struct Bucket {
    /// The raw values are stored: add cases, never renumber them.
    enum State: Int64, ColumnProxy { case ready = 1, leased = 2, closed = 3 }

    /// The key of the first task. It also identifies the bucket.
    var first: TaskKey
    var state: State
    /// Leases that expired under proven clients.
    var attempts = 0
    /// Leases that expired under unproven clients. When the bucket is set apart, the count restarts at 0 and then also
    /// includes leases that such clients give back.
    var unproven = 0
    /// How often a proven client gave the bucket back. For a held bucket, see ``HeldWait``.
    var returned = 0
    /// When the bucket was set apart: since then its users are leased one by one. `nil` if they are leased together.
    var isolatedSince: Timestamp?
    /// Leases whose reports were complete, but left positions that wait for another client.
    var rounds = 0
    /// Agreeing observations that make a verdict; the service's setting when the bucket was formed.
    var redundancy: Int
    /// Some of its tasks have an earlier task of the same user.
    var hasEarlier: Bool
    /// Whether a waiting position already has an observation, in this bucket or in the one it was moved from.
    var observed = false
    /// Whether it is known to have renamed users, or users without a name. It is then kept from clients that do not ask by id.
    var needsID: Bool = false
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

    /// A byte for each position: 1 if it waits, or else 0.
    var waitingMask: [UInt8] { outcomes.map { PositionOutcome(byte: $0).isWaiting ? 1 : 0 } }

    /// Whether its waiting users have no attempts or observations from earlier leases.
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

/// The users of one bucket, by position: read once when it is granted, so that a report maps names to positions without
/// reading a row.
final class BucketUsers {
    struct Entry {
        var uid: Int64
        /// `nil`: deleted.
        var user: UserReference?
    }

    let entries: [Entry]
    private var places: [ScreenName: Int]?
    /// Keeps the result of ``BucketStore/formerNames(among:)``.
    var formerNames: [ScreenName: Int]?

    init(_ entries: [Entry]) { self.entries = entries }

    /// Shows `id:ID` for each variant of it, unless two users would then have the same name.
    init(showing entries: [Entry]) {
        var entries: [Entry] = entries
        var taken: Set<ScreenName> = Set(entries.compactMap(\.user?.screenName))
        for index in entries.indices {
            guard let shown = entries[index].user?.screenName.withoutVariant, taken.insert(shown).inserted else {
                continue
            }
            entries[index].user?.screenName = shown
        }
        self.entries = entries
    }

    /// The position of a name. Reports usually follow the bucket's order, so `hint` is tried first. An index is built
    /// only when that fails.
    func position(of name: ScreenName, hint: Int) -> Int? {
        if hint < entries.count, entries[hint].user?.screenName == name { return hint }
        if let places { return places[name] }
        var made: [ScreenName: Int] = [:]
        made.reserveCapacity(entries.count)
        for (position, entry) in entries.enumerated() {
            if let user = entry.user { made[user.screenName] = position }
        }
        places = made
        return made[name]
    }
}

/// An LRU cache of the users of buckets. The tables of users and of known answers empty it when a name or an id changes.
final class BucketCache {
    private var users: [TaskKey: (users: BucketUsers, used: Int)] = [:]
    private var clock = 0

    func find(_ first: TaskKey) -> BucketUsers? {
        guard let found = users[first] else { return nil }
        clock += 1
        users[first] = (found.users, clock)
        return found.users
    }

    func keep(_ first: TaskKey, _ found: BucketUsers) {
        clock += 1
        users[first] = (found, clock)
        guard users.count > Limits.cachedBuckets else { return }
        if let oldest = users.min(by: { $0.value.used < $1.value.used }) { users[oldest.key] = nil }
    }

    func forget(_ first: TaskKey) { users[first] = nil }

    func forgetAll() { users = [:] }
}

/// The state of one position of a bucket, in one byte. The values are stored and never change their meaning.
///
/// The low six bits:
/// - 0: waiting.
/// - A verdict's raw value: done.
/// - A verdict's raw value plus 0x10: a conditional verdict; waits for another client.
/// - 0x17: an account mismatch; waits for another client.
/// - 0x18: a mismatch that is outdated because the account id was corrected.
/// - 0x1E: a known answer. It is no task of the list, and counts as deleted once it has a result or its lease ends.
/// - 0x1F: reopened by a revert while the bucket is leased; waits for the next lease.
/// - 0x20: moved. 0x21: deleted.
/// - 0x22 plus the raw value of a ``TaskFailure``: failed.
/// - 0x3F: withdrawn, because no reason for the task is left.
///
/// The two high bits, ``reported`` and ``raised``, describe a waiting position under the current lease.
struct PositionOutcome: Equatable {
    private(set) var byte: UInt8

    init(byte: UInt8) { self.byte = byte }

    static let waiting = PositionOutcome(byte: 0)
    static let reopened = PositionOutcome(byte: reopenedCode | reportedBit)
    static let known = PositionOutcome(byte: 0x1E)
    static let moved = PositionOutcome(byte: 0x20)
    static let deleted = PositionOutcome(byte: 0x21)
    static let withdrawn: PositionOutcome = PositionOutcome(byte: 0x3F)

    static func verdict(_ verdict: Verdict) -> PositionOutcome { PositionOutcome(byte: verdict.rawValue) }

    static func failed(_ failure: TaskFailure) -> PositionOutcome {
        PositionOutcome(byte: failedCode + failure.rawValue)
    }

    private static let failedCode: UInt8 = 0x22
    private static let conditionalBit: UInt8 = 0x10
    /// This code and the next lie in the range of conditional verdicts, so they count as waiting.
    private static let mismatchCode: UInt8 = 0x17
    private static let outdatedCode: UInt8 = 0x18
    private static let reopenedCode: UInt8 = 0x1F
    private static let reportedBit: UInt8 = 0x40
    private static let raisedBit: UInt8 = 0x80
    /// A bit for each value that ``core`` can have.
    private static let cores: UInt64 = {
        let verdicts: [UInt8] = Verdict.allCases.flatMap { [$0.rawValue, conditionalBit | $0.rawValue] }
        let others: [PositionOutcome] =
            [.waiting, .reopened, .known, .moved, .deleted, .withdrawn] + TaskFailure.allCases.map(failed)
        return (verdicts + others.map(\.core) + [mismatchCode, outdatedCode]).reduce(0) { $0 | 1 << $1 }
    }()

    /// Whether every byte is an outcome.
    static func areValid(_ bytes: [UInt8]) -> Bool {
        bytes.reduce(UInt64(0)) { $0 | 1 &<< UInt64(PositionOutcome(byte: $1).core) } & ~cores == 0
    }

    private var core: UInt8 { byte & 0x3F }

    /// Whether the position is not finished, moved or deleted.
    var isWaiting: Bool { core == 0 || core & 0x30 == Self.conditionalBit }

    /// Whether the position is waiting and the live lease has not reported it yet.
    var isOpen: Bool { isWaiting && byte & Self.reportedBit == 0 }

    /// Whether the live lease may report the position. It may after an account mismatch too, so that the client can
    /// correct the id that it reported.
    var acceptsRow: Bool { isOpen || isMismatched || isOutdated || isKnown }

    /// Why the task failed; `nil` if it did not.
    var failure: TaskFailure? { core < Self.failedCode ? nil : TaskFailure(rawValue: core - Self.failedCode) }

    /// Whether the position is waiting and the last report named a different account id.
    var isMismatched: Bool { core == Self.mismatchCode }

    /// Whether the position is waiting and its mismatch is outdated: an operator corrected the account id after the
    /// live lease was granted.
    var isOutdated: Bool { core == Self.outdatedCode }

    /// Whether a revert opened the position again under the live lease, which must not report it.
    var isReopened: Bool { core == Self.reopenedCode }

    /// Whether the position is a known answer without a result. It is ``reported`` after an account mismatch.
    var isKnown: Bool { core == Self.known.byte }

    /// The final verdict, if there is one.
    var verdict: Verdict? { Verdict(rawValue: core) }

    /// Whether the live lease reported the position, which still needs another client's result.
    var reported: Bool {
        get { byte & Self.reportedBit != 0 }
        set { byte = newValue ? byte | Self.reportedBit : byte & ~Self.reportedBit }
    }

    /// To be moved to the urgent lane if its lease ends without a verdict.
    var raised: Bool {
        get { byte & Self.raisedBit != 0 }
        set { byte = newValue ? byte | Self.raisedBit : byte & ~Self.raisedBit }
    }

    /// Records that the live lease found a different account. The position keeps waiting.
    mutating func makeMismatched() { byte = byte & Self.raisedBit | Self.reportedBit | Self.mismatchCode }

    /// Records an outdated mismatch. The position counts as reported by the live lease and keeps waiting.
    mutating func makeOutdated() { byte = byte & Self.raisedBit | Self.reportedBit | Self.outdatedCode }

    /// Clears a mismatch. The position keeps waiting.
    mutating func dismissMismatch() {
        if isMismatched || isOutdated { byte &= Self.raisedBit }
        if isKnown { reported = false }
    }

    /// Clears the state of the ended lease, so that the position can be leased again.
    mutating func endLease() {
        if isOutdated || isReopened { byte &= Self.raisedBit }
        reported = false
    }

    /// Records a conditional verdict. The position keeps waiting.
    mutating func makeConditional(_ verdict: Verdict) {
        byte = byte & (Self.reportedBit | Self.raisedBit) | Self.conditionalBit | verdict.rawValue
    }
}
