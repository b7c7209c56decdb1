import Coding
import Datasets
import ShardMessages
import Tables
import Testing
import Values

@Suite("The columns of an answer table")
struct AnswerTableTests {
    private static let days = (1...4).map { "2026-01-0\($0)T00:00:00.000Z" }

    @Test("only the asked questions have columns, and the owner's headings stay")
    func headings() {
        #expect(
            AnswerTable(ownHeadings: ["handle", "verdict", "flags", "dmcheck_flags"], questions: [.dm]).headings == [
                "handle", "verdict", "flags", "dmcheck_flags", "accountID", "currentName", "dmcheck_verdict",
                "checkedAt", "changedAt", "previousVerdict", "dmcheck_dmcheck_flags",
            ])
        #expect(
            AnswerTable(ownHeadings: ["a"], questions: [.followers]).headings
                == ["a", "accountID", "currentName", "followers", "checkedAt", "flags"])
    }

    /// The earlier table was checked on day 2, and this check is of day 4.
    @Test(
        "an earlier answer table counts as a check",
        arguments: [
            (["dm", "", ""], Verdict.dm, ["", ""]),
            (["dm", "", ""], .nonDM, [days[3], "dm"]),
            (["dm", days[0], "suspended"], .dm, [days[0], "suspended"]),
            (["dm", days[0], "suspended"], .nonDM, [days[3], "dm"]),
            (["dm", "", ""], nil, ["", "dm"]),
            (["", "", "dm"], .nonDM, [days[3], "dm"]),
            (["", "", "dm"], .dm, ["", ""]),
            (["=cmd()", "soon", "x"], .dm, ["", ""]),
        ] as [([String], Verdict?, [String])])
    func seeding(earlier: [String], verdict: Verdict?, expected: [String]) throws {
        var answer = AccountAnswer(user: UserReference(screenName: try #require(ScreenName("a"))))
        answer.verdict = verdict
        (answer.since, answer.checkedAt) = (Timestamp(Self.days[3]), Timestamp(Self.days[3]))
        let seed = EarlierAnswer(
            verdict: earlier[0], checkedAt: Self.days[1], changedAt: earlier[1], previousVerdict: earlier[2])
        let row = AnswerRow(ownCells: [], answer: answer, earlier: seed)
        #expect(AnswerTable(ownHeadings: [], questions: [.dm]).cells(of: row)[4...5].map(\.text) == expected)
    }

    @Test("a row that 0.11.0 stored with an unknown word is off the work list", arguments: ["refused", nil])
    func unknownWord(word: String?) throws {
        var stored = ByteWriter()
        stored.put([Cell("a")], EarlierAnswer?.none, RowLook(), false, [MergedValue](), [Int]())
        stored.put(false, false, ["refused"], word, 3)
        var answer = AccountAnswer(user: UserReference(screenName: try #require(ScreenName("a"))))
        answer.verdict = .dm
        let record = DatasetRecord(id: DatasetID(rawValue: 1), name: try #require(DatasetName("people")))
        let row = try AnswerRow(
            AnsweredRow(number: 0, cells: stored.bytes, answer: answer), of: record, groupColumn: nil)
        #expect(RowFilter(only: RowFilter.Answers("dm")).omission(of: row) == (word == nil ? nil : .unknownWord))
        #expect(RowFilter().keeps(row))
    }
}
