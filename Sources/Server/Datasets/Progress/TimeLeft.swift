import API
import ShardMessages
import Values

/// A dataset's work in requests to the platform, and from that its time left.
///
/// A verdict is a small part of a request. A list is its pages, and an unread one counts like those that are read.
struct TimeLeft {
    private struct Part {
        /// The answers of this round of work, and those that wait.
        let done: Double
        let waiting: Double
        /// For each answer.
        let requests: Double
        /// The requests that are spent on answers which have not arrived.
        var underWay: Double = 0
    }

    /// Fewer lists say nothing about the others.
    private static let tellingLists: Int = 3

    private var parts: [Part] = []

    /// `nil` while too few lists are read.
    ///
    /// - Parameters:
    ///   - earlier: the questions that were asked before this round of work.
    ///   - leased: the dataset's accounts that volunteers hold. Their lists count as half read.
    init?(
        of dataset: Dataset, on platform: PlatformTerms, earlier: [Question], leased: [Question: Int], isRecheck: Bool
    ) {
        let questions: [(Question, Dataset.QuestionProgress)] = Question.allCases.compactMap { question in
            dataset.byQuestion?[question].map { (question, $0) }
        }
        // Nobody counts which questions have reused their answers. It is most likely those that are finished.
        var reused: Int = dataset.reused ?? 0
        for (question, part) in questions.filter({ $1.waiting == 0 }) + questions.filter({ $1.waiting > 0 }) {
            var requests: Double = 1 / Double(platform.usersPerRequest)
            if let coverage = part.coverage {
                guard part.done >= Self.tellingLists || part.waiting == 0 else { return nil }
                // During a recheck, the coverage still has the lists that wait.
                let lists: Int = max(1, part.done + (isRecheck ? part.waiting : 0))
                requests += 0.5 + Double(coverage.read + coverage.hidden) / Double(lists * platform.usersPerPage)
            }
            let old: Int = min(reused, part.done)
            reused -= old
            let done: Int = part.waiting == 0 && earlier.contains(question) ? 0 : part.done - old
            parts.append(Part(done: Double(done), waiting: Double(part.waiting), requests: requests))
            if part.coverage != nil {
                parts[parts.count - 1].underWay = Double(min(leased[question] ?? 0, part.waiting)) * requests / 2
            }
        }
    }

    /// The time that the waiting questions take, if their requests go as fast as the latest have.
    ///
    /// - Parameter resultsPerAnswer: the most that one answer takes; `nil` if other work may be under way beside it.
    ///   Otherwise the cluster's latest results are the dataset's own, and the time that it has waited does not count.
    func seconds(in history: ResultHistory, from start: Timestamp, resultsPerAnswer: Int?, now: Timestamp) -> Double? {
        let answers: Double = parts.reduce(0) { $0 + $1.done }
        let (results, seconds): (Double, Double) = history.latest(
            resultsPerAnswer.map { Double($0) * answers } ?? .infinity, from: start, now: now)
        // After a break, the results are those of the questions that are still open, as far as they have any.
        var (unexplained, done): (Double, Double) = (results, 0)
        for group in [parts.filter { $0.waiting > 0 }, parts.filter { $0.waiting == 0 }] {
            let count: Double = group.reduce(0) { $0 + $1.done }
            done += group.reduce(0) { $0 + $1.done * $1.requests } * min(1, unexplained / max(1, count))
            unexplained -= min(unexplained, count)
        }
        let left: Double = parts.reduce(0) { $0 + $1.waiting * $1.requests }
        let underWay: Double = parts.reduce(0) { $0 + $1.underWay }
        return left > 0 && done > 0 ? (seconds * left / (done + underWay)).rounded(.up) : nil
    }
}
