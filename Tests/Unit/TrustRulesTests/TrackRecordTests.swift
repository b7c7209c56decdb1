import Coding
import Testing
import TrustRules
import Values

@Suite("A track record turns evidence into trust or quarantine")
struct TrackRecordTests {
    /// A client's leases, granted at the times 1, 2, 3 and so on. Client 1 is its ally, and trust needs 100 results.
    private struct Career {
        var record = TrackRecord(service: .dmcheck)
        var regime: Regime = .crowd(Crowd())
        var quarantined: Set<ClientID> = []
        private var known = Agreement()
        private var leases: Int = 0

        mutating func add(
            _ verdicts: Agreement = Agreement(), known: Agreement = Agreement(), accusers: [UInt64] = []
        ) -> TrackRecord.Finding? {
            leases += 1
            self.known += known
            var evidence = Evidence(service: .dmcheck)
            (evidence.granted, evidence.independentClients) = (time(leases), 3)
            (evidence.withVerdicts, evidence.withKnown, evidence.accusers) = (verdicts, known, accusers.map(client))
            let background = TrackRecord.Background(
                settings: ServiceSettings(), known: self.known, partners: [partner(1, right: 100)],
                trusted: clients(1...9), quarantined: quarantined)
            return record.add(evidence, under: regime, background)
        }
    }

    private struct Lease {
        var wrong: Int
        var accusers: [UInt64] = []
        var regime: Regime = .crowd(Crowd())
    }

    private static let vouched: Regime = .vouched(Vouched(rootCredit: 100, crew: nil))
    private static let split: Regime = .smallCrew(crew(of: 4, Rivalry(allies: 1, opponents: 2, disagreements: 10)))

    private static let findings: [Case<Lease, TrackRecord.Finding?>] = [
        Case("three errors", Lease(wrong: 3), nil),
        Case("four end the trust", Lease(wrong: 4), .trustLost(since: time(1))),
        Case("one beside a vouched client", Lease(wrong: 1, regime: vouched), nil),
        Case("two beside it", Lease(wrong: 2, regime: vouched), .trustLost(since: time(1))),
        Case("witnesses without a proof", Lease(wrong: 6, accusers: [2, 3]), .trustLost(since: time(1))),
        Case("a proof without enough witnesses", Lease(wrong: 50, accusers: [2]), .trustLost(since: time(1))),
        Case("a proof with witnesses", Lease(wrong: 7, accusers: [2, 3]), .unreliable(since: time(1))),
        Case("an ally that accuses is no ally", Lease(wrong: 7, accusers: [1]), .unreliable(since: time(1))),
        Case("a split crew", Lease(wrong: 1, regime: split), .trustLost(since: time(1))),
        Case("half of it", Lease(wrong: 50, accusers: [2, 3], regime: split), .trustLost(since: time(1))),
    ]

    @Test("a trusted client's next lease", arguments: findings)
    private func finding(_ row: Case<Lease, TrackRecord.Finding?>) {
        var career = Career()
        #expect(career.add(results(right: 100)) == .trusted)
        career.regime = row.given.regime
        #expect(career.add(results(wrong: row.given.wrong), accusers: row.given.accusers) == row.expected)
        #expect(career.record.isTrusted == (row.expected == nil))
    }

    @Test("after a suspicion, all credit must be earned again")
    func creditIsLost() {
        var career = Career()
        let leases: [Agreement] = [results(right: 500), results(wrong: 4), results(right: 99), results(right: 1)]
        #expect(leases.map { career.add($0) } == [.trusted, .trustLost(since: time(1)), nil, .trusted])
    }

    @Test("accusers are forgotten once the excess is paid off")
    func accusersExpire() {
        var career = Career()
        _ = career.add(results(wrong: 1), accusers: [2, 3])
        #expect(career.add(results(right: 100)) == .trusted)
        #expect(career.add(results(wrong: 50), accusers: [4]) == .trustLost(since: time(2)))
    }

    @Test("an unreliable client is found out once, and cannot work its way back")
    func unreliableStays() {
        var career = Career()
        #expect(career.add(results(wrong: 5), accusers: [2, 3]) == .unreliable(since: time(0)))
        #expect(career.add(results(right: 1000)) == nil)
        #expect(career.record.isUnreliable && !career.record.isTrusted)
    }

    @Test(
        "it is a victim if most of its four accusers are found out",
        arguments: [([2, 3], false), ([2, 3, 4], true)] as [([UInt64], Bool)])
    func victim(foundOut: [UInt64], isVictim: Bool) {
        var career = Career()
        _ = career.add(results(wrong: 10), accusers: [2, 3, 4, 5])
        #expect(career.record.isAccused(mostlyBy: clients(foundOut), excused: 0) == isVictim)
    }

    @Test("wrong known answers stand, unless all came from fallen roots", arguments: [(9, false), (10, true)])
    func victimOfRoot(excused: Int, isVictim: Bool) {
        var career = Career()
        _ = career.add(known: results(wrong: 10), accusers: [2])
        #expect(career.record.isAccused(mostlyBy: [client(2)], excused: excused) == isVictim)
    }

    @Test("a dismissed accuser takes its disagreements along", arguments: [false, true])
    func dismissal(isDismissed: Bool) {
        var career = Career()
        _ = career.add(results(wrong: 50), accusers: [2])
        career.quarantined = [client(2)]
        if isDismissed { career.record.dismissAccusers(among: career.quarantined, settings: ServiceSettings()) }
        #expect(career.add(results(right: 100)) == (isDismissed ? .trusted : nil))
    }

    @Test("a record without a period is refused")
    func noPeriod() {
        #expect(throws: CodingError.self) { try ComparedLeases(encoded: [Int]().encoded()) }
    }

    private static let supports: [Case<Support, (isBorrowed: Bool, isCollusion: Bool)>] = [
        Case("enough of its own", Support(own: 100, borrowed: 100), (false, false)),
        Case("half is borrowed", Support(own: 99, borrowed: 50), (true, false)),
        Case("less than half", Support(own: 48, borrowed: 49), (false, true)),
        Case(
            "known answers are its own",
            Support(known: 60, partners: [partner(1, right: 40), partner(2, right: 101)], quarantined: [client(2)]),
            (false, true)),
    ]

    @Test("the support of a client whose partners are quarantined", arguments: supports)
    func support(_ row: Case<Support, (isBorrowed: Bool, isCollusion: Bool)>) {
        #expect((row.given.isTrustBorrowed(trustAfter: 100), row.given.isCollusion) == row.expected)
    }
}
