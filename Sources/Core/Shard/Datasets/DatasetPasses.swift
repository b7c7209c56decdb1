import Coding
import ShardMessages
import Values

/// One pass over a dataset's rows in a shard. It creates the tasks that the terms require, and recounts every account.
struct DatasetPass: NumberedRecord {
    /// The row at which to continue; `nil` when the pass has ended.
    var nextRow: Int? = 0
    /// The questions that the dataset asks for the first time.
    var newQuestions: [Question] = []
    /// The number of accounts that got a new task, and of those whose tasks were all already under way.
    var requeued: Int = 0
    var running: Int = 0
    /// Whether the pass leaves failed accounts as they are, because no operator has asked for it.
    var keepsFailures: Bool = false

    static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            nextRow: coder.field(1, \.nextRow), newQuestions: coder.rows(2, \.newQuestions),
            requeued: coder.field(3, \.requeued), running: coder.field(4, \.running),
            keepsFailures: coder.field(5, \.keepsFailures))
    }
}

/// Enforces the terms of a shard's datasets. New terms, a scheduled recheck or a changed limit start a ``DatasetPass``.
/// That is a durable job, so it continues after a restart or an election.
struct DatasetPasses: UsesDatasets {
    let stores: Stores

    private var marking: DatasetMarking { DatasetMarking(stores: stores) }

    /// Applies terms from the catalog, unless the shard already has this version or a newer one.
    func adopt(_ terms: DatasetTerms, of id: DatasetID) {
        guard var part = datasets.whole(id), terms.version > part.terms?.version ?? 0 else { return }
        if terms.rechecks != part.terms?.rechecks ?? 0, let moment = terms.settings.recheckUpTo {
            // Use this shard's time, because the catalog's time may be earlier than the last results here.
            part.makeStale(upTo: min(moment, context.now))
        }
        if terms.settings.everySeconds != part.terms?.settings.everySeconds { part.nextPeriod = nil }
        if terms.group?.reading != part.terms?.group?.reading { part.groupReadAt = context.now }
        if terms.stateVersion >= StateVersion.reach { part.hasPrivateData = true }
        let added: [Question] = terms.questions.filter { !part.questions.contains($0) }
        part.terms = terms
        part.questions = terms.questions
        part.detailsSince = terms.hasDetails ? part.detailsSince ?? context.now : nil
        part.nextPeriod = part.nextPeriod ?? terms.period(at: context.now, by: context.clocks)?.upperBound
        begin(in: part, adding: added)
    }

    /// Starts a pass for every dataset, after a change of the configuration that may affect their tasks or counts.
    func beginAll() { for part in datasets.wholeParts { begin(in: part) } }

    /// Starts a pass for the datasets of a sender's own followers or follows. It stores the members that their ties show.
    func beginWhereTiesShowMembership() {
        for part in datasets.wholeParts where part.terms?.doTiesShowMembership == true { begin(in: part) }
    }

    /// Starts a pass that holds every stored answer to the present rules. A pass that is under way begins again.
    func beginReviewOfAnswers() {
        for var part in datasets.wholeParts {
            if part.pass?.nextRow == nil { part.pass = DatasetPass(keepsFailures: true) }
            part.pass?.nextRow = 0
            datasets.save(part)
        }
    }

    private func begin(in part: DatasetPart, adding added: [Question] = []) {
        var part: DatasetPart = part
        let unfinished: [Question] = part.pass?.nextRow == nil ? [] : part.pass?.newQuestions ?? []
        part.pass = DatasetPass(newQuestions: unfinished + added)
        datasets.save(part)
    }

    // MARK: Schedules

    var nextPeriod: Timestamp? { datasets.wholeParts.compactMap(\.nextPeriod).min() }

    /// Starts the scheduled rechecks that are due. Several that were missed during downtime become one.
    func beginDue() throws {
        for var part in datasets.wholeParts where part.nextPeriod.map({ $0 <= context.now }) == true {
            guard let period = part.terms?.period(at: context.now, by: context.clocks) else { continue }
            part.nextPeriod = period.upperBound
            if context.now.era > 0, !isNew(period, for: part) {
                datasets.save(part)
                continue
            }
            try datasets.catalog.noteScheduledCheck(of: part.id, at: period.lowerBound, after: part.scheduledAt)
            part.makeStale(upTo: period.lowerBound)
            part.scheduledAt = period.lowerBound
            begin(in: part)
        }
    }

    /// After the clocks were set back, a period can fall due that has had its check. A second one could cost money.
    private func isNew(_ period: Range<Timestamp>, for part: DatasetPart) -> Bool {
        let isFirstPeriod: Bool = part.terms?.lastScheduled(at: context.now, by: context.clocks) == nil
        let checked: Timestamp = part.scheduledAt ?? .never
        return !isFirstPeriod && period.lowerBound > checked && period.lowerBound.onCalendar != checked.onCalendar
    }

    // MARK: Steps

    var hasWork: Bool { datasets.isInUse && datasets.wholeParts.contains { $0.pass?.nextRow != nil } }

    func step() throws {
        guard let part = datasets.wholeParts.first(where: { $0.pass?.nextRow != nil }) else { return }
        _ = try step(of: part.id)
    }

    /// Runs one step of a dataset's pass. The last step returns the counts of the whole pass.
    func step(of id: DatasetID) throws -> DatasetStep {
        guard var part = datasets.whole(id) else { throw CheckRefusal.unknownDataset }
        var pass: DatasetPass = part.pass ?? DatasetPass(nextRow: nil)
        if let first = pass.nextRow {
            let (rows, next) = try datasets.tables.rows(of: id, from: first)
            for var user in try marking.accounts(firstNamedIn: rows, of: id) {
                guard !pass.keepsFailures else {
                    datasets.noteChange(ofUser: user.uid)
                    datasets.noteDoubt(about: user.uid)
                    continue
                }
                try datasets.refresh(user.uid, in: part)
                guard part.terms != nil else { continue }
                let effect: DatasetMarking.Effect = try marking.ask(
                    about: &user, for: part, firstTime: pass.newQuestions)
                pass.requeued += effect == .requeued ? 1 : 0
                pass.running += effect == .running ? 1 : 0
            }
            pass.nextRow = next
            part.pass = pass
            datasets.save(part)
        }
        var step = DatasetStep(next: pass.nextRow)
        if pass.nextRow == nil {
            step.requeued = pass.requeued
            step.running = pass.running
        }
        return step
    }
}
