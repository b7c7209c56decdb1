/// What the crawl has told the cluster, and how much of it is certain.
///
/// The crawl repeats each call until it gets a definite answer, and never adds a deleted user again. A copy of a call
/// that arrives late therefore changes nothing (but see ``possiblyReverted``), and the model needs no clock.
package struct Ledger: Codable, Sendable {
    /// A verdict, or a list whose last part was sent.
    package struct Report: Codable, Sendable {
        package var service: CrawlService
        package var client: Int
        package var lease: String
        package var verdict: String
        package var related: Set<String>
        /// If `false`, the report may or may not be stored.
        package var isAcknowledged = false

        package init(service: CrawlService, client: Int, lease: String, verdict: String, related: Set<String> = []) {
            self.service = service
            self.client = client
            self.lease = lease
            self.verdict = verdict
            self.related = related
        }
    }

    /// The reports about each user, in the order in which they were first sent. Leases are exclusive, so those that
    /// were stored were stored in this order.
    package var reports: [String: [Report]] = [:]
    /// Names whose deletion was requested.
    package var possiblyDeleted: Set<String> = []
    /// Names whose deletion was acknowledged.
    package var deleted: Set<String> = []
    /// Clients that were reverted or are going to be.
    package var liars: Set<Int> = []
    /// Clients whose revert has finished and was not undone.
    package var reverted: Set<Int> = []
    /// Clients whose revert was undone some time ago. A late copy of the call to revert may have begun a new one.
    package var possiblyReverted: Set<Int> = []
    /// The times that wrong clocks have shown, if any. They say nothing about the order of events.
    package var wrongTimes: [ClosedRange<Int64>]?

    package init() {}

    func isWrong(_ time: Int64) -> Bool { wrongTimes?.contains { $0.contains(time) } ?? false }

    func reports(about user: String, _ service: CrawlService) -> [Report] {
        reports[user]?.filter { $0.service == service } ?? []
    }

    func report(about user: String, under lease: String?) -> Report? { reports[user]?.first { $0.lease == lease } }
}

/// A broken rule.
package struct CrawlViolation: Codable, Sendable, CustomStringConvertible {
    package enum Rule: String, Codable, Sendable {
        case exactlyOnce = "exactly once"
        case wholeLists = "whole lists"
        case bothDirections = "both directions"
        case deletion, discovery, revert
        /// The crawl got an answer that it should never get, or tested nothing.
        case run
    }

    package let rule: Rule
    package let text: String

    init(_ rule: Rule, _ text: String) {
        self.rule = rule
        self.text = text
    }

    package var description: String { "\(rule.rawValue): \(text)" }
}

/// Counts of acknowledged work.
package struct CrawlTally: Codable, Sendable {
    package var listsInParts = 0
    package var replayedRows = 0
    package var abandonedLists = 0
    package var deletions = 0
    /// Finished reverts. Each client had at least one report acknowledged.
    package var reverts = 0
    package var undos = 0

    package init() {}

    /// Whether everything happened, and some revert was not undone.
    var isEnough: Bool { min(listsInParts, replayedRows, abandonedLists, deletions, undos, reverts - undos) > 0 }
}

/// Everything that is known about a crawl.
package struct CrawlRecord: Codable, Sendable {
    package var ledger = Ledger()
    package var tally = CrawlTally()
    /// All accounts, read after the work had ended. `nil` if it never did.
    package var accounts: [String: Account]?
    /// Violations in the answers to single calls.
    var wrongAnswers: [CrawlViolation] = []

    package init() {}

    package var relations: Int { accounts?.values.reduce(0) { $0 + $1.outgoing.count } ?? 0 }

    package var violations: [CrawlViolation] {
        guard wrongAnswers.isEmpty else { return wrongAnswers }
        guard tally.isEnough else { return [CrawlViolation(.run, "the crawl tested too little: \(tally)")] }
        guard let accounts else { return [CrawlViolation(.run, "the crawl did not end")] }
        return CrawlRules(ledger).check(atRest: accounts)
    }
}
