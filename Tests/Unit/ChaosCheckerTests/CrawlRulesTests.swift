import ChaosChecker
import CrawlModel
import Foundation
import Testing

private let (seed, kept, dropped, gone) = ("g_0_0_0", "g_0_1_0", "g_0_1_1", "g_0_1_2")
private let (honest, liar) = (1, 2)

@Suite("Each rule about relations and reverts can fail")
struct CrawlRulesTests {
    private var ledger = Ledger()
    private var accounts: [String: Account] = [:]

    /// A list at 10, a lie at 20, its revert at 30 and a new list at 40. One listed user is deleted.
    init() {
        ledger.liars = [liar]
        ledger.reverted = [liar]
        ledger.possiblyDeleted = [gone]
        ledger.deleted = [gone]
        report("first", by: honest, [kept, dropped, gone])
        report("lie", by: liar, [kept])
        report("again", by: honest, [kept, gone])
        let done = Dictionary(uniqueKeysWithValues: CrawlService.allCases.map { ($0.rawValue, "done") })
        for name in [seed, kept, dropped] { accounts[name] = Account(tasks: done) }
        setHistory([("first", 10, 20), ("lie", 20, 30), ("first", 30, 40), ("again", 40, nil)])
        relate(kept, 10, nil)
        relate(dropped, 10, 20)
        relate(dropped, 30, 40)
    }

    private mutating func report(_ lease: String, by client: Int, _ related: Set<String>, acknowledged: Bool = true) {
        var report = Ledger.Report(service: .lists, client: client, lease: lease, verdict: "listed", related: related)
        report.isAcknowledged = acknowledged
        ledger.reports[seed, default: []].append(report)
    }

    private mutating func setHistory(_ periods: [(String, Int64, Int64?)]) {
        accounts[seed]?.verdicts = periods.map {
            Account.Verdict(service: "crawl-lists", verdict: "listed", leases: [$0], validFrom: $1, validTo: $2)
        }
    }

    private mutating func relate(_ name: String, _ from: Int64, _ to: Int64?) {
        accounts[seed]?.outgoing.append(.init(other: name, lease: "first", validFrom: from, validTo: to))
        accounts[name]?.incoming.append(.init(other: seed, lease: "first", validFrom: from, validTo: to))
    }

    private var found: [String] { CrawlRules(ledger).check(atRest: accounts).map(\.description) }

    private func finds(_ rule: CrawlViolation.Rule, _ words: String, after change: (inout Self) -> Void) -> Bool {
        var copy = self
        change(&copy)
        return copy.found.contains { $0.hasPrefix(rule.rawValue) && $0.contains(words) }
    }

    @Test("an unanswered report or deletion may have taken effect or not")
    mutating func unknownOutcomes() {
        #expect(found == [])
        ledger.reports[seed]?[2].isAcknowledged = false
        report("unanswered", by: honest, [dropped], acknowledged: false)
        ledger.possiblyDeleted.insert(dropped)
        #expect(found == [])
        accounts[dropped] = Account()
        accounts[seed]?.outgoing.removeLast(2)
        #expect(found == [])
    }

    @Test("times of a wrong clock may go back, but the present list and the other times must be right")
    mutating func wrongClock() {
        setHistory([("first", 10, 900), ("lie", 900, 900), ("first", 30, 40), ("again", 40, nil)])
        #expect(finds(.exactlyOnce, "two verdicts") { _ in })
        ledger.wrongTimes = [800...1000]
        #expect(found == [])
        #expect(finds(.wholeLists, "its list is") { $0.accounts[seed]?.outgoing[2].validTo = nil })
        #expect(finds(.exactlyOnce, "two verdicts") { $0.accounts[seed]?.verdicts[0].validTo = nil })
        #expect(finds(.exactlyOnce, "two verdicts") { $0.accounts[seed]?.verdicts[2].validTo = 41 })
    }

