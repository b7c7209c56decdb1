import API
import Coordinator
import ShardMessages
import Values

/// A dataset as the API shows it: its description, its counts, and why it waits.
extension DatasetAccess {
    /// The sum of all shards' counts; `nil` for a dataset that was dropped since its record was read.
    package func progress(of records: [DatasetRecord], patiently: Bool = false) async throws -> [DatasetProgress?] {
        try await run(QueryCall.progress(of: records.map(\.id)), patiently: patiently)
    }

    /// Leaves out the datasets that were dropped meanwhile.
    package func summaries(of records: [DatasetRecord], patiently: Bool = false) async throws -> [Dataset] {
        let privateWork: [PrivateProgress?] = try await privateProgress(of: records, patiently: patiently)
        let progress: [DatasetProgress?] = try await progress(of: records, patiently: patiently)
        let isWaiting: Bool = progress.contains { $0?.accounts(where: \.isWaiting) ?? 0 > 0 }
        let isSettled: Bool = zip(records, progress).contains { $0.hasSenders && $1?.accounts(where: \.isWaiting) == 0 }
        let registry: Registry = try await run(RegistryReadCall())
        let ids: [DatasetID] = records.map(\.id)
        // These follow the progress, so that they are final when nothing waits. They are read side by side, because on
        // a busy node each read waits for the writes before it.
        async let obstaclesRead: Obstacles? =
            isWaiting
            ? Obstacles(reasons: WaitingReasons(registry: registry, totals: totals(), asking: self))
            : nil
        async let figuresRead: [DatasetFigures] = run(QueryCall.figures(of: ids))
        async let talliesRead: [DatasetTally] = run(QueryCall.tallies(of: ids))
        async let markedRead: [DatasetID: DatasetProgress] = countsOfMarked(
            in: records.filter(\.hasSenders).map(\.id), isExact: isSettled)
        let (obstacles, figures, tallies, marked) = try await (obstaclesRead, figuresRead, talliesRead, markedRead)
        return records.indices.compactMap { index in
            let record: DatasetRecord = records[index]
            guard let progress = progress[index] else { return nil }
            var dataset = Dataset(record, progress)
            dataset.waitingFor =
                obstacles?.sentences(for: record, progress, environment.ownVolunteer(for: record)) ?? []
            dataset.describeTerms(of: record, progress, registry, now: environment.now())
            dataset.describeAnswers(of: record, progress, figures[index])
            obstacles?.describePace(of: &dataset, record, progress, figures[index], now: environment.now())
            if let work = privateWork[index] { dataset.describePrivateWork(work, of: record, progress) }
            dataset.describeContacts(of: record, tallies[index], marked: marked[record.id])
            return dataset
        }
    }

    /// Counts the reused answers, the missing details and the coverage of a dataset.
    package func figures(of record: DatasetRecord) async throws -> DatasetFigures {
        try await run(QueryCall.figures(of: [record.id])).first ?? DatasetFigures()
    }

    /// The number of results that the cluster has ever accepted.
    package func acceptedResults() async throws -> UInt64 { try await totals().resultsAccepted }

    private func totals() async throws -> ShardStatistics {
        try await run(QueryCall.statistics()).totals
    }
}

/// What can keep the accounts of a dataset waiting.
private struct Obstacles {
    let reasons: WaitingReasons

    private var registry: Registry { reasons.registry }

