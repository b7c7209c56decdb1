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
    private var core: UInt8 { byte & 0x3F }

    /// Whether the position is not finished, moved or deleted.
    var isWaiting: Bool { core == 0 || core & 0x30 == Self.conditionalBit }

    /// Whether the position is waiting and the live lease has not reported it yet.
    var isOpen: Bool { isWaiting && byte & Self.reportedBit == 0 }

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
