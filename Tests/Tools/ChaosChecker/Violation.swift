import CrawlModel

/// A violation of an invariant, found in a history.
package struct Violation: Codable, Sendable, Hashable {
    package enum Invariant: String, Codable, Sendable, CaseIterable {
        /// A user is in two live leases of one service.
        case i1 = "I1"
        /// An acknowledged write is missing.
        case i2 = "I2"
        /// A result was accepted from a client other than the holder, under an ended lease, or for a user outside the
        /// lease.
        case i3 = "I3"
        /// A client's accounts do not balance.
        case i4 = "I4"
        /// A deleted user is back.
        case i5 = "I5"
        /// A task has not ended.
        case i6 = "I6"
        /// History was overwritten.
        case i7 = "I7"
        /// Replicas differ.
        case i8 = "I8"
        /// A lease lives long after its deadline and grace period.
        case i10 = "I10"
        /// The status promised more than the cluster kept, or was `healthy` in spite of a defect.
        case i17 = "I17"
        /// A majority that was well took no writes.
        case i18 = "I18"
        /// A short absence cost a snapshot.
        case i19 = "I19"
        /// A calm cluster had an election.
        case elections
        /// A lease or a verdict has a wrong time, although the clocks were right.
        case times
        /// Relations or discovered users differ from the lists that were reported.
        case relations
        /// A verdict differs from what it would be if a reverted client had never reported.
        case revert
        /// An export does not have each row of its file once and in order, or an acknowledged dataset is gone.
        case datasets
        /// Members, `canWrite`, changes, notes or marks differ from the model's, or a private lease is not exclusive.
        case outreach
        /// A node without a majority acknowledged a write.
        case lone = "minority"
        /// A node exited unexpectedly, failed to restart, or answered with 500 or a malformed body; or nothing was
        /// tested.
        case run = "run"

        /// Its code and what it promises, for reports.
        package var title: String { "\(rawValue), \(promise)" }

        private var promise: String {
            switch self {
            case .i1: "leases are exclusive"
            case .i2: "acknowledged writes are durable"
            case .i3: "only the holder can report"
            case .i4: "statistics add up"
            case .i5: "deleted accounts stay deleted"
            case .i6: "every task finishes"
            case .i7: "history is kept"
            case .i8: "replicas agree"
            case .i10: "leases expire"
            case .i17: "the status keeps its word"
            case .i18: "a healthy majority serves"
            case .i19: "a short absence costs only what was missed"
            case .elections: "a calm cluster keeps its leaders"
            case .times: "leases and verdicts have the true time"
            case .relations: "the graph is what was reported"
            case .revert: "a reverted client's results do not count"
            case .datasets: "an export has every row once"
            case .outreach: "members, answers and notes are right"
            case .lone: "a node without a majority acknowledges nothing"
            case .run: "no node fails by itself"
            }
        }
    }

    package var invariant: Invariant
    package var text: String

    package init(_ invariant: Invariant, _ text: String) {
        self.invariant = invariant
        self.text = text
    }

    init(_ violation: CrawlViolation) {
        switch violation.rule {
        case .exactlyOnce, .wholeLists, .bothDirections, .deletion, .discovery: self.init(.relations, "\(violation)")
        case .revert: self.init(.revert, violation.text)
        case .run: self.init(.run, violation.text)
        }
    }

    init(_ violation: OutreachViolation) {
        switch violation.rule {
        case .membership, .canWrite, .changes, .notes, .marks, .deletion, .privateLeases:
            self.init(.outreach, "\(violation.rule.rawValue): \(violation.text)")
        case .run: self.init(.run, violation.text)
        }
    }
}