    func sentences(for record: DatasetRecord, _ progress: DatasetProgress, _ own: OwnVolunteerState) -> [String] {
        var sentences: [String] = []
        for platform in Platform.allCases {
            var unattended: [Question] = []
            for question in record.questions {
                let count: Int = progress.accounts { $0.platform == platform && $0.waits(for: question) }
                guard count > 0 else { continue }
                if let fault = fault(of: question, on: platform) {
                    sentences.append("\(WaitingReasons.accounts(count, on: platform)) for \(question): \(fault).")
                } else if !isAttended(record, progress, on: platform) {
                    unattended.append(question)
                }
            }
            let count: Int = progress.accounts {
                $0.platform == platform && !$0.needsSecondClient && unattended.contains(where: $0.waits)
            }
            let idle: [ServiceName] = unattended.map { $0.service(on: platform) }
            sentences += reasons.limits(on: idle).filter { !sentences.contains($0) }
            if count > 0, !reasons.totals.isAllInCoolDown(idle),
                let service = idle.first.flatMap({ registry.service($0) })
            {
                let waiting: String = WaitingReasons.accounts(count, on: platform)
                switch platform == .bluesky ? own : .absent {
                case .starting: sentences.append("\(waiting) for this node, which is about to check them.")
                case .overdue:
                    sentences.append("\(waiting) for this node. \(OwnVolunteerState.remedy)")
                case .absent:
                    sentences.append(
                        "\(waiting) for a volunteer, and none is checking them now. "
                            + reasons.remedy(for: service, accounts: count))
                }
            }
        }
        sentences += confirmations(for: record, progress)
        return sentences.isEmpty ? [] : sentences + [reasons.quarantineNotice].compactMap(\.self)
    }

    /// Says which results wait for another volunteer, and what ends that.
    private func confirmations(for record: DatasetRecord, _ progress: DatasetProgress) -> [String] {
        var services: [Values.Service] = []
        var remedies: [String] = []
        for platform in Platform.allCases {
            func undecided(in questions: [Question]) -> Int {
                progress.accounts {
                    $0.platform == platform && $0.needsSecondClient && questions.contains(where: $0.waits)
                }
            }
            for question in record.questions
            where undecided(in: [question]) > 0 && fault(of: question, on: platform) == nil {
                guard let service = registry.service(question.service(on: platform)) else { continue }
                services.append(service)
                let remedy: String? = reasons.howToConfirm(in: service, accounts: undecided(in: record.questions))
                if let remedy, !remedies.contains(remedy) { remedies.append(remedy) }
            }
        }

        let disputed: Int = progress.accounts { $0.needsSecondClient && $0.isDisputed }
        let others: Int = progress.accounts(where: \.needsSecondClient) - disputed
        var facts: [String] = []
        if disputed > 0 {
            facts.append(
                "\(WaitingReasons.accounts(disputed)) for a third volunteer, because \(reasons.dispute(in: services.map(\.name)))."
            )
        }
        if others > 0 {
            facts.append(
                "\(WaitingReasons.accounts(others)) for another volunteer to confirm the first volunteer's result.")
        }
        return facts.isEmpty ? [] : [(facts + remedies).joined(separator: " ")]
    }

    /// Adds the time left, or says that the dataset waits behind other work.
    func describePace(
        of dataset: inout Dataset, _ record: DatasetRecord, _ progress: DatasetProgress, _ figures: DatasetFigures,
        now: Timestamp
    ) {
        func waiting(on platform: Platform) -> Int {
            progress.accounts { $0.platform == platform && $0.waitsForQuestion }
        }
        guard dataset.waiting > 0, let platform = Platform.allCases.max(by: { waiting(on: $0) < waiting(on: $1) }),
            isAttended(record, progress, on: platform)
        else { return }
        let open: [Question] = record.questions.filter { question in progress.accounts { $0.waits(for: question) } > 0 }
        guard open.allSatisfy({ fault(of: $0, on: platform) == nil }),
            !open.contains(where: { reasons.totals.isAllInCoolDown([$0.service(on: platform)]) })
        else { return }
        var others: Int = 0
        var resultsPerAnswer: Int = 1
        var leased: [Question: Int] = [:]
        for question in open {
            guard let service = registry.service(question.service(on: platform)) else { continue }
            let counts: ShardCounts = reasons.counts(of: service.name)
            leased[question] = counts.leased
            others += max(0, counts.pending + counts.bucketed - progress.accounts { $0.waits(for: question) })
            resultsPerAnswer = max(
                resultsPerAnswer, service.settings.redundancy, service.settings.trust == .sampled ? 2 : 1)
        }
        let recheck: Timestamp = max(record.createdAt, record.lastRecheck(figures) ?? record.createdAt)
        let asked: (Question) -> Timestamp = { max(recheck, record.terms?.asked($0) ?? recheck) }
        let start: Timestamp = record.questions.map(asked).max() ?? recheck
        dataset.timeLeftSeconds = TimeLeft(
            of: dataset, on: platform.definition.terms, earlier: record.questions.filter { asked($0) < start },
            leased: others > 0 ? [:] : leased, isRecheck: recheck > record.createdAt
        )?.seconds(
            in: reasons.totals.history, from: start, resultsPerAnswer: others > 0 ? nil : resultsPerAnswer, now: now)
        guard dataset.timeLeftSeconds == nil, others > Self.crowding * dataset.waiting else { return }
        dataset.waitingFor.append(
            "\(WaitingReasons.accounts(dataset.waiting)) behind up to \(others) checks of other lists. To put it first, if it "
                + "is not urgent yet, add its file again as before, with \"--name \(dataset.name) --ask "
                + "\(dataset.questions.joined(separator: ","))\(record.hasDetails ? " --details" : "") --replace --urgent\"."
        )
    }

