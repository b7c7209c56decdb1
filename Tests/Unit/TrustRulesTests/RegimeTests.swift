import Testing
import TrustRules
import Values

@Suite("In a crowd, fixed numbers of allies and accusers decide")
struct CrowdTests {
    private static let trust: [Case<Standing, Bool>] = [
        Case("one ally is enough among a few", standing(allies: 1), true),
        Case("but none is not", standing(), false),
        Case("one result too few", standing(credit: 99, allies: 1), false),
        Case("an open dispute takes credit", standing(disputes: 1, allies: 1), false),
        Case("as many allies as opponents", standing(allies: 2, opponents: 2), true),
        Case("more opponents", standing(allies: 2, opponents: 3), false),
        Case("two allies among eleven", standing(among: 11, allies: 2), true),
        Case("two allies among twelve", standing(among: 12, allies: 2), false),
        Case("three allies among twelve", standing(among: 12, allies: 3), true),
        Case("known answers replace allies", standing(among: 12, rightKnown: 100, opponents: 5), true),
        Case("too few known answers", standing(rightKnown: 99), false),
    ]

    @Test(arguments: trust)
    func earnsTrust(_ row: Case<Standing, Bool>) { #expect(Crowd().earnsTrust(row.given) == row.expected) }

    private static let witnesses: [Case<Standing, Int>] = [
        Case("trusted accusers outnumber the allies", standing(allies: 1), 2),
        Case("others must be two more", standing(allies: 1, areTrusted: false), 3),
        Case("and a majority", standing(among: 9, areTrusted: false), 5),
        Case("in a crowd, their trust does not matter", standing(among: 12), 6),
        Case("six are always enough", standing(allies: 20), 6),
    ]

    @Test(arguments: witnesses)
    func neededWitnesses(_ row: Case<Standing, Int>) { #expect(Crowd().neededWitnesses(row.given) == row.expected) }

    @Test("a wrong known answer is a witness", arguments: [(5, 0, false), (5, 1, true), (0, 6, true)])
    func isWitnessed(accusers: Int, wrongKnown: Int, expected: Bool) {
        #expect(Crowd().isWitnessed(standing(among: 12, wrongKnown: wrongKnown, accusers: accusers)) == expected)
    }

    @Test(arguments: [(0, 2, Camp.none), (0, 3, .contested), (3, 3, .none), (3, 4, .contested)])
    func camp(allies: Int, opponents: Int, expected: Camp) {
        #expect(Crowd().camp(of: Rivalry(allies: allies, opponents: opponents)) == expected)
    }
}

@Suite("In a small crew, only a majority decides")
struct SmallCrewTests {
    @Test("a crew is small below 64 clients", arguments: [(63, true), (64, false)])
    func size(size: Int, isSmall: Bool) {
        #expect((SmallCrew(size: size, workers: 0, rivalry: Rivalry()) != nil) == isSmall)
    }

    private static let rivalries: [Case<ClientAgreement, Rivalry>] = [
        Case("too few comparisons", partner(1, right: 2, wrong: 2), Rivalry()),
        Case("an ally", partner(1, right: 3), Rivalry(allies: 1)),
        Case("an ally that differs in a fifth", partner(1, right: 12, wrong: 3), Rivalry(allies: 1)),
        Case("an opponent", partner(1, right: 11, wrong: 3), Rivalry(opponents: 1, disagreements: 3)),
        Case(
            "one of a majority", partner(2, wrong: 4), Rivalry(opponents: 1, opponentsInMajority: 1, disagreements: 4)),
        Case("a quarantined one", partner(3, wrong: 50), Rivalry()),
    ]

    @Test(arguments: rivalries)
    func rivalry(_ row: Case<ClientAgreement, Rivalry>) {
        #expect(Rivalry(among: [row.given], quarantined: [client(3)], majority: [client(2)]) == row.expected)
    }

    private static let camps: [Case<SmallCrew, Camp>] = [
        Case("no opponent", crew(of: 5, Rivalry(allies: 4)), .none),
        Case("three of five", crew(of: 5, Rivalry(allies: 2, opponents: 2, disagreements: 10)), .majority),
        Case("three of six", crew(of: 6, Rivalry(allies: 2, opponents: 3, disagreements: 10)), .contested),
        Case("too few disagreements", crew(of: 6, Rivalry(allies: 2, opponents: 3, disagreements: 9)), .none),
        Case("one opponent, one ally", crew(of: 9, Rivalry(allies: 1, opponents: 1, disagreements: 10)), .none),
        Case("two against five", crew(of: 20, Rivalry(allies: 5, opponents: 2, disagreements: 10)), .contested),
        Case("two against six", crew(of: 20, Rivalry(allies: 6, opponents: 2, disagreements: 10)), .none),
    ]

    @Test(arguments: camps)
    func camp(_ row: Case<SmallCrew, Camp>) { #expect(row.given.camp == row.expected) }

    @Test("a client of a camp is contested, unless known answers back it", arguments: [(99, true), (100, false)])
    func isContested(rightKnown: Int, expected: Bool) {
        let split: SmallCrew = crew(of: 4, Rivalry(allies: 1, opponents: 2, disagreements: 10))
        #expect(split.isContested(standing(rightKnown: rightKnown)) == expected)
    }

    private static let trust: [Case<(SmallCrew, Standing), Bool>] = [
        Case("one ally of three workers", (crew(of: 3), standing(allies: 1)), true),
        Case("one ally of four", (crew(of: 4), standing(allies: 1)), false),
        Case("idle clients do not count", (crew(of: 9, workers: 3), standing(allies: 1)), true),
        Case("three allies are always enough", (crew(of: 40), standing(allies: 3)), true),
        Case("a crowd needs three", (crew(of: 12, workers: 2), standing(among: 12, allies: 2)), false),
    ]

    @Test(arguments: trust)
    func earnsTrust(_ row: Case<(SmallCrew, Standing), Bool>) {
        #expect(row.given.0.earnsTrust(row.given.1) == row.expected)
    }

    private static let witnesses: [Case<(Rivalry, Standing), Bool>] = [
        Case("half of the crew", (Rivalry(opponents: 4), standing(accusers: 4)), false),
        Case("most of it", (Rivalry(opponents: 5), standing(accusers: 1)), true),
        Case("two of a majority", (Rivalry(opponents: 2, opponentsInMajority: 2), standing(accusers: 2)), true),
        Case("one of a majority", (Rivalry(opponents: 2, opponentsInMajority: 1), standing(accusers: 2)), false),
        Case("an ally", (Rivalry(allies: 1, opponents: 2, opponentsInMajority: 2), standing(accusers: 2)), false),
        Case("accusers and known answers do not add up", (Rivalry(), standing(wrongKnown: 5, accusers: 3)), false),
        Case("six wrong known answers", (Rivalry(), standing(wrongKnown: 6, accusers: 1)), true),
        Case("only known answers, as in a crowd", (Rivalry(), standing(wrongKnown: 1)), true),
    ]

    @Test("in a crew of eight", arguments: witnesses)
    func isWitnessed(_ row: Case<(Rivalry, Standing), Bool>) {
        #expect(crew(of: 8, row.given.0).isWitnessed(row.given.1) == row.expected)
    }
}

@Suite("Beside a vouched client, only the roots give trust")
struct VouchedTests {
    private static let trust: [Case<(rootCredit: Int, Standing), Bool>] = [
        Case("allies give none", (99, standing(credit: 1000, allies: 10)), false),
        Case("opponents take none", (100, standing(opponents: 10)), true),
        Case("an open dispute takes credit", (100, standing(disputes: 1)), false),
    ]

    @Test(arguments: trust)
    func earnsTrust(_ row: Case<(rootCredit: Int, Standing), Bool>) {
        #expect(Vouched(rootCredit: row.given.rootCredit, crew: nil).earnsTrust(row.given.1) == row.expected)
    }

    private static let knownAnswers: [Case<(granted: Int, known: Agreement), Int>] = [
        Case("they add up", (10, results(right: 95, wrong: 5)), 5),
        Case("not from before the excess", (9, results(right: 95, wrong: 5)), 3),
        Case("rare ones are forgotten", (10, results(right: 96, wrong: 5)), 0),
    ]

    @Test("two wrong known answers after three, with an excess since the time 10", arguments: knownAnswers)
    func wrongKnown(_ row: Case<(granted: Int, known: Agreement), Int>) {
        var evidence = Evidence(service: .dmcheck)
        (evidence.granted, evidence.withKnown) = (time(row.given.granted), results(wrong: 2))
        let rules = Vouched(rootCredit: 0, crew: nil)
        #expect(rules.wrongKnown(3, after: evidence, excessSince: time(10), known: row.given.known) == row.expected)
        #expect(Crowd().wrongKnown(3, after: evidence, excessSince: time(10), known: row.given.known) == 5)
    }

    private static let witnesses: [Case<(SmallCrew?, Standing), Bool>] = [
        Case("five are too few", (nil, standing(wrongKnown: 3, accusers: 2)), false),
        Case("six", (nil, standing(wrongKnown: 3, accusers: 3)), true),
        Case("a minority of a small crew", (crew(of: 8), standing(wrongKnown: 3, accusers: 3)), false),
        Case("a majority of it", (crew(of: 3, Rivalry(opponents: 2)), standing(accusers: 2)), true),
        Case("five known answers in it", (crew(of: 3), standing(wrongKnown: 5)), false),
    ]

    @Test(arguments: witnesses)
    func isWitnessed(_ row: Case<(SmallCrew?, Standing), Bool>) {
        #expect(Vouched(rootCredit: 0, crew: row.given.0).isWitnessed(row.given.1) == row.expected)
    }
}
