import AnswerRules
import Testing
import Values

@Suite("Which earlier checks are reused")
struct FreshnessTests {
    private func time(_ seconds: Int) -> Timestamp { Timestamp(milliseconds: Int64(seconds) * 1000) }

    /// The question is asked at second 100.
    static let cases: [(maxAge: Int?, recheck: Int?, checkedAt: Int, isFresh: Bool)] = [
        (nil, nil, 0, true), (10, nil, 91, true), (10, nil, 90, false), (0, nil, 100, false), (0, nil, 101, true),
        (nil, 50, 50, false), (nil, 50, 51, true), (10, 50, 60, false), (90, 50, 40, false), (90, 50, 60, true),
    ]

    @Test(arguments: cases)
    func age(maxAge: Int?, recheck: Int?, checkedAt: Int, isFresh: Bool) {
        let rule = Freshness(maxAgeSeconds: maxAge, askedAt: time(100), recheckedUpTo: recheck.map(time))
        #expect(rule.accepts(time(checkedAt)) == isFresh)
    }

    @Test(arguments: [(99, true, true), (100, true, false), (99, false, false)])
    func missingFromAGroup(checkedAt: Int, showedProfile: Bool, needsCheck: Bool) {
        let found = Freshness.needsCheck(
            afterReadingAt: time(100), checkedAt: time(checkedAt), showedProfile: showedProfile)
        #expect(found == needsCheck)
    }
}
