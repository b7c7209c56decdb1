import API
import Checks

extension Dataset {
    /// Fewer lists say nothing about the others.
    private static let tellingLists: Int = 3

    /// The time that the waiting questions take, if their requests go as fast as those of the answered ones have.
    ///
    /// A verdict is a small part of a request. A list is its pages, and an unread one counts like those that are read.
    ///
    /// - Parameter elapsed: the seconds since the first result of this round of work.
    func timeLeft(on platform: PlatformTerms, after elapsed: Double, isRecheck: Bool) -> Double? {
        let perVerdict: Double = 1 / Double(platform.usersPerRequest)
        var (done, left, answers): (Double, Double, Int) = (0, 0, 0)
        for part in Question.allCases.compactMap({ byQuestion?[$0] }) {
            var requests: Double = perVerdict
            if let coverage = part.coverage {
                guard part.done >= Self.tellingLists || part.waiting == 0 else { return nil }
                // During a recheck, the coverage still has the lists that wait.
                let lists: Int = max(1, part.done + (isRecheck ? part.waiting : 0))
                requests += 0.5 + Double(coverage.read + coverage.hidden) / Double(lists * platform.usersPerPage)
            }
            done += Double(part.done) * requests
            left += Double(part.waiting) * requests
            answers += part.done
        }
        let own: Int = answers - (reused ?? 0)
        guard left > 0, own > 0 else { return nil }
        return (elapsed * left / (done * Double(own) / Double(answers))).rounded(.up)
    }
}
