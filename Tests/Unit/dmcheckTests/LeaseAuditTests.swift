import Testing
import dmcheck

@Suite("The check at the end of Scripts/run --kill")
struct LeaseAuditTests {
    @Test("a second lease is a fault unless the first has returned the user")
    func secondLeases() {
        var audit: LeaseAudit = LeaseAudit()
        audit.add("once", history: ["added", "bucketed", "leased", "reported"])
        audit.add("expired", history: ["leased", "leaseDead", "leaseExpired", "leased", "reported"])
        audit.add("inGrace", history: ["leased", "leaseDead", "leased", "leaseExpired", "reported"])
        audit.add("answered", history: ["leased", "reported", "leased", "reported"])
        audit.add("never", history: ["added"])
        #expect(audit.users == 4)
        #expect(audit.leasedTwice == ["inGrace", "answered"])
        #expect(audit.leasedAgain == 1)
    }

    @Test("a spot check is a fault only if it is leased before the first result")
    func spotChecks() {
        var audit: LeaseAudit = LeaseAudit(allowsRechecks: true)
        audit.add("repeated", history: ["leased", "reported", "awaitsConfirmation", "leased", "reported"])
        audit.add("early", history: ["leased", "leased", "reported", "reported"])
        #expect(audit.leasedTwice == ["early"])
    }

    @Test("counting is proof only if the leases and their results match exactly")
    func counting() {
        let reported: [String: [String]] = ["a": ["ann", "bo"], "b": ["cy"]]
        let all: Set<String> = ["ann", "bo", "cy"]
        #expect(LeaseAudit.suspects(sizes: ["a": 2, "b": 1], reported: reported) == [])
        #expect(LeaseAudit.suspects(sizes: ["a": 2, "b": 2], reported: reported) == all)
        #expect(LeaseAudit.suspects(sizes: ["a": 2, "b": 1, "lost": 1], reported: reported) == all)
        #expect(LeaseAudit.suspects(sizes: ["a": 3], reported: reported) == all)
        #expect(
            LeaseAudit.suspects(sizes: ["a": 2, "b": 1], reported: ["a": ["ann", "bo"], "b": ["ann"]]) == ["ann"])
    }
}
