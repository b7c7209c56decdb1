import AnswerRules
import Coding
import Values

/// A change of a dataset's options. Properties that are `nil` stay unchanged.
package struct DatasetChange: Hashable, Sendable, NumberedRecord {
    /// Questions to add to the dataset.
    package var questions: [Question] = []
    package var maxConnections: Int?
    package var maxAgeSeconds: Int?
    /// The interval of scheduled rechecks; 0 turns them off.
    package var everySeconds: Int?
    /// Orders a recheck of the answers up to this time.
    package var recheckUpTo: Timestamp?
    /// Whether the profiles of its accounts are kept.
    package var details: Bool?
    /// Replaces the dataset's senders. An empty list removes them.
    package var senders: Senders?
    package var group: DatasetGroup?

    package var stateVersion: UInt32 {
        group?.stateVersion ?? (senders == nil ? StateVersion.jobs : StateVersion.reach)
    }

    package init(questions: [Question] = [], senders: Senders? = nil) {
        self.questions = questions
        self.senders = senders
    }

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        var change = try Self(questions: coder.rows(1, \.questions))
        change.maxConnections = try coder.field(2, \.maxConnections)
        change.maxAgeSeconds = try coder.field(3, \.maxAgeSeconds)
        change.everySeconds = try coder.field(4, \.everySeconds)
        change.recheckUpTo = try coder.field(5, \.recheckUpTo)
        change.details = try coder.field(6, \.details)
        change.senders = try coder.field(7, \.senders)
        change.group = try coder.field(8, \.group)
        try coder.require([change.maxAgeSeconds, change.everySeconds].allSatisfy { $0 ?? 0 <= Int32.max }, "seconds")
        return change
    }
}

