import CheckClient
import CommandIO
import Foundation
import Values

/// The progress line of a check. Percentage and time left are based on requests, because one list can take longer than
/// all verdicts.
struct ProgressMeter {
    /// A log gets a line for each tenth of the work, once a check has taken this many seconds.
    private static let secondsUntilLog: Double = 5

    /// Where the accounts come from, as words that follow "accounts".
    private let place: String
    private let isQuiet: Bool
    private let began: ContinuousClock.Instant = .now
    private var loggedTenths: Int = 0
    /// The share of the answers that earlier runs have found.
    private var earlierShare: Double?

    init(place: String, isQuiet: Bool) {
        self.place = place
        self.isQuiet = isQuiet
    }

    mutating func show(_ loads: [(volunteer: LoneVolunteer, load: Workload)]) {
        let elapsed: Double = (ContinuousClock.now - began) / .seconds(1)
        var sum: (all: Int, unfinished: Int) = (0, 0)
        var done: Double = 0
        var left: Double = 0
        var times: [Double?] = []
        for (volunteer, load) in loads {
            let outlook: Outlook = volunteer.outlook
            let requests: Double = outlook.requestsLeft(
                verdicts: load.unfinished - load.unfinishedLists, lists: load.unfinishedLists,
                on: volunteer.platform.definition.terms)
            // An account is finished when it has all its answers, and its ties.
            sum.all += max(load.accounts.all, load.ties.map { $0.finished + $0.unfinished } ?? 0)
            sum.unfinished += max(load.accounts.unfinished, load.ties?.unfinished ?? 0)
            done = done + Double(outlook.requests)
            left = left + requests
            guard let ties = load.ties else {
                if load.unfinished > 0 { times.append(outlook.seconds(for: requests, after: elapsed)) }
                continue
            }
            // Requests for ties share the platform's rate limit with the other requests.
            let tiesLeft: Double = ties.requests(for: ties.unfinished)
            done += ties.requests(for: ties.finished)
            left += tiesLeft
            times.append((requests + tiesLeft) / volunteer.pace)
        }
        let finished: Int = sum.all - sum.unfinished
        let earlier: Double = earlierShare ?? Double(finished) / Double(max(1, sum.all))
        earlierShare = earlier
        let percent = Int(100 * (earlier + (1 - earlier) * done / max(1, done + left)))
        var line: String = "\(percent) %  \(finished) of \(sum.all) accounts\(place)"
        if !times.contains(nil), let seconds = times.compactMap(\.self).max() {
            line += ", about \(Wording.duration(seconds: seconds)) left"
        }
        Terminal.progress(line)
        guard !isQuiet, elapsed >= Self.secondsUntilLog, percent / 10 > loggedTenths, sum.unfinished > 0,
            !Terminal.canRewriteLines(of: STDERR_FILENO)
        else { return }
        loggedTenths = percent / 10
        Terminal.printError(line)
    }
}
