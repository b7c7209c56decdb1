import Testing
import TrustRules
import Values

@Suite("A node whose platform fails")
struct OutagesTests {
    private let verdicts = Service(name: .dmcheck, schema: .verdict, state: .active, settings: ServiceSettings())
    private let lists = Service(name: .followings, schema: .users, state: .active, settings: ServiceSettings())

    private func listsFailing(until end: Double) -> Outages {
        var outages = Outages()
        for time in stride(from: 0, through: end, by: 10) {
            outages.noteFailure(in: lists.name, because: "500", at: time)
        }
        return outages
    }

    @Test("it stays for two minutes, and then stands aside from that service alone")
    func I30_patience() {
        let outages = listsFailing(until: 110)
        #expect(!outages.standsAside(from: lists, at: 119))
        #expect(outages.standsAside(from: lists, at: 120))
        #expect(!outages.standsAside(from: verdicts, at: 120))
        #expect(outages.obstacle(among: [verdicts, lists], at: 110) == "service followings: 500")
    }

    @Test("while it stands aside, it tries every 15 seconds, and an answer ends the outage")
    func I30_return() {
        var outages = listsFailing(until: 130)
        #expect(!outages.mayWork(for: lists, at: 144))
        #expect(outages.mayWork(for: lists, at: 145))
        #expect(outages.isRetryDue(for: [lists], since: 0, at: 145))
        #expect(!outages.isRetryDue(for: [lists], since: 145, at: 150))
        outages.noteAnswer(in: verdicts.name, at: 146)
        #expect(outages.standsAside(from: lists, at: 146))
        outages.noteAnswer(in: lists.name, at: 147)
        #expect(!outages.standsAside(from: lists, at: 147))
        #expect(outages.obstacle(among: [lists], at: 147) == nil)
    }

    @Test("skipped accounts are an outage, unless others were answered since", arguments: [false, true])
    func I30_skipped(areOthersAnswered: Bool) {
        var outages = Outages()
        outages.noteRun(in: verdicts.name, skipping: ["ann"], hasAnswers: areOthersAnswered, at: 0)
        for time in stride(from: 15.0, through: 150, by: 15) {
            outages.noteRun(in: verdicts.name, skipping: ["ann"], hasAnswers: false, at: time)
        }
        #expect(outages.standsAside(from: verdicts, at: 150) == !areOthersAnswered)
    }

    @Test("the next job begins with new patience")
    func I30_memory() {
        var outages = listsFailing(until: 130)
        #expect(!outages.standsAside(from: lists, at: 250))
        outages.noteFailure(in: lists.name, because: "500", at: 300)
        #expect(!outages.standsAside(from: lists, at: 400))
    }

    @Test("it obeys a stated pause, and stands aside at once if that outlasts its patience", arguments: [10.0, 120])
    func I30_retryAfter(seconds: Double) {
        var outages = Outages()
        outages.noteRateLimit(seconds: seconds, at: 0)
        outages.noteAnswer(in: verdicts.name, at: 1)
        #expect(outages.isPaused(at: seconds - 1))
        #expect(!outages.isPaused(at: seconds))
        #expect(outages.standsAside(from: lists, at: 1) == (seconds >= 120))
        #expect(outages.mayWork(for: verdicts, at: 1) == (seconds < 120))
    }
}
