import ChaosChecker
import Testing

@Suite("The checker of chaos runs")
struct InvariantTests {
    @Test("a clean run passes")
    func clean() {
        #expect(Checker.violations(of: .clean) == [])
    }

    @Test("I1: a second holder while the first is certainly live")
    func twoHolders() {
        #expect(Checker.invariants(of: .twoLeases(at: 30, 33)) == [.i1])
    }

    @Test("I1: no violation when the first lease may have ended by a call without an answer")
    func unknownGiveBack() {
        var history = History.twoLeases(at: 30, 33)
        history.calls.append(.on("l7", .giveBack, by: "1", at: 31, .unknown))
        #expect(Checker.invariants(of: history) == [])
    }

    @Test("I1: no violation when the first lease has expired")
    func expired() {
        #expect(Checker.invariants(of: .twoLeases(at: 30, 45)) == [])
    }

    @Test("a node that is cut off may answer that there is no work, but may grant none")
    func loneNodeWithoutWork() {
        let empty: Call = .on(nil, .lease, by: "1", at: 60, .done)
        var fault = FaultRecord(number: 1, kind: "isolate", text: "", start: 58, end: 63, ending: "")
        fault.isolation = .init(node: empty.node, from: 59, to: 62)
        var (idle, granting) = (History.clean.with(empty), History.oneMore(at: 60))
        (idle.faults, granting.faults) = ([fault], [fault])
        #expect(Checker.invariants(of: idle) == [])
        #expect(Checker.invariants(of: granting) == [.lone])
    }

    @Test("a node that is cut off acknowledges a write")
    func loneNode() {
        var history = History.clean
        let call = history.calls.first { $0.kind == .report && $0.outcome == .done }
        #expect(call != nil)
        guard let call else { return }
        var fault = FaultRecord(
            number: 1, kind: "isolate", text: "", start: call.start - 2, end: call.end + 2, ending: "")
        fault.isolation = .init(node: call.node, from: call.start - 1, to: call.end + 1)
        history.faults = [fault]
        #expect(Checker.invariants(of: history) == [.lone])
        // No violation if the call began before the isolation, ended after it, or went to another node.
        for isolation: FaultRecord.Isolation in [
            .init(node: "another", from: call.start - 1, to: call.end + 1),
            .init(node: call.node, from: call.start + 0.01, to: call.end + 1),
            .init(node: call.node, from: call.start - 1, to: call.end - 0.01),
        ] {
            history.faults[0].isolation = isolation
            #expect(Checker.invariants(of: history) == [])
        }
    }

    @Test("I2: an acknowledged result that is missing")
    func lostResult() {
        var history = History.clean
        history.final.users["a"]?.verdicts = []
        #expect(Checker.invariants(of: history) == [.i2])
    }

    @Test("I2: an acknowledged result that is stored only under another lease")
    func foreignResult() {
        var history = History.clean
        history.final.users["a"]?.verdicts[0].leases = ["l2"]
        #expect(Checker.invariants(of: history) == [.i2])
    }

    @Test("I2: an added user that is missing")
    func lostUser() {
        var history = History.clean
        history.final.users["c"] = nil
        #expect(Checker.invariants(of: history) == [.i2])
    }

    @Test("I2: a registered client that is missing")
    func lostClient() {
        var history = History.clean
        history.calls.append(.on(nil, .register, by: "3", at: 1, .done))
        #expect(Checker.invariants(of: history) == [.i2])
    }

    @Test("I2: a user that may have been deleted may be missing")
    func deleted() {
        var history = History.clean
        history.calls.append(.operate(.delete, ["a"], at: 40, .unknown))
        history.final.users["a"] = nil
        #expect(Checker.invariants(of: history) == [])
    }

    @Test("I4: a result that counts twice for its client, or not at all")
    func countedTwice() {
        var history = History.clean
        history.final.clients["1"]?.results = 2
        #expect(Checker.invariants(of: history) == [])
        history.final.clients["1"]?.results = 3
        #expect(Checker.invariants(of: history) == [.i4])
        history.final.clients["1"]?.results = 1
        #expect(Checker.invariants(of: history) == [.i4])
    }

    @Test("I4: no violation when a report without an answer explains the count")
    func countedPerhaps() {
        var history = History.clean
        history.calls.append(.granted("l7", to: "1", ["c"], at: 30))
        var report = Call.reported("l7", by: "1", ["c"], at: 31)
        report.outcome = .unknown
        history.calls.append(report)
        history.final.clients["1"] = .init(assigned: 2, done: 2, released: 0, held: 0, results: 3)
        #expect(Checker.invariants(of: history) == [])
        history.final.clients["1"]?.results = 2
        #expect(Checker.invariants(of: history) == [])
    }

    @Test("I10: a lease that is held for ever")
    func I10_heldForEver() {
        var history = History.clean
        history.calls.append(.granted("l7", to: "1", ["c"], at: 30))
        history.final.clients["1"] = .init(assigned: 2, done: 1, released: 0, held: 1)
        history.final.hasEnded = false
        #expect(Checker.invariants(of: history) == [])
        history.final.hasEnded = true
        #expect(Checker.invariants(of: history) == [.i10])
    }

    /// Granted at 30 for ten seconds, and three of grace.
    @Test("I10: a lease that its client still sees long after its grace period, unless a fault delayed it")
    func I10_outlivesItsGrace() {
        func seen(at time: Double) -> History {
            var history = History.oneMore(at: 30)
            var list = Call.on(nil, .recollect, by: "1", at: time, .done)
            list.grants = history.calls.last?.grants ?? []
            history.calls.append(list)
            return history
        }
        #expect(Checker.invariants(of: seen(at: 44)) == [])
        var history = seen(at: 60)
        #expect(Checker.invariants(of: history) == [.i10])
        history.faults = [FaultRecord(number: 1, kind: "kill-all", text: "", start: 35, end: 58, ending: "")]
        #expect(Checker.invariants(of: history) == [])
    }