    @Test("a lost report, a doubled relation, a wrong lease and overlapping verdicts")
    func exactlyOnce() {
        #expect(finds(.exactlyOnce, "not there") { $0.report("lost", by: honest, []) })
        #expect(finds(.exactlyOnce, "its list is") { $0.relate(kept, 40, nil) })
        #expect(finds(.exactlyOnce, "did not report") { $0.accounts[seed]?.outgoing[1].lease = "lie" })
        #expect(finds(.exactlyOnce, "two verdicts") { $0.accounts[seed]?.verdicts[0].validTo = nil })
    }

    @Test("a row that is accepted twice, rejected, or discarded without a deletion")
    func receipts() {
        let rules = CrawlRules(ledger)
        #expect(rules.checkReceipt(seed, rows: 2, repeated: 1, accepted: 1, replayed: 1, discarded: 0).isEmpty)
        #expect(rules.checkReceipt(seed, rows: 2, repeated: 0, accepted: 0, replayed: 2, discarded: 0).isEmpty)
        #expect(rules.checkReceipt(gone, rows: 2, repeated: 1, accepted: 0, replayed: 0, discarded: 2).isEmpty)
        #expect(!rules.checkReceipt(seed, rows: 2, repeated: 1, accepted: 2, replayed: 0, discarded: 0).isEmpty)
        #expect(!rules.checkReceipt(seed, rows: 2, repeated: 0, accepted: 1, replayed: 0, discarded: 0).isEmpty)
        #expect(!rules.checkReceipt(seed, rows: 2, repeated: 0, accepted: 0, replayed: 0, discarded: 2).isEmpty)
    }

    @Test("a list without its last part, a missing relation and one that stays open")
    func wholeLists() {
        #expect(finds(.wholeLists, "without complete") { $0.ledger.reports[seed]?.removeLast() })
        #expect(finds(.wholeLists, "at 10") { $0.accounts[seed]?.outgoing.remove(at: 1) })
        #expect(finds(.wholeLists, "at 40") { $0.accounts[seed]?.outgoing[2].validTo = nil })
        let open = [kept, dropped].map { Account.Relation(other: $0, lease: "first", validFrom: 10, validTo: nil) }
        #expect(CrawlRules(ledger).checkOpenRelations(seed, open).isEmpty)
        #expect(!CrawlRules(ledger).checkOpenRelations(seed, [open[1]]).isEmpty)
    }

    @Test("one end lacks a relation or shows other times")
    func bothDirections() {
        #expect(finds(.bothDirections, "0 times") { $0.accounts[kept]?.incoming = [] })
        #expect(finds(.bothDirections, "0 times") { $0.accounts[seed]?.outgoing = [] })
        #expect(finds(.bothDirections, "0 times") { $0.accounts[dropped]?.incoming[1].validTo = nil })
    }

    @Test("a deleted user is back, or is still in a closed relation")
    func deletion() {
        #expect(finds(.deletion, "is there") { $0.accounts[gone] = Account(tasks: [:]) })
        #expect(finds(.deletion, "relations with") { $0.relate(gone, 10, 20) })
        let closed = Account.Relation(other: gone, lease: "first", validFrom: 10, validTo: 20)
        #expect(CrawlRules(ledger).checkOpenRelations(seed, [closed]).map(\.rule) == [.deletion])
    }

    @Test("discovery stops too early or too late")
    func discovery() {
        #expect(finds(.discovery, "not checked") { $0.accounts[kept]?.tasks?["crawl-pairs"] = nil })
        #expect(finds(.discovery, "maxDepth") { $0.accounts["g_0_3_0"] = Account(tasks: ["crawl-lists": "done"]) })
    }