    /// Whether a volunteer is working on any of the dataset's open questions. Volunteers work on the questions in turn.
    private func isAttended(_ record: DatasetRecord, _ progress: DatasetProgress, on platform: Platform) -> Bool {
        record.questions.contains { question in
            progress.accounts { $0.platform == platform && $0.waits(for: question) } > 0
                && reasons.counts(of: question.service(on: platform)).leased > 0
        }
    }

    /// A dataset is reported as waiting behind other work if that work is this many times larger than its own.
    private static let crowding: Int = 2

    /// Why the question's service grants no leases, and what to do.
    private func fault(of question: Question, on platform: Platform) -> String? {
        let name: ServiceName = question.service(on: platform)
        guard let service = registry.service(name), service.platform == platform, question.isAnswered(by: service)
        else {
            return "the cluster has no service \(name) of the right kind. Use \"dmcheck check\" for this question"
        }
        return WaitingReasons.fault(of: service)
    }
}

extension Dataset {
    fileprivate init(_ record: DatasetRecord, _ progress: DatasetProgress) {
        self.init()
        name = record.name.text
        title = record.title
        about = record.about
        questions = record.questions.map(\.rawValue)
        columns = record.headings
        accountColumn = record.headings.dropFirst(record.accountColumn).first ?? ""
        let offered: [Int] = GraphColumns.offered(among: record.headings, accountColumn: record.accountColumn)
        graphColumns = offered.isEmpty ? nil : offered.map { record.headings[$0] }
        refused = record.refusedPlaces.isEmpty ? nil : record.refusedPlaces
        contactedColumn = record.contactedPlaces.isEmpty ? nil : record.contactedPlaces
        encoding = record.encoding.isEmpty ? nil : record.encoding
        createdAt = record.createdAt.date
        rows = progress.rows
        invalid = progress.invalid
        blocked = progress.blocked
        accounts = progress.accounts()
        done = progress.accounts(where: \.isDone)
        failed = progress.accounts(where: \.isFailed)
        waiting = progress.accounts(where: \.isWaiting)
        let unconfirmed: Int = progress.accounts { $0.isFailed && $0.isLeftUnconfirmed }
        leftUnconfirmed = unconfirmed > 0 ? unconfirmed : nil
        let disputes: Int = progress.accounts(where: \.isDisputed)
        disputed = disputes > 0 ? disputes : nil
        byVerdict = progress.byVerdict.byName
    }
}

extension DatasetRecord {
    /// When its last recheck began, by order or by schedule.
    func lastRecheck(_ figures: DatasetFigures) -> Timestamp? {
        [terms?.recheckedAt, figures.scheduledAt].compactMap(\.self).max()
    }
}

