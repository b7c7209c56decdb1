import Coding
import ShardMessages
import Values

/// One pass over a dataset's accounts in a shard. It creates the tasks that the terms require, and recounts every account.
struct DatasetPass: NumberedRecord {
    /// `nil` when the pass has ended. In old logs, it is the row at which to continue.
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
struct DatasetPasses: UsesUsers, UsesDatasets {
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
            part.walk = nil
            datasets.save(part)
        }
    }

    private func begin(in part: DatasetPart, adding added: [Question] = []) {
        var part: DatasetPart = part
        let unfinished: [Question] = part.pass?.nextRow == nil ? [] : part.pass?.newQuestions ?? []
        part.pass = DatasetPass(newQuestions: unfinished + added)
        part.walk = nil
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

    /// The shortest pass goes first, so that a small dataset does not wait for a large one. In old logs, the oldest does.
    func step() throws {
        func length(_ part: DatasetPart) -> Int {
            context.version.includes(.endingWaits) ? part.walk?.accountsLeft ?? part.progress.rows : 0
        }
        let passing: [DatasetPart] = datasets.wholeParts.filter { $0.pass?.nextRow != nil }
        if let part = passing.min(by: { length($0) < length($1) }) { try step(in: part) }
    }

    /// How far a dataset's pass is. After its end, it has the counts of the whole pass.
    func progress(of id: DatasetID) throws -> DatasetStep {
        // In old logs, the caller drives the pass too.
        if !context.version.includes(.endingWaits), let part = datasets.whole(id) { try step(in: part) }
        guard let part = datasets.whole(id) else { throw CheckRefusal.unknownDataset }
        guard part.pass?.nextRow == nil else { return DatasetStep(next: part.walk?.thousandths ?? 0) }
        var step = DatasetStep()
        (step.requeued, step.running) = (part.pass?.requeued ?? 0, part.pass?.running ?? 0)
        return step
    }

    private func step(in part: DatasetPart) throws {
        var part: DatasetPart = part
        guard var pass = part.pass, let row = pass.nextRow else { return }
        let accounts: [UserRow]
        (accounts, pass.nextRow) = try nextAccounts(of: &part, orFrom: row)
        for var user in accounts {
            guard !pass.keepsFailures else {
                datasets.noteChange(ofUser: user.uid)
                datasets.noteDoubt(about: user.uid)
                continue
            }
            try datasets.refresh(user.uid, in: part)
            guard part.terms != nil else { continue }
            let effect: DatasetMarking.Effect = try marking.ask(about: &user, for: part, firstTime: pass.newQuestions)
            pass.requeued += effect == .requeued ? 1 : 0
            pass.running += effect == .running ? 1 : 0
        }
        part.pass = pass
        datasets.save(part)
    }

    /// Old logs go in the order of the rows.
    private func nextAccounts(of part: inout DatasetPart, orFrom row: Int) throws -> ([UserRow], nextRow: Int?) {
        let id: DatasetID = part.id
        guard context.version.includes(.endingWaits) else {
            let (rows, next) = try datasets.tables.rows(of: id, from: row)
            return (try marking.accounts(firstNamedIn: rows, of: id), next)
        }
        part.walk = part.walk ?? AccountWalk(expecting: part.progress.rows)
        let uids: [Int64] = try AccountWalk.step(&part.walk, before: users.nextUID) {
            try datasets.tables.accounts(in: id, among: $0)
        }
        return (try uids.compactMap(users.find(uid:)), part.walk == nil ? nil : 0)
    }
}