    @Test("a listed user may be unmarked only if an undo has brought its verdict back")
    mutating func verdictOfUndoneRevert() {
        (ledger.reverted, ledger.possiblyReverted) = ([], [liar])
        ledger.reports[kept] = [.init(service: .verdicts, client: liar, lease: "back", verdict: "dm", related: [])]
        accounts[kept]?.tasks?["crawl-verdicts"] = "unmarked"
        accounts[kept]?.verdicts = [
            .init(service: "crawl-verdicts", verdict: "dm", leases: ["back"], validFrom: 35, validTo: nil)
        ]
        #expect(found == [])
        #expect(finds(.discovery, "not checked") { $0.accounts[kept]?.verdicts[0].validTo = 50 })
        #expect(finds(.discovery, "not checked") { $0.ledger.reports[kept]?[0].client = honest })
        #expect(finds(.discovery, "not checked") { $0.ledger.reports[seed]?[1].related = [] })
    }

    @Test("a list may lead nowhere only if a reverted list has brought its owner, and no current one names it")
    mutating func listOfWithdrawnUser() {
        accounts[kept]?.outgoing = [.init(other: "g_0_2_0", lease: "own", validFrom: 35, validTo: nil)]
        #expect(finds(.discovery, "g_0_2_0") { _ in })
        accounts[kept]?.incoming[0].validTo = 30
        #expect(!finds(.discovery, "g_0_2_0") { _ in })
        #expect(finds(.discovery, "g_0_2_0") { $0.ledger.reports[seed]?[1].related = [] })
    }

    @Test("a lie stays, nothing comes back, nobody checks again, or an undo has no effect")
    mutating func revert() {
        #expect(finds(.revert, "came back") { $0.accounts[seed]?.verdicts.remove(at: 2) })
        ledger.reports[seed]?.removeLast()
        #expect(finds(.revert, "reverted client") { $0.setHistory([("first", 10, 20), ("lie", 20, nil)]) })
        setHistory([("first", 10, 20), ("lie", 20, 30), ("first", 30, nil)])
        #expect(finds(.revert, "not checked again") { _ in })
        #expect(finds(.revert, "instead of lie") { $0.ledger.reverted = [] })
        #expect(!finds(.revert, "instead of") { ($0.ledger.reverted, $0.ledger.possiblyReverted) = ([], [liar]) })
    }

    @Test("only a user that a reverted list has brought, and no current one names, may stay without a verdict")
    mutating func withdrawn() {
        let invented = "g_0_1_3"
        ledger.reports[invented] = [Ledger.Report(service: .verdicts, client: liar, lease: "own", verdict: "dm")]
        accounts[invented] = Account(
            tasks: ["crawl-verdicts": "unmarked"],
            verdicts: [.init(service: "crawl-verdicts", verdict: "dm", leases: ["own"], validFrom: 25, validTo: 30)])
        #expect(finds(.revert, "not checked again") { _ in })

        ledger.reports[seed]?[1].related.insert(invented)
        accounts[seed]?.outgoing.append(.init(other: invented, lease: "lie", validFrom: 20, validTo: 30))
        accounts[invented]?.incoming.append(.init(other: seed, lease: "lie", validFrom: 20, validTo: 30))
        #expect(found == [])
        #expect(finds(.revert, "not checked again") { $0.accounts[invented]?.tasks = ["crawl-verdicts": "done"] })
        #expect(finds(.discovery, "not checked") { $0.relate(invented, 40, nil) })
    }

    @Test("a saved chaos run fails if its crawl did too little, did not end, or broke a rule")
    func chaosRun() throws {
        var record = CrawlRecord()
        func violated() throws -> Set<Violation.Invariant> {
            var history = History.clean
            history.final.crawl = record
            return Checker.invariants(of: try JSONDecoder().decode(History.self, from: JSONEncoder().encode(history)))
        }
        (record.ledger, record.accounts) = (ledger, accounts)
        #expect(try violated() == [.run])
        (record.tally.listsInParts, record.tally.replayedRows, record.tally.abandonedLists) = (1, 1, 1)
        (record.tally.deletions, record.tally.reverts, record.tally.undos) = (1, 2, 1)
        #expect(try violated() == [])
        record.accounts?[seed]?.verdicts.remove(at: 2)
        #expect(try violated() == [.relations, .revert])
        record.accounts = nil
        #expect(try violated() == [.run])
    }
}
