import API
import Datasets
import ShardMessages
import Values

/// The public progress figures: totals, their history, and the names that volunteers chose.
///
/// It contains no user and no client id.
struct PublicFigures: Sendable {
    /// All clients with one name. A person has one client for each tab and machine.
    private struct Volunteer {
        var name: String
        var results = 0
        var isActive = false
    }

    static let clientsPerPage = 1000
    /// Anyone can register clients, so the number that is read needs a limit.
    static let maximumClientPages = 100
    private static let volunteersShown = 100
    private static let curveSegments: Int64 = 60
    /// Several windows of the platforms' rate limits, because volunteers work in bursts.
    private static let rateWindowSeconds = 3600
    /// One window of X's rate limit: a working volunteer may be silent this long.
    private static let activeSeconds = 900

    /// Whether the figures are rounded and shown late. Exact ones would tell a client which of its results were checked.
    let isBlurred: Bool
    private let now: Timestamp
    private let since: Timestamp?
    private let accounts: Int
    private let history: ResultHistory
    private var finished = 0
    private var remaining = 0
    private var remainingForBrowsers = 0
    /// Larger than `remaining` where several clients check each user.
    private var resultsNeeded = 0.0
    /// The counts of tasks for lists. One such task takes as long as a hundred verdicts.
    private var lists: (finished: Int, remaining: Int) = (0, 0)
    /// Whether a pause, a cool-down or a throttle keeps some tasks from being leased. No time left is shown then.
    private var isHeldBack: Bool = false
    /// By name in lower case.
    private var volunteers: [String: Volunteer] = [:]
    private var hasAllClients = false
    private(set) var clientPages = 0

    /// - Parameter since: when the curve and the rate begin, if not with the first result.
    init(
        _ statistics: ShardStatistics, services: [Values.Service], now: Timestamp, isExact: Bool = false,
        since: Timestamp? = nil
    ) {
        self.now = now
        self.since = since?.onCalendar
        accounts = statistics.users - statistics.tasks.unmarked
        isBlurred = !isExact && !statistics.trust.services.isEmpty
        history = statistics.history
        for part in statistics.services {
            finished += part.counts.done + part.counts.failed
            guard let service = services.first(where: { $0.name == part.service }), service.state != .revoked else {
                continue
            }
            let open = part.counts.pending + part.counts.bucketed + part.counts.leased
            remaining += open
            if open > 0, service.state == .paused || !statistics.restrictions(on: [service.name]).isEmpty {
                isHeldBack = true
            }
            if service.schema == .users {
                lists = (lists.finished + part.counts.done + part.counts.failed, lists.remaining + shown(open))
            }
            resultsNeeded += Double(shown(open)) * Double(service.settings.redundancy)
            if service.platform.definition.browserScript != nil,
                service.name == Question.dm.service(on: service.platform) || service.direction != nil
            {
                remainingForBrowsers += open
            }
        }
    }

    /// Adds the clients that have results and are not quarantined. A node's count would tell how many results were repeated.
    mutating func add(_ page: Listing<ClientRecord>) {
        clientPages += 1
        hasAllClients = page.next == nil
        let activeSince = now.adding(seconds: -Self.activeSeconds)
        for client in page.items where client.state != .quarantined {
            // A quarantine outlasts unregistering.
            if client.state == .unregistered, client.reason != nil { continue }
            let results = client.statistics.usersByVerdict.reduce(0) { $0 + $1.count }
            guard results > 0, !(client.isVouched && client.screenName == Wording.confirmingNode) else { continue }
            let name: String = client.displayName ?? client.screenName
            let key = name.lowercased()
            var volunteer = volunteers[key] ?? Volunteer(name: name)
            volunteer.results += results
            if client.state != .unregistered, client.lastAccessAt > activeSince { volunteer.isActive = true }
            volunteers[key] = volunteer
        }
    }

    /// Evenly spaced times from the first result until now, or until the last result if no work remains.
    private var curveTimes: [Timestamp] {
        guard let period = history.period, since.map({ $0 < period.upperBound }) ?? true else { return [] }
        let start = max(period.lowerBound, since ?? period.lowerBound).milliseconds
        let end = remaining == 0 ? period.upperBound : max(period.upperBound, now.onCalendar)
        let length = end.milliseconds - start
        return (0...Self.curveSegments).map { Timestamp(milliseconds: start + length * $0 / Self.curveSegments) }
    }

    /// The count as the public page shows it. It is rounded up, so that remaining work is never shown as zero.
    private func shown(_ count: Int) -> Int {
        guard isBlurred else { return count }
        let step = count < 100 ? 10 : 100
        return (count + step - 1) / step * step
    }

    var progress: PublicProgress {
        let age: Int = since.map { Int((now.onCalendar.milliseconds - $0.milliseconds) / 1000) } ?? .max
        let rate = history.resultsPerSecond(window: min(Self.rateWindowSeconds, max(1, age)), now: now)
        let recent: Int =
            history.total(before: now) - history.total(before: now.adding(seconds: -min(Self.rateWindowSeconds, age)))
        let listRate: Double = rate * min(1, Double(shown(lists.finished)) / Double(max(1, recent)))
        let seconds: Double = max(resultsNeeded / rate, lists.remaining == 0 ? 0 : Double(lists.remaining) / listRate)
        let earlier: Int = since.map(history.total) ?? 0
        let ranking = volunteers.values.sorted { ($1.results, $0.name) < ($0.results, $1.name) }
        return .with {
            $0.at = now.date
            $0.rounded = isBlurred ? true : nil
            $0.accounts = shown(accounts)
            $0.finished = shown(finished)
            $0.remaining = shown(remaining)
            $0.remainingForBrowsers = shown(remainingForBrowsers)
            $0.resultsPerSecond = rate
            $0.timeLeftSeconds = remaining > 0 && !isHeldBack && seconds.isFinite ? seconds.rounded(.up) : nil
            $0.curve = curveTimes.map { time in
                .with {
                    $0.at = time.date
                    $0.results = shown(history.total(before: time) - earlier)
                }
            }
            $0.volunteerCount = volunteers.count
            $0.allVolunteersCounted = hasAllClients
            $0.volunteers = ranking.prefix(Self.volunteersShown).map { volunteer in
                .with {
                    $0.name = volunteer.name.shown(keepingJoiners: true)
                    $0.results = shown(volunteer.results)
                    $0.active = volunteer.isActive
                }
            }
        }
    }
}
