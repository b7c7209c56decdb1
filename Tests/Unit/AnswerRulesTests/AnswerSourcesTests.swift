import AnswerRules
import Testing
import Values

/// An answer with nothing but what the rules read.
struct Found: CheckedAnswer, Equatable, Sendable {
    var verdict: Verdict?
    var since: Timestamp?
    var previousVerdict: Verdict?
    var checkedAt: Timestamp?
    var flags: Set<AnswerFlag> = []

    func flagged(_ flags: AnswerFlag...) -> Found {
        var found: Found = self
        found.flags = Set(flags)
        return found
    }
}

func day(_ number: Int) -> Timestamp { Timestamp(milliseconds: 0).adding(seconds: number * 86_400) }

@Suite("Which answer wins: the look-up's, the page's or the earlier table's")
struct AnswerSourcesTests {
    struct Case: Sendable, CustomTestStringConvertible {
        let rule: String
        var questions: [Question] = [.dm, .followers]
        var lookUp: Found?
        var wholePage: Found?
        var pageEntry: Found?
        var earlier: Found?
        var isEarlierWhole: Bool = true
        var isLimitReached: Bool = false
        let winner: AnswerSources<Found>.Winner

        var testDescription: String { rule }
    }

    static let old: Found = Found(verdict: .unknown, since: day(1), previousVerdict: .dm, checkedAt: day(2))
    static let page: Found = Found(verdict: .nonDM, checkedAt: day(3), flags: [.followingOnly])
    static let fresh: Found = Found(verdict: .dm, checkedAt: day(4))
    static let listOnly: Found = Found(checkedAt: day(4), flags: [.failed])
    static let failed: Found = Found(flags: [.failed])
    static let waiting: Found = Found(flags: [.notChecked])

    static let cases: [Case] = [
        Case(rule: "no source, no answer", winner: .lookUp),
        Case(rule: "a look-up beats both others", lookUp: fresh, wholePage: page, earlier: old, winner: .lookUp),
        Case(rule: "a page beats the table", wholePage: page, earlier: old, winner: .page(page)),
        Case(rule: "a whole page hides a failure", lookUp: failed, wholePage: page, winner: .page(page)),
        Case(rule: "an entry replaces no verdict", lookUp: fresh, pageEntry: page, winner: .lookUp),
        Case(
            rule: "an entry gives a missing verdict", lookUp: listOnly, pageEntry: page,
            winner: .lookUpWithPageVerdict(page.flagged(.failed, .followingOnly))),
        Case(rule: "an entry without a verdict adds nothing", lookUp: failed, pageEntry: Found(), winner: .lookUp),
        Case(
            rule: "an entry gives no verdict unasked", questions: [.followers], lookUp: listOnly, pageEntry: page,
            winner: .lookUp),
        Case(
            rule: "opting out cancels the entry", lookUp: listOnly.flagged(.optedOut), pageEntry: page,
            winner: .lookUpWithoutPage),
        Case(rule: "a row without a look-up keeps its answer", earlier: old, winner: .earlier(old)),
        Case(
            rule: "so does a row beyond the limit", lookUp: waiting, earlier: old, isLimitReached: true,
            winner: .earlier(old)),
        Case(
            rule: "an incomplete answer beyond the limit is flagged", lookUp: waiting, earlier: old,
            isEarlierWhole: false, isLimitReached: true, winner: .earlierAsFallback(old.flagged(.notChecked))),
        Case(
            rule: "the limit hides no failure", lookUp: failed, earlier: old, isLimitReached: true,
            winner: .earlierAsFallback(old.flagged(.failed))),
        Case(
            rule: "today's gap replaces the earlier one", lookUp: waiting, earlier: old.flagged(.failed, .renamed),
            isEarlierWhole: false, winner: .earlierAsFallback(old.flagged(.notChecked, .renamed))),
        Case(
            rule: "an interrupted look-up is flagged", lookUp: waiting, earlier: old,
            winner: .earlierAsFallback(old.flagged(.notChecked))),
        Case(
            rule: "an earlier verdict brings its history, and only its own flags", lookUp: listOnly,
            earlier: old.flagged(.conditional, .listShort),
            winner: .lookUpWithEarlierVerdict(old.flagged(.failed, .conditional))),
        Case(
            rule: "a new verdict outlasts a failed list", lookUp: fresh.flagged(.failed), earlier: old, winner: .lookUp),
        Case(
            rule: "the table gives no verdict unasked", questions: [.followers], lookUp: listOnly, earlier: old,
            winner: .lookUp),
        Case(rule: "a failure alone stays a failure", lookUp: failed, winner: .lookUp),
    ]

    @Test(arguments: cases)
    func winner(_ row: Case) {
        var sources = AnswerSources<Found>(questions: row.questions)
        sources.lookUp = row.lookUp
        sources.wholePage = row.wholePage
        sources.pageEntry = row.pageEntry
        sources.earlier = row.earlier
        sources.isEarlierWhole = row.isEarlierWhole
        sources.isLimitReached = row.isLimitReached
        #expect(sources.winner == row.winner)
    }
}