    @Test("I4: accounts that do not balance")
    func accounts() {
        var history = History.clean
        history.final.clients["1"]?.released += 1
        #expect(Checker.invariants(of: history) == [.i4])
    }

    @Test("I4: a lease that was given and is not counted")
    func uncounted() {
        var history = History.clean
        history.final.clients["1"] = .init(assigned: 0, done: 0, released: 0, held: 0)
        #expect(Checker.invariants(of: history) == [.i4])
    }

    /// The client asked for two leases and received one, but its statistics count two.
    private var unsaid: History {
        var history = History.clean
        history.calls[3].asked = 2
        history.final.clients["1"]?.assigned += 1
        history.final.clients["1"]?.released += 1
        return history
    }

    @Test("I4: a counted lease that appears in no answer")
    func untold() {
        #expect(Checker.invariants(of: unsaid) == [.i4])
    }

    @Test("I4: a lease in no answer may be left to recovery during a fault, but not before it")
    func untoldInFault() {
        var history = unsaid
        history.faults = [.init(number: 1, kind: "kill", text: "", start: 1, end: 2, ending: "")]
        #expect(Checker.invariants(of: history) == [])
        history.faults[0].start = 3
        history.faults[0].end = 4
        #expect(Checker.invariants(of: history) == [.i4])
    }

    @Test("I4: a repeated request may return the same lease, but not a second one")
    func grantedTwice() {
        var history = History.clean
        history.calls.append(.granted("l1", to: "1", ["a", "b"], at: 2.5))
        #expect(Checker.invariants(of: history) == [])
        history.calls.append(.granted("l9", to: "1", ["x"], at: 2.6))
        history.calls[history.calls.count - 1].key = "l1"
        history.final.clients["1"]?.assigned += 1
        history.final.clients["1"]?.released += 1
        #expect(Checker.invariants(of: history) == [.i4])
    }

    @Test("I5: a deleted user that is back")
    func resurrected() {
        var history = History.clean
        history.final.users["x"] = .init(state: "done", verdicts: [])
        history.final.exported.insert("x")
        #expect(Checker.invariants(of: history) == [.i5])
    }

    @Test("I5: a deleted user that was added again may be there")
    func addedAgain() {
        var history = History.clean
        history.calls.append(.operate(.add, ["x"], at: 50, .unknown))
        history.final.users["x"] = .init(state: "failed", verdicts: [])
        #expect(Checker.invariants(of: history) == [])
    }

    @Test("I6: a task that has not ended", arguments: ["pending", "bucketed", "leased"])
    func unended(state: String) {
        var history = History.clean
        history.final.users["b"]?.state = state
        #expect(Checker.invariants(of: history) == [.i6])
    }

    @Test("I6: the counts show waiting tasks")
    func waiting() {
        var history = History.clean
        history.final.waiting = 1
        #expect(Checker.invariants(of: history) == [.i6])
    }

    @Test("I6: one task may fail, but not most of them")
    func failed() {
        var history = History.clean
        history.final.users["a"]?.state = "failed"
        #expect(Checker.invariants(of: history) == [])
        for user in ["b", "c"] { history.final.users[user]?.state = "failed" }
        #expect(Checker.invariants(of: history) == [.i6])
    }

    @Test("I7: two current verdicts, no verdict, and successive verdicts")
    func currentVerdicts() {
        var history = History.clean
        history.final.users["a"]?.verdicts[0].validTo = 9
        #expect(Checker.invariants(of: history) == [.i7])
        history.final.users["a"]?.verdicts.append(
            .init(verdict: "dm", validFrom: 9, validTo: nil, clients: ["1"], leases: ["l0"]))
        #expect(Checker.invariants(of: history) == [])
        history.final.users["a"]?.verdicts[0].validTo = nil
        #expect(Checker.invariants(of: history) == [.i7])
    }

    @Test("I7: a verdict that was not closed when the next began")
    func overwritten() {
        var history = History.clean
        history.final.users["a"]?.verdicts.append(
            .init(verdict: "dm", validFrom: 2, validTo: 9, clients: ["1"], leases: ["l0"]))
        #expect(Checker.invariants(of: history) == [.i7])
    }

    @Test("an internal error is a violation")
    func internalError() {
        var history = History.clean
        var call = Call.on("l1", .report, by: "1", at: 6, .unknown)
        call.status = 500
        history.calls.append(call)
        #expect(Checker.invariants(of: history) == [.run])
    }

    @Test("a successful answer with a malformed body")
    func malformed() {
        var history = History.clean
        var call = Call.on("l1", .renew, by: "1", at: 3, .done)
        history.calls.append(call)
        #expect(Checker.invariants(of: history) == [])
        call.malformed = "yesterday is not a valid time"
        history.calls[history.calls.count - 1] = call
        #expect(Checker.invariants(of: history) == [.run])
    }

    @Test("a run without any work is a violation")
    func empty() {
        let invariants = Checker.invariants(of: History(settings: Settings(graceSeconds: 3)))
        #expect(invariants == [.run, .i8])
        var history = History.clean
        history.calls.removeAll { $0.kind == .report }
        for client in ["1", "2"] { history.final.clients[client]?.results = 0 }
        #expect(Checker.invariants(of: history) == [.run])
    }

    @Test("an incident of the run is a violation")
    func incidents() {
        var history = History.clean
        history.incidents = ["n1 exited unexpectedly with status 139"]
        #expect(Checker.invariants(of: history) == [.run])
    }
}
