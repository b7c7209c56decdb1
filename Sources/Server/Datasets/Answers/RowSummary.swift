import AnswerRules
import ShardMessages
import Values

/// All that a ``RowFilter`` reads of a row but its cells. The console's copy of a table stores it for each row.
struct RowSummary: Sendable {
    let verdict: Verdict?
    /// By the platform's rules, whatever the organiser has marked.
    let canWrite: Bool?
    /// See ``AnswerRow/isReachable``.
    let isReachable: Bool
    /// Whether it is ticked in its own dataset.
    let isContacted: Bool
    /// The dates as they are shown.
    let changedAt: Timestamp?, leftAt: Timestamp?
    /// One bit for each flag, because a view goes through a million rows.
    let flagBits: Int
    /// See ``AnswerRow/accountHash``.
    let accountHash: Int?
    /// See ``AnswerRow/isOwnCheck``.
    var isOwnCheck: Bool = false

    private static let bits: [AnswerFlag: Int] = Dictionary(
        uniqueKeysWithValues: AnswerFlag.allCases.enumerated().map { ($1, 1 << $0) })

    private static let unknownWordBit: Int = 1 << AnswerFlag.allCases.count

    /// Whether 0.11.0 stored the row with a word that may be a refusal.
    var hasUnknownWord: Bool { flagBits & Self.unknownWordBit != 0 }

    func has(_ flag: AnswerFlag) -> Bool { flagBits != 0 && flagBits & Self.bits[flag, default: 0] != 0 }
}

extension RowSummary {
    init(_ row: AnswerRow) {
        self.init(
            verdict: row.answer?.verdict, canWrite: row.platformReach.canWrite, isReachable: row.isReachable,
            isContacted: row.contact.note.contactedAt != nil, changedAt: row.lastChange.at?.onCalendar,
            leftAt: row.leftAt?.time?.onCalendar,
            flagBits: row.flags.reduce(row.remarks.unknownFlag == nil ? 0 : Self.unknownWordBit) {
                $0 | Self.bits[$1, default: 0]
            },
            accountHash: row.accountHash, isOwnCheck: row.isOwnCheck)
    }
}
