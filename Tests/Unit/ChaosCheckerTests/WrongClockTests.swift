import ChaosChecker
import Testing

private let errors: [Double] = [3600, -3600, 400 * 86_400, -400 * 86_400]

extension History {
    /// The history with clocks that were wrong from 29 to 35, and with that error in the times of these leases.
    fileprivate func withClocks(offBy error: Double, in leases: String...) -> History {
        var history: History = self
        history.faults = [FaultRecord(number: 1, kind: "some-clocks", text: "", start: 29, end: 35, ending: "")]
        history.faults[0].clockError = error
        for index in calls.indices where leases.contains(calls[index].grants.first?.id ?? "") {
            history.calls[index].grants[0].grantedAt += error
            history.calls[index].grants[0].deadline += error
        }
        return history
    }

    /// A user is rechecked twice: under the wrong clocks, and after them.
    fileprivate static func rechecked(offBy error: Double) -> History {
        var history: History = twoLeases(at: 30, 60).withClocks(offBy: error, in: "l7").with(
            .operate(.recheck, ["c"], at: 20, .done), .reported("l7", by: "1", ["c"], at: 31),
            .operate(.recheck, ["c"], at: 50, .done), .reported("l8", by: "2", ["c"], at: 61))
        history.decide("c", at: 31 + error, by: "1", under: "l7")
        history.decide("c", at: 61, by: "2", under: "l8")
        return history
    }
}

@Suite("Wrong clocks excuse only what depends on their times")
struct WrongClockTests {
    @Test("a lease may end early under them, but not before or after", arguments: errors)
    func earlyEnd(error: Double) {
        #expect(Checker.invariants(of: .twoLeases(at: 27, 30).withClocks(offBy: error, in: "l8")) == [])
        #expect(Checker.invariants(of: .twoLeases(at: 30, 60).withClocks(offBy: error, in: "l7")) == [])
        #expect(Checker.invariants(of: .twoLeases(at: 25, 27).withClocks(offBy: error)) == [.i1])
        #expect(Checker.invariants(of: .twoLeases(at: 50, 53).withClocks(offBy: error)) == [.i1])
    }

    @Test("two leases of one user that are in use together are a violation", arguments: errors)
    func twoHolders(error: Double) {
        let leases: History = .twoLeases(at: 30, 33).withClocks(offBy: error, in: "l7")
            .with(.on("l8", .renew, by: "2", at: 33.5, .done))
        #expect(Checker.invariants(of: leases.with(.on("l7", .renew, by: "1", at: 34, .done))) == [.i1])
        var history: History = leases.with(
            .operate(.recheck, ["c"], at: 20, .done), .reported("l7", by: "1", ["c"], at: 34))
        history.decide("c", at: 34, by: "1", under: "l7")
        #expect(Checker.invariants(of: history) == [.i1, .i3])
    }

    @Test("the times of a history may go back, but its order must stay", arguments: errors)
    func order(error: Double) {
        var history: History = .rechecked(offBy: error)
        #expect(Checker.invariants(of: history) == [])
        history.final.users["c"]?.verdicts.swapAt(1, 2)
        history.final.users["c"]?.verdicts[1].validTo = 31 + error
        history.final.users["c"]?.verdicts[2].validTo = nil
        #expect(Checker.invariants(of: history) == [.i7])
    }

    @Test("a verdict from the future does not answer a later recheck")
    func recheck() {
        #expect(Checker.invariants(of: .rechecked(offBy: 3600).with(.operate(.recheck, ["c"], at: 70, .done))) == [.i2])
    }

    @Test("later leases and verdicts must have the true time", arguments: errors)
    func lastingError(error: Double) {
        #expect(Checker.invariants(of: .oneMore(at: 60).withClocks(offBy: error, in: "l7")) == [.times])
        var history: History = .rechecked(offBy: error)
        history.final.users["c"]?.verdicts[2].validFrom += error
        #expect(Checker.invariants(of: history) == [.times])
    }

    @Test(
        "a key may be forgotten only under them",
        arguments: [(30.0, []), (60.0, [.i4])] as [(Double, Set<Violation.Invariant>)])
    func forgottenKey(time: Double, violated: Set<Violation.Invariant>) {
        var again: Call = .granted("l8", to: "1", ["d"], at: time + 1)
        again.key = "l7"
        var history: History = .oneMore(at: time).with(again).withClocks(offBy: 400 * 86_400)
        history.final.clients["1"]?.assigned += 1
        history.final.clients["1"]?.released += 1
        #expect(Checker.invariants(of: history) == violated)
    }

    @Test("a lease with a deadline in the past may last its usual time, and no longer")
    func pastDeadline() {
        let history: History = .oneMore(at: 34).withClocks(offBy: -3600, in: "l7")
        for (time, violated) in [(46.0, []), (60.0, [.i10])] as [(Double, Set<Violation.Invariant>)] {
            var listing: Call = .on(nil, .recollect, by: "1", at: time, .done)
            listing.grants = history.calls.last?.grants ?? []
            #expect(Checker.invariants(of: history.with(listing)) == violated)
        }
    }

    @Test("a shard works again when it grants a new lease with the true time", arguments: errors)
    func healing(error: Double) {
        let ids: [String] = ["AAE", "AAI", "AAM"].map { $0 + String(repeating: "A", count: 21) }
        let history: History = History.clean.with(
            .granted(ids[0], to: "1", [], at: 20), .granted(ids[1], to: "1", [], at: 40),
            .granted(ids[2], to: "1", [], at: 40))
        #expect(
            WrongClocks.shardsWithTrueTime(in: history.withClocks(offBy: error, in: ids[1]).calls, since: 35) == ["3"])
    }
}
