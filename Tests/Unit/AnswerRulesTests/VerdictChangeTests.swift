import AnswerRules
import Testing
import Values

@Suite("Which change of a verdict wins: the earlier table's or the checks'")
struct VerdictChangeTests {
    struct Case: Sendable, CustomTestStringConvertible {
        let rule: String
        let table: EarlierVerdict
        let answer: Found
        var change: VerdictChange = VerdictChange()
        var keepsCells: Bool = false

        var testDescription: String { rule }
    }

    /// A table of day 5.
    static func table(_ verdict: String, changedAt: String = "", from previous: String = "") -> EarlierVerdict {
        EarlierVerdict(verdict: verdict, checkedAt: day(5).text, changedAt: changedAt, previousVerdict: previous)
    }

    static func dm(since: Int = 8, from previous: Verdict? = nil, checkedAt: Int = 9) -> Found {
        Found(verdict: .dm, since: day(since), previousVerdict: previous, checkedAt: day(checkedAt))
    }

    static let changed: EarlierVerdict = table("dm", changedAt: day(2).text, from: "non_dm")

    static let cases: [Case] = [
        Case(rule: "a first verdict is no change", table: table(""), answer: dm()),
        Case(
            rule: "another verdict than the table's is one", table: table("non_dm"), answer: dm(),
            change: VerdictChange(at: day(8), from: .nonDM)),
        Case(rule: "unless it is older than the table", table: table("non_dm"), answer: dm(since: 3, checkedAt: 4)),
        Case(
            rule: "the same verdict keeps the table's change", table: changed, answer: dm(since: 3, from: .suspended),
            change: VerdictChange(at: day(2), from: .nonDM)),
        Case(
            rule: "a change after the table wins", table: changed, answer: dm(from: .suspended),
            change: VerdictChange(at: day(8), from: .suspended)),
        Case(
            rule: "an older change wins if the table has none", table: table("dm"),
            answer: dm(since: 3, from: .suspended), change: VerdictChange(at: day(3), from: .suspended)),
        Case(
            rule: "a row without a verdict saves the table's", table: changed, answer: Found(),
            change: VerdictChange(from: .dm)),
        Case(
            rule: "the saved verdict counts in the next check", table: table("", from: "non_dm"), answer: dm(),
            change: VerdictChange(at: day(8), from: .nonDM)),
        Case(
            rule: "an unreadable date stays", table: table("dm", changedAt: "last May", from: "non_dm"), answer: dm(),
            keepsCells: true),
        Case(
            rule: "a change stays if its verdict was deleted", table: table("", changedAt: day(2).text, from: "non_dm"),
            answer: dm(), keepsCells: true),
    ]

    @Test(arguments: cases)
    func lastChange(_ row: Case) {
        let change: VerdictChange = row.table.lastChange(beside: row.answer)
        #expect(change == row.change)
        #expect(row.table.keepsCells(beside: row.answer.verdict, lastChange: change) == row.keepsCells)
    }
}
