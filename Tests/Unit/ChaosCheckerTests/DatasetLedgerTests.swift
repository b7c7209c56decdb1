import ChaosChecker
import Testing

@Suite("Exports of datasets")
struct DatasetLedgerTests {
    private var ledger = DatasetLedger()

    private mutating func add(acknowledged: Bool = true) -> [String] {
        let file = ledger.begin("people", rows: 12)
        if acknowledged { ledger.acknowledge(file) }
        return file.lines
    }

    private func invariants(after lines: [String]) -> Set<Violation.Invariant> {
        var history = History.clean
        history.final.datasets = ledger
        history.final.datasets?.check(export: lines.map { "\($0),flags\r\n" }.joined(), of: "people")
        return Checker.invariants(of: history)
    }

    @Test("a row that is lost, repeated, moved or changed is a violation")
    mutating func rows() {
        let lines = add()
        #expect(invariants(after: lines) == [])
        let damages: [(inout [String]) -> Void] = [
            { $0.remove(at: 1) }, { $0.remove(at: 6) }, { $0.removeLast() }, { $0.append($0[12]) }, { $0.swapAt(3, 4) },
            { $0[5] += "0" }, { $0.removeLast(12) }, { $0.removeAll() },
        ]
        for damage in damages {
            var damaged = lines
            damage(&damaged)
            #expect(invariants(after: damaged) == [.datasets], "\(damaged)")
        }
    }

    @Test("a replaced file must not come back, but one without an answer may appear at any time")
    mutating func replacements() {
        let (replaced, unanswered, last) = (add(), add(acknowledged: false), add())
        #expect(invariants(after: last) == [] && invariants(after: unanswered) == [])
        #expect(invariants(after: replaced) == [.datasets])
        #expect(invariants(after: last[..<6] + Array(unanswered[6...])) == [.datasets])
    }
}