extension Dataset {
    /// The defaults depend on the platform. A dataset with accounts of several shows the strictest age and the highest limit.
    fileprivate mutating func describeTerms(
        of record: DatasetRecord, _ progress: DatasetProgress, _ registry: Registry, now: Timestamp
    ) {
        let platforms: [Platform] = Platform.allCases.filter { platform in
            progress.accounts { $0.platform == platform } > 0
        }
        let lists: [Question] = record.questions.filter { $0 != .dm }
        let services: [Values.Service] = platforms.flatMap { platform in
            (lists.isEmpty ? [.followings] : lists).compactMap { registry.service($0.service(on: platform)) }
        }
        maxConnections = services.map { record.terms?.maxConnections(in: $0) ?? $0.settings.maxConnections }.max()
        maxAgeSeconds = platforms.compactMap { record.terms?.maxAgeSeconds(on: $0) }.min()
        everySeconds = record.terms?.settings.everySeconds ?? 0
        details = record.hasDetails
        nextRecheckAt = record.terms?.period(at: now, by: registry.clocks)?.upperBound.date
    }

    fileprivate mutating func describePrivateWork(
        _ work: PrivateProgress, of record: DatasetRecord, _ progress: DatasetProgress
    ) {
        if let senders = work.terms.senders {
            from = senders.all.map(\.label)
            fromIDs = senders.all.compactMap(\.id?.text)
            var counts = ByCanWrite()
            counts.yes = progress.accounts { $0.canWrite == true }
            counts.no = progress.accounts { $0.canWrite == false }
            byCanWrite = counts
        }
        groups = work.terms.group?.described
        sources = groups?.map(\.source)
        source = sources?.first
        sourceReadAt = work.terms.group.map { max($0.readAt, record.createdAt).date }
        waitingFor += work.waits(progress, of: record.name).compactMap(\.text)
        // Scripts poll until `waiting` is 0, so it must not be 0 too early. While a group is being read, any row may
        // change. And while ties are being reported, their shard does not count the account as waiting.
        let unfinished: Int =
            work.isUpdatingMembers ? done : work.activity.hasOpenTies && waiting == 0 ? min(1, done) : 0
        waiting += unfinished
        done -= unfinished
    }

    /// - Parameter marked: how the shards count the accounts that are marked `doNotContact`.
    fileprivate mutating func describeContacts(
        of record: DatasetRecord, _ tally: DatasetTally, marked: DatasetProgress?
    ) {
        contacted = tally.ticks
        notes = tally.texts
        if let marked, var counts = byCanWrite {
            // Marked accounts move to `no`, as in `Reach.canWrite(byPlatform:isMarked:)`.
            // The two were read a moment apart, so they may disagree while accounts are being checked.
            counts.yes = max(0, counts.yes - marked.accounts { $0.canWrite == true })
            counts.no += marked.accounts { $0.canWrite != false }
            byCanWrite = counts
        }
        guard let group = record.terms?.group else { return }
        var found = Members()
        found.new = tally.joined
        found.left = tally.left
        found.since = group.previousReading < group.reading ? group.previousReading.date : nil
        found.optedOut = group.optedOut
        members = found
    }

    fileprivate mutating func describeAnswers(
        of record: DatasetRecord, _ progress: DatasetProgress, _ figures: DatasetFigures
    ) {
        reused = figures.accounts.reused
        oldestReusedAt = figures.accounts.oldestReused?.date
        withoutDetails = record.hasDetails ? figures.accounts.withoutDetails : nil
        recheckedAt = record.lastRecheck(figures)?.date
        var sum = ShardMessages.Coverage()
        var parts = ByQuestion()
        for question in record.questions {
            var part = QuestionProgress()
            part.waiting = progress.accounts { $0.waits(for: question) }
            part.failed = progress.accounts { $0.hasFailed(question) }
            part.done = accounts - part.waiting - part.failed
            if question != .dm { part.coverage = Dataset.Coverage(figures.accounts[question]) }
            sum.add(figures.accounts[question])
            parts[question] = part
        }
        byQuestion = parts
        if record.questions != [.dm] { coverage = Dataset.Coverage(sum) }
    }
}

extension Dataset.Coverage {
    fileprivate init(_ coverage: ShardMessages.Coverage) {
        self.init()
        read = coverage.read
        expected = coverage.expected
        hidden = coverage.hidden
        skippedLists = coverage.skippedLists
    }
}

extension [VerdictCount] {
    package var byName: [String: Int] { reduce(into: [:]) { $0[$1.verdict.name] = $1.count } }
}
