import Testing
import TrustRules
import Values

@Suite("The excess counts recent disagreements beyond the allowed share")
struct ExcessTests {
    /// The leases are granted at the times 1, 2, 3 and so on.
    private func compared(_ leases: [Agreement]) -> ComparedLeases {
        var compared = ComparedLeases()
        for (index, lease) in leases.enumerated() { compared.add(lease, grantedAt: time(index + 1)) }
        return compared
    }

    /// In tenths of a result.
    private static let excesses: [Case<[Agreement], Int>] = [
        Case("nothing compared", [], 0),
        Case("as many errors as allowed", [results(right: 9, wrong: 1)], 0),
        Case("one more", [results(right: 8, wrong: 2)], 10),
        Case("an honest past hides nothing", [results(right: 1000), results(wrong: 5)], 45),
        Case("leases add up", [results(wrong: 2), results(wrong: 3)], 45),
        Case("later agreements pay it off in part", [results(wrong: 5), results(right: 20)], 25),
        Case("or in full", [results(wrong: 5), results(right: 45)], 0),
    ]

    @Test("with a minimum agreement of 90 %", arguments: excesses)
    func amount(_ row: Case<[Agreement], Int>) {
        #expect(compared(row.given).excess(over: 900_000).amount == row.expected * 100_000)
    }

    @Test("a late disagreement is weighed with the agreements of its own lease")
    func lateDisagreement() {
        var leases: ComparedLeases = compared([results(right: 18), results(right: 1)])
        leases.add(results(wrong: 2), grantedAt: time(1))
        #expect(leases.excess(over: 900_000).amount == 0)
    }

    @Test("only the newest 31 leases are weighed one by one", arguments: [(30, 60), (31, 0)])
    func oldLeases(later: Int, tenths: Int) {
        let leases: [Agreement] = [results(right: 1000), results(wrong: 10)]
        let excess: Excess = compared(leases + repeatElement(results(right: 1), count: later)).excess(over: 900_000)
        #expect(excess.amount == tenths * 100_000)
    }

    @Test(
        "a proof is 6 results, or 4 of a client that is mostly wrong",
        arguments: [
            (5_999_999, false, false), (6_000_000, false, true), (3_999_999, true, false), (4_000_000, true, true),
        ])
    func proof(amount: Int, isMostlyWrong: Bool, isProof: Bool) {
        #expect(Excess(amount: amount, start: 0).isProof(isMostlyWrong: isMostlyWrong) == isProof)
    }

    @Test(
        "a time is confirmed once enough results have agreed after it",
        arguments: [(10, 3), (11, 2), (30, 1), (31, 0)])
    func lastConfirmed(trustAfter: Int, since: Int) {
        let leases: ComparedLeases = compared(
            [Agreement](repeating: results(right: 10), count: 3) + [results(wrong: 5)])
        #expect(leases.lastConfirmed(before: leases.excess(over: 900_000).start, trustAfter: trustAfter) == time(since))
    }
}