/// A dataset's *terms*: its questions, and how fresh and complete the answers must be. The catalog owns them, and every
/// shard has a copy.
///
/// A dataset from before state version 8 has no terms, and starts no work until it is set or rechecked.
package struct DatasetTerms: Hashable, Sendable, NumberedRecord {
    /// Counts the changes, so that a shard knows the newer of two copies.
    package private(set) var version: Int = 0
    /// The current options: all changes merged.
    package private(set) var settings = DatasetChange()
    /// For each question, the time from which `maxAge` counts back.
    private var askedAt: [Timestamp] = []
    /// The time from which scheduled rechecks are counted.
    private var scheduledFrom = Timestamp(milliseconds: 0)
    /// The number of rechecks that were ordered, and the time of the last.
    package private(set) var rechecks: Int = 0
    package private(set) var recheckedAt: Timestamp?
    package var senders: Senders?
    package var group: DatasetGroup?
    /// The version of the dataset that this one has replaced. It is kept from state version 9 on.
    package private(set) var predecessor: DatasetID?
    package var timeline: DatasetTimeline?
    /// The default `maxAge` where look-ups cost money. A dataset from before state version 16 has none.
    package var paidMaxAgeSeconds: Int?

    /// The terms of a new dataset.
    package init(_ change: DatasetChange, at now: Timestamp) { apply(change, at: now) }

    /// Creates terms for a dataset from before state version 8. Its existing answers count as fresh, whatever their
    /// age.
    package init(takingOver questions: [Question]) {
        apply(DatasetChange(questions: questions), at: Timestamp(milliseconds: 0))
    }

    private init() {}

    package var questions: [Question] { settings.questions }
    package var hasDetails: Bool { settings.details == true }
    package var stateVersion: UInt32 {
        group?.stateVersion ?? (senders == nil ? StateVersion.jobs : StateVersion.reach)
    }

    /// Applies `body`, and raises the version if anything has changed. Returns whether it has.
    package mutating func revise(_ body: (inout DatasetTerms) -> Void) -> Bool {
        let before: DatasetTerms = self
        body(&self)
        guard self != before else { return false }
        version += 1
        return true
    }

    package mutating func apply(_ change: DatasetChange, at now: Timestamp, isReplacement: Bool = false) {
        version += 1
        if let new = change.senders {
            senders = new.all.isEmpty ? nil : new.keepingIDs(of: senders, matchesFormerNames: isReplacement)
            senders?.edition = version
        }
        if let new = change.group, new.kinds != group?.kinds ?? [] {
            group = new.sources.isEmpty ? nil : DatasetGroup(new, replacing: group, edition: version, at: now)
        }
        let all: [Question] = Question.allCases.filter { questions.contains($0) || change.questions.contains($0) }
        askedAt = all.map { (change.maxAgeSeconds == nil ? asked($0) : nil) ?? now }
        settings.questions = all
        settings.maxConnections = change.maxConnections ?? settings.maxConnections
        settings.maxAgeSeconds = change.maxAgeSeconds ?? settings.maxAgeSeconds
        settings.details = change.details ?? settings.details
        if let seconds = change.everySeconds, seconds != settings.everySeconds {
            settings.everySeconds = seconds
            scheduledFrom = now
        }
        if let moment = change.recheckUpTo {
            settings.recheckUpTo = moment
            rechecks = rechecks + 1
            recheckedAt = now
        }
    }

    /// The terms of the dataset's next version. It has its own questions, details and group. It keeps the limits, the
    /// schedule and the senders that it does not set.
    ///
    /// - Parameter id: the version that is replaced; `nil` before state version 9.
    /// - Parameter keepingGroup: whether the group stays, with its readings. It needs state version 10.
    package func replaced(
        by change: DatasetChange, of id: DatasetID? = nil, keepingGroup: Bool = false, at now: Timestamp
    ) -> DatasetTerms {
        var change: DatasetChange = change
        change.senders = change.senders ?? senders.map { Senders($0.all) }
        if change.senders?.all.isEmpty == false { change.questions.append(.dm) }
        var terms: DatasetTerms = self
        terms.settings.questions = []
        terms.askedAt = []
        terms.settings.details = nil
        if !keepingGroup { terms.group = nil }
        terms.apply(change, at: now, isReplacement: true)
        terms.predecessor = id
        return terms
    }

    /// For the terms of an upload: the version whose group it continues.
    package var predecessorWithGroup: DatasetID? { group.flatMap { $0.edition < version ? predecessor : nil } }

    /// The time up to which the last manual recheck has made answers stale.
    package var recheckedUpTo: Timestamp? { [settings.recheckUpTo, recheckedAt].compactMap(\.self).min() }

    /// When the last recheck began, manual or scheduled.
    package func lastRecheck(at time: Timestamp, by clocks: ClockHistory) -> Timestamp? {
        [recheckedAt, lastScheduled(at: time, by: clocks)].compactMap(\.self).max()
    }

    /// When the schedule last began a recheck.
    package func lastScheduled(at time: Timestamp, by clocks: ClockHistory) -> Timestamp? {
        period(at: time, by: clocks).flatMap { $0.lowerBound > scheduledFrom ? $0.lowerBound : nil }
    }

    package func asked(_ question: Question) -> Timestamp? { zip(questions, askedAt).first { $0.0 == question }?.1 }

    /// Since when the dataset, or an earlier version of it, asks the question; `nil` if that is not known.
    package func firstAsked(_ question: Question) -> Timestamp? {
        // A shard's copy of the timeline lacks the questions that a replacement has added.
        timeline?.firstAsked(question) ?? (version == 1 || timeline != nil ? asked(question) : nil)
    }

    /// The questions that the dataset asked at that time, or else its first ones.
    package func questions(asOf time: Timestamp) -> [Question] {
        let starts: [Timestamp] = questions.map { firstAsked($0) ?? .never }
        return zip(questions, starts).filter { $1 <= max(time, starts.min() ?? time) }.map(\.0)
    }

    /// Brings the timeline up to date, before and after a change. It needs state version 9.
    package mutating func noteChecks(scheduledAt: Timestamp?, by clocks: ClockHistory) {
        var updated: DatasetTimeline = timeline ?? DatasetTimeline()
        updated.note(self, scheduledAt: scheduledAt, by: clocks)
        timeline = updated
    }

    /// The age at which an answer is checked again. `nil` means never.
    package func maxAgeSeconds(on platform: Platform) -> Int? {
        settings.maxAgeSeconds ?? usualMaxAgeSeconds(on: platform)
    }

    package func usualMaxAgeSeconds(on platform: Platform) -> Int? {
        platform.isFree ? CommonLimits.datasetMaxAgeSeconds : paidMaxAgeSeconds
    }

    /// Whether a name that nobody had is looked up again for a new row, however recent that answer is.
    package func doubtsUnusedNames(on platform: Platform) -> Bool { settings.maxAgeSeconds != nil || platform.isFree }

    /// The longest list that is read. Unless the dataset sets it, the service's limit applies if lists cost money or an
    /// operator has changed that limit.
    package func maxConnections(in service: Service) -> Int {
        let isUsual: Bool = service.settings.maxConnections == ServiceSettings().maxConnections
        return settings.maxConnections
            ?? (isUsual && service.platform.isFree
                ? CommonLimits.datasetMaxConnections : service.settings.maxConnections)
    }

    package func freshness(
        for question: Question, on platform: Platform, recheckedUpTo: Timestamp? = nil, by clocks: ClockHistory
    ) -> Freshness {
        Freshness(
            maxAgeSeconds: maxAgeSeconds(on: platform), askedAt: asked(question), recheckedUpTo: recheckedUpTo,
            clocks: clocks)
    }

    /// The period of `everySeconds` in which `time` lies; `nil` without a schedule.
    package func period(at time: Timestamp, by clocks: ClockHistory) -> Range<Timestamp>? {
        guard let seconds = settings.everySeconds, seconds > 0 else { return nil }
        let now: Timestamp = max(time, scheduledFrom)
        let length = Int64(seconds) * 1000
        // The periods follow the calendar. After the clocks were set back, the schedule's start can be a later date.
        let distance: Int64 = now.onCalendar.milliseconds - scheduledFrom.onCalendar.milliseconds
        let passed: Int64 = (distance % length + length) % length
        let firstDate = Timestamp(milliseconds: now.onCalendar.milliseconds - passed)
        // If that date comes again before any other period has begun, the first period goes on.
        let isFirst: Bool =
            firstDate == scheduledFrom.onCalendar
            && clocks.time(of: firstDate.adding(seconds: -seconds), seenAt: now) <= scheduledFrom
        let start: Timestamp = isFirst ? scheduledFrom : max(clocks.time(of: firstDate, seenAt: now), scheduledFrom)
        return start..<Timestamp(milliseconds: now.milliseconds - passed + length)
    }

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        var terms = Self()
        terms.version = try coder.field(1, \.version)
        terms.settings = try coder.field(2, \.settings)
        terms.askedAt = try coder.rows(3, \.askedAt)
        terms.scheduledFrom = try coder.field(4, \.scheduledFrom)
        terms.rechecks = try coder.field(5, \.rechecks)
        terms.recheckedAt = try coder.field(6, \.recheckedAt)
        terms.senders = try coder.field(7, \.senders)
        terms.group = try coder.field(8, \.group)
        terms.predecessor = try coder.field(9, \.predecessor)
        terms.timeline = try coder.field(10, \.timeline)
        terms.paidMaxAgeSeconds = try coder.field(11, \.paidMaxAgeSeconds)
        return terms
    }
}

extension DatasetTerms {
    /// The current version of the senders or the group, whichever a lease of this kind reads.
    package func edition(of kind: PrivateLeaseRecord.Kind) -> Int? {
        kind == .senders ? senders?.edition : group?.edition
    }
}

extension Platform {
    fileprivate var isFree: Bool { definition.terms.centsPerUser == 0 }
}
