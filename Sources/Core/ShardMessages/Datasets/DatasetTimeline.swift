import Coding
import Values

/// One check of a dataset: its upload, a recheck, or a period of its schedule.
package struct DatasetCheck: Hashable, Sendable, PackedRecord {
    package var startedAt: Timestamp
    /// Answers up to this time are checked again, and later ones are reused. `nil` means the platform's default
    /// `maxAge`.
    package var staleUpTo: Timestamp?

    /// The time of the result that this check has used for an account; `nil` while it waits for one.
    ///
    /// - Parameter times: the times of the account's results for one question, oldest first.
    func answerTime(among times: [Timestamp], usualMaxAge: Int?, by clocks: ClockHistory) -> Timestamp? {
        let stale: Timestamp? = staleUpTo ?? usualMaxAge.map { clocks.time($0, before: startedAt) }
        return times.last { $0 <= startedAt && $0 > stale ?? .never } ?? times.first { $0 > startedAt }
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(startedAt: coder.next(\.startedAt), staleUpTo: coder.next(\.staleUpTo))
    }
}

/// When a dataset was checked, and since when it asks each question. Results do not say which dataset has asked for them.
///
/// It is kept from state version 9 on, and passes to the next version of the dataset.
package struct DatasetTimeline: Hashable, Sendable, NumberedRecord {
    /// The last two checks, oldest first.
    package private(set) var checks: [DatasetCheck] = []
    private var questions: [Question] = []
    private var firstAskedAt: [Timestamp] = []

    func firstAsked(_ question: Question) -> Timestamp? { zip(questions, firstAskedAt).first { $0.0 == question }?.1 }

    /// Records any new question in the terms, and any check that they have started.
    ///
    /// - Parameter scheduledAt: when the schedule last began a recheck.
    package mutating func note(_ terms: DatasetTerms, scheduledAt: Timestamp?, by clocks: ClockHistory) {
        let isFirstNote: Bool = questions.isEmpty
        for question in terms.questions where !questions.contains(question) {
            questions.append(question)
            firstAskedAt.append((isFirstNote ? terms.firstAsked(question) : terms.asked(question)) ?? .never)
        }
        let begun: [DatasetCheck?] = [
            upload(under: terms, by: clocks),
            terms.recheckedAt.map { DatasetCheck(startedAt: $0, staleUpTo: terms.recheckedUpTo) },
            scheduledAt.map { DatasetCheck(startedAt: $0, staleUpTo: $0) },
        ]
        guard let newest = begun.compactMap(\.self).max(by: { $0.startedAt < $1.startedAt }),
            newest.startedAt > checks.last?.startedAt ?? .never
        else { return }
        checks = checks.suffix(1) + [newest]
    }

    /// The check that a new file or `maxAge` starts; `nil` if the answers of the last check are still fresh enough.
    private func upload(under terms: DatasetTerms, by clocks: ClockHistory) -> DatasetCheck? {
        guard let start = terms.questions.compactMap(terms.asked).min() else { return nil }
        let stale: Timestamp? = terms.settings.maxAgeSeconds.map { clocks.time($0, before: start) }
        guard checks.last?.startedAt ?? .never <= stale ?? clocks.time(CommonLimits.datasetMaxAgeSeconds, before: start)
        else { return nil }
        return DatasetCheck(startedAt: start, staleUpTo: stale.map { max($0, .never) })
    }

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            checks: coder.rows(1, \.checks), questions: coder.rows(2, \.questions),
            firstAskedAt: coder.rows(3, \.firstAskedAt))
    }
}
