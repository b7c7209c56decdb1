import API
import AnswerRules
import Coordinator
import ShardMessages
import Tables
import Values

/// The progress of reading a dataset's senders, ties and group, and the reasons why it waits.
struct PrivateProgress {
    /// After its last lease or report, a vouched volunteer counts as present for so long.
    private static let presenceSeconds: Int = 15
    /// How long after a recheck an active vouched volunteer may take to start reading the group.
    private static let arrivalSeconds: Int = 5
    /// The same for one that is present. Without a limit, one that keeps failing would hold the dataset up for good.
    private static let patienceSeconds: Int = 300
    /// The terms are read before the activity. For so long after a report, they may lack the reading that it has ended.
    private static let staleTermsSeconds: Int = 2

    let terms: DatasetTerms
    let activity: PrivateActivity
    let now: Timestamp
    let clocks: ClockHistory
    let ownVolunteer: OwnVolunteerState

    private var recheck: Timestamp? { terms.lastRecheck(at: now, by: clocks) }

    private func isWithin(_ seconds: Int, after time: Timestamp?) -> Bool {
        time.map { now < $0.adding(seconds: seconds) } ?? false
    }

    /// Whether a vouched volunteer is at work on this dataset, or the node's own one is about to be.
    private var isAttended: Bool {
        activity.isReadingGroup || ownVolunteer == .starting || isWithin(Self.presenceSeconds, after: activity.lastAt)
    }

    /// Whether a reading of the group may still change the dataset's rows. The dataset is then not done, whatever its
    /// counts say.
    ///
    /// If no volunteer reads the group, the dataset can finish, and ``waits(_:of:)`` reports that.
    var isUpdatingMembers: Bool {
        guard let group = terms.group else { return false }
        if activity.isReadingGroup || activity.appliedTerms < terms.version { return true }
        let isAboutToBegin = isWithin(isAttended ? Self.patienceSeconds : Self.arrivalSeconds, after: recheck)
        let mayHaveJustEnded = isWithin(Self.staleTermsSeconds, after: activity.lastAt)
        return group.needsReading(since: recheck) && (isAboutToBegin || mayHaveJustEnded)
    }

    func waits(_ progress: DatasetProgress, of name: DatasetName) -> [DatasetWaits.Wait] {
        let withoutTies: Int = progress.accounts(where: \.waitsForTies)
        var waits: [DatasetWaits.Wait] = []
        func note(_ reason: DatasetWaits.Reason, accounts: Int = 0, _ text: String) {
            var wait = DatasetWaits.Wait()
            wait.reason = reason.rawValue
            wait.platform = Platform.bluesky.rawValue
            wait.accounts = accounts
            wait.text = text
            waits.append(wait)
        }
        for sender in terms.senders?.unusable ?? [] {
            note(
                .sender, accounts: withoutTies,
                "Who you can write to is not known, because \(sender.fault). "
                    + "Name other senders with \"dmcheck dataset set \(name) --from ACCOUNTS\".")
        }
        for group in terms.group?.described ?? [] {
            guard let fault = group.fault else { continue }
            let name: String = [group.title.map { "\"\($0)\"" }, "at \(group.source)"].compactMap(\.self).joined(
                separator: " ")
            let subject: String = terms.group?.areSeveral == true ? "The group \(name)" : "The group"
            let isRefused: Bool = group.ending == PrivateResults.Ending.refused.rawValue
            let outcome: String = isRefused ? "could not be read" : "was cut short"
            let effect: String =
                if terms.doTiesShowMembership {
                    ", so new members may be missing"
                } else if isRefused, terms.group?.areSeveral != true {
                    ""
                } else {
                    ", so nobody counts as having left"
                }
            note(.source, "\(subject) \(outcome)\(effect): \(fault.shown()). The next recheck reads it again.")
        }
        var work: [String] = []
        if let senders = terms.senders, senders.unusable.isEmpty, withoutTies > 0 || senders.needLookUp(since: recheck)
        {
            work.append("find out who you can write to")
        }
        if let group = terms.group, group.needsReading(since: recheck) {
            work.append(group.areSeveral ? "read the groups again" : "read the group again")
            if isAttended, !isUpdatingMembers {
                note(
                    .source,
                    "The members have yet to be read again. If that lasts, see the vouched volunteer's log.")
            }
        }
        if !work.isEmpty, !isAttended {
            let tasks: String = work.joined(separator: " and ")
            let text: String =
                ownVolunteer == .overdue
                ? "This node has yet to \(tasks). \(OwnVolunteerState.remedy)"
                : "Only a volunteer that you vouch for may \(tasks), and none is running. Run "
                    + "\"dmcheck work\" as the operator, or \"dmcheck client vouch ID\" for a volunteer that you trust."
            note(.noVouchedVolunteer, accounts: withoutTies, text)
        }
        return waits
    }
}

extension DatasetAccess {
    /// Whether ties of these datasets wait or are being read.
    package func hasOpenTies(in records: [DatasetRecord]) async throws -> Bool {
        try await privateProgress(of: records, patiently: true).contains { $0?.activity.hasOpenTies == true }
    }

    /// The progress of each dataset's private work; `nil` for one without senders or a group.
    ///
    /// Call this before reading the counts. If it shows no reading in progress, the counts then include the last one.
    func privateProgress(of records: [DatasetRecord], patiently: Bool = false) async throws -> [PrivateProgress?] {
        let ids: [DatasetID] = records.filter { $0.terms?.senders != nil || $0.terms?.group != nil }.map(\.id)
        var activities: [DatasetID: PrivateActivity] = [:]
        if !ids.isEmpty {
            for answer in try await run(QueryCall.reachOfAll(.activity(ids)), patiently: patiently) {
                for (id, activity) in zip(ids, answer.activities) { activities[id, default: .init()].add(activity) }
            }
        }
        return records.map { record in
            guard let terms = record.terms, let activity = activities[record.id] else { return nil }
            return PrivateProgress(
                terms: terms, activity: activity, now: environment.now(), clocks: environment.clocks,
                ownVolunteer: environment.ownVolunteer(for: record))
        }
    }
}

extension DatasetGroup {
    /// The sources, as the API shows them.
    var described: [Dataset.Group] {
        zip(sources, titles.all).map { source, title in
            let ending: PrivateResults.Ending? =
                switch source.ending {
                case .whole: .whole
                case .cutShort: .cutShort
                case .refused: .refused
                case nil: nil
                }
            var group = Dataset.Group()
            group.source = BlueskyPlatform.address(of: source.kind)
            group.title = source.title.isEmpty ? nil : title
            group.ending = ending?.rawValue
            group.fault = ending == nil || ending == .whole ? nil : source.fault
            return group
        }
    }
}

extension Sender {
    /// Why this account cannot be used as a sender.
    package var fault: String {
        switch state {
        case .notChecked, .active: "the sender \(label) is not looked up yet"
        case .missing: "the sender \(label) does not exist on Bluesky, or is deactivated"
        case .suspended: "the sender \(label) is suspended on Bluesky"
        case .optedOut:
            "the sender \(label) has opted out: it asks not to be shown to logged-out viewers (its owner can change "
                + "that in Bluesky under Settings, Privacy and security, Logged-out visibility)"
        case .deleted: "a sender was deleted from this cluster"
        }
    }
}
