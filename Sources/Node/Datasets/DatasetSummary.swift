import API
import Checks
import Coordinator

/// A dataset as the API shows it: its description, its counts, and why it waits.
extension DatasetAccess {
    /// The sum of all shards' counts; `nil` for a dataset that was dropped since its record was read.
    package func progress(of records: [DatasetRecord], patiently: Bool = false) async throws -> [DatasetProgress?] {
        try await run(QueryCall.progress(of: records.map(\.id)), patiently: patiently)
    }

    /// Leaves out the datasets that were dropped meanwhile.
    func summaries(of records: [DatasetRecord], patiently: Bool = false) async throws -> [Dataset] {
        let progress: [DatasetProgress?] = try await progress(of: records, patiently: patiently)
        let isWaiting: Bool = progress.contains { $0?.accounts(where: \.isWaiting) ?? 0 > 0 }
        let obstacles: Obstacles? = isWaiting ? try await obstacles() : nil
        return zip(records, progress).compactMap { record, progress in
            guard let progress else { return nil }
            var dataset = Dataset(record, progress)
            dataset.waitingFor = obstacles?.sentences(for: record, progress) ?? []
            return dataset
        }
    }

    /// The number of results that the cluster has ever accepted.
    package func acceptedResults() async throws -> UInt64 { try await totals().resultsAccepted }

    private func totals() async throws -> ShardStatistics {
        try await run(QueryCall.statistics()).totals
    }

    private func obstacles() async throws -> Obstacles {
        try await Obstacles(reasons: WaitingReasons(registry: run(RegistryReadCall()), totals: totals()))
    }
}

/// What can keep the accounts of a dataset waiting.
private struct Obstacles {
    let reasons: WaitingReasons

    private var registry: Registry { reasons.registry }

    func sentences(for record: DatasetRecord, _ progress: DatasetProgress) -> [String] {
        var sentences: [String] = []
        var remedies: [String] = []
        for platform in Platform.allCases {
            var unattended: [Question] = []
            for question in record.questions {
                let count: Int = progress.accounts { $0.platform == platform && $0.waits(for: question) }
                guard count > 0 else { continue }
                if let fault = fault(of: question, on: platform) {
                    sentences.append("\(WaitingReasons.accounts(count, on: platform)) for \(question): \(fault).")
                } else if let service = registry.service(question.service(on: platform)) {
                    if reasons.counts(of: service.name).leased == 0 { unattended.append(question) }
                    let remedy: String = WaitingReasons.howToConfirm(in: service)
                    if !remedies.contains(remedy),
                        progress.accounts(where: { $0.platform == platform && $0.needsSecondClient }) > 0
                    {
                        remedies.append(remedy)
                    }
                }
            }
            let count: Int = progress.accounts {
                $0.platform == platform && !$0.needsSecondClient && unattended.contains(where: $0.waits)
            }
            if count > 0, let service = unattended.first.flatMap({ registry.service($0.service(on: platform)) }) {
                sentences.append(
                    "\(WaitingReasons.accounts(count, on: platform)) for a volunteer, and none is checking them now. "
                        + reasons.remedy(for: service))
            }
        }
        let undecided: Int = progress.accounts(where: \.needsSecondClient)
        if undecided > 0 {
            sentences.append(
                "\(WaitingReasons.accounts(undecided)) for another volunteer to confirm a result that does not count alone. "
                    + remedies.joined(separator: " "))
        }
        return sentences
    }

    /// Why the question's service grants nothing, and what to do.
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
        (name, title, about) = (record.name.text, record.title, record.about)
        questions = record.questions.map(\.rawValue)
        columns = record.headings
        accountColumn = record.headings.dropFirst(record.accountColumn).first ?? ""
        createdAt = record.createdAt.date
        (rows, invalid, blocked) = (progress.rows, progress.invalid, progress.blocked)
        accounts = progress.accounts()
        done = progress.accounts(where: \.isDone)
        failed = progress.accounts(where: \.isFailed)
        waiting = progress.accounts(where: \.isWaiting)
        byVerdict = progress.byVerdict.byName
    }
}
