import AnswerRules
import CommandIO
import Datasets
import ShardMessages
import Tables
import Values

import struct CheckClient.AccountProfile

/// A few answers as a small table for a terminal.
struct ReadableAnswers {
    private typealias Column = (heading: String, cell: (AnswerRow) -> String)

    /// Names and bios are truncated to these lengths, in code points. An output file has the full texts.
    private static let nameLength: Int = 24, bioLength: Int = 40

    private let questions: [Question]
    private let hasDetails: Bool
    private let hasSenders: Bool

    init(to source: SourceOptions) {
        questions = source.questions
        hasDetails = source.details
        hasSenders = source.hasSenders
    }

    func text(of rows: [AnswerRow], accountColumn: Int = 0) -> String {
        var columns: [Column] = [("ACCOUNT", { $0.ownCells.dropFirst(accountColumn).first?.text ?? "" })]
        if hasSenders {
            columns += [
                ("CAN WRITE", { Reach.word(for: $0.reach.canWrite) }), ("WHY", { $0.reach.why?.rawValue ?? "" }),
            ]
        }
        for question in questions { columns += Self.columns(of: question) }
        if rows.contains(where: { !Self.notes(on: $0).isEmpty }) { columns.append(("FLAGS", Self.notes)) }
        if hasDetails {
            columns += [
                ("FOLLOWER COUNT", { $0.profile?.followersCount.map(String.init) ?? "" }),
                ("NAME", { Self.shortened($0.profile?.displayName, to: Self.nameLength) }),
                ("BIO", { Self.shortened($0.profile?.bio, to: Self.bioLength) }),
            ]
        }
        var table = TextTable(header: columns.map(\.heading))
        return table.lines(rows.map { row in columns.map { $0.cell(row) } }).map { $0 + "\n" }.joined()
    }

    private static func columns(of question: Question) -> [Column] {
        switch question {
        case .dm: [("VERDICT", { $0.answer?.verdict?.name ?? "" }), ("ACCEPTS MESSAGES", meaning)]
        case .followings: [("FOLLOWINGS", { $0.answer?.followings.map(String.init) ?? "" })]
        case .followers: [("FOLLOWERS", { $0.answer?.followers.map(String.init) ?? "" })]
        }
    }

    private static func meaning(of row: AnswerRow) -> String {
        switch row.answer?.verdict {
        case .dm: row.flags.contains(.conditional) ? "from you, perhaps not from others" : "from anybody"
        case .nonDM: row.flags.contains(.followingOnly) ? "only from accounts that it follows" : "not from strangers"
        case .protected: row.flags.contains(.optedOut) ? "not shown: it has opted out" : "not from strangers"
        case .nonexistent: "there is no such account"
        case .suspended: "it is suspended"
        case .unknown, .listed, .skipped, nil: row.flags.contains(.invalid) ? "not a valid account name" : "not known"
        }
    }

    /// The flags that the column with the verdict's meaning does not already express.
    private static func notes(on row: AnswerRow) -> String {
        (row.answer?.verdict == nil ? row.flags : row.flags.subtracting([.followingOnly, .conditional, .optedOut])).text
    }

    private static func shortened(_ text: String?, to length: Int) -> String {
        let line: String = (text ?? "").split(whereSeparator: \.isWhitespace).joined(separator: " ")
        return line.unicodeScalars.count > length ? String(line.unicodeScalars.prefix(length - 1)) + "…" : line
    }
}
