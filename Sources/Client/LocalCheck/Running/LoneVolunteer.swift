import CheckClient
import CommandIO
import Foundation
import Synchronization
import Values

import enum Values.Platform

/// The volunteer that `dmcheck check` runs for one platform. It has a new identity in every run, so no cool-down from
/// an earlier run applies.
final class LoneVolunteer: Sendable {
    private struct State {
        var isRunning: Bool = true
        var isAskedToStop: Bool = false
        /// The time since which the node has had no lease for this volunteer.
        var idleSince: ContinuousClock.Instant?
        var remarks: [String] = []
        var outlook = Outlook()
        var haveTiesFailed: Bool = false
    }

    /// How long one answer of a platform may take. A platform that hangs must be given up within two minutes.
    static let answerSeconds: Double = 15
    /// An idle volunteer polls every second, so after this long without a lease no work is left for it.
    private static let idleTime: Duration = .milliseconds(2500)
    /// How long reading ties may fail before it is given up. For a rate limit, the time is longer than the platform's
    /// window.
    private static let tiesPatience: (failure: Duration, rateLimit: Duration) = (.seconds(45), .seconds(600))
    /// Different remarks that are kept for the summary.
    private static let keptRemarks: Int = 3

    let platform: Platform
    let checker: PersistentChecker
    /// The rows' part of `--limit`, if the platform charges.
    let limit: Int?
    private let terms: PlatformTerms
    let pace: Double
    private let readsLists: Bool
    private let readsTies: Bool
    private let isQuiet: Bool
    private let socket: String
    private let state: Mutex<State> = Mutex(State())
    private let stops: (stream: AsyncStream<Void>, continuation: AsyncStream<Void>.Continuation) =
        AsyncStream.makeStream()

    init(_ platform: Platform, _ plan: CheckPlan, socket: String) throws {
        let addresses = PlatformAddresses()
        let api = WatchedPlatform(
            try PlatformConnection(
                base: addresses[platform], proxies: addresses.proxies,
                seconds: Self.answerSeconds))
        let base: any Checker = platform.checker(
            api: api, tokenFile: plan.source.checkerTokenFile, requestsPerSecond: try addresses.rate(of: platform),
            tellsTies: plan.source.hasSender(on: .x), readsOwner: plan.source.readsTokenOwner)
        terms = platform.definition.terms
        pace = try addresses.pace(of: platform)
        limit = terms.centsPerUser > 0 ? plan.source.limitForRows : nil
        checker = PersistentChecker(base, terms: terms) { api.hasAnswered }
        self.platform = platform
        self.socket = socket
        readsLists = plan.source.questions.contains { $0 != .dm }
        readsTies = platform == .bluesky && plan.source.hasSender(on: .bluesky)
        isQuiet = plan.json
    }

    var title: String { platform.definition.title }
    var isRunning: Bool { state.withLock { $0.isRunning } }
    var outlook: Outlook { state.withLock { $0.outlook } }
    /// Whether it has given up reading ties.
    var haveTiesFailed: Bool { state.withLock { $0.haveTiesFailed } }
    /// Why this volunteer has left accounts without an answer.
    var remarks: [String] { state.withLock { $0.remarks } }

    func run() async -> VolunteerOutcome {
        defer { state.withLock { $0.isRunning = false } }
        var generator = SystemRandomNumberGenerator()
        let profile = Profile(screenName: "check", using: &generator)
        var configuration = VolunteerConfiguration(
            keyPrefix: "check", seed: generator.next(), platform: terms, limit: limit)
        configuration.isAlone = true
        configuration.requestsPerSecond = pace
        // The node need not limit its only volunteer, because the platform's rate limit does.
        configuration.capability = Capability(usersPerWindow: 1_000_000, windowSeconds: 1)
        do {
            let client = try ClusterClient(
                nodes: [NodeAddress(socket: socket)], credential: profile.credential, patienceSeconds: 0)
            var run = VolunteerRun(
                client: client, profile: profile, invite: nil, checker: checker, configuration: configuration
            ) { notice, totals in
                self.state.withLock { $0.outlook = totals.outlook }
                self.note(notice)
            }
            run.privateWorker = try await tieReader()
            return try await ClusterClient.with(client) { [run] _ in await run.run(stops: stops.stream) }
        } catch {
            await checker.close()
            return .failed(error.inWords)
        }
    }

    /// Creates a separate, vouched client for ties. The main client is not vouched for, or it would get back the
    /// accounts that it has given up on.
    private func tieReader() async throws -> PrivateWorker? {
        guard readsTies, let bluesky = checker.bluesky else { return nil }
        var generator = SystemRandomNumberGenerator()
        let profile = Profile(screenName: "ties", using: &generator)
        try await ClusterClient.with(ClusterClient(nodes: [NodeAddress(socket: socket)])) { owner in
            _ = try await owner.send(
                .register(profile.id, Registration(screenName: profile.screenName, secret: profile.secret)))
            _ = try await owner.send(.vouch(profile.id))
        }
        let client = try ClusterClient(
            nodes: [NodeAddress(socket: socket)], credential: profile.credential, patienceSeconds: 0)
        let addresses = PlatformAddresses()
        return PrivateWorker(client: client, checker: bluesky, isEager: true, links: addresses.connectToLinks) {
            failure, lasting in
            self.noteTieFailure(failure, lasting: lasting)
        }
    }

    private func noteTieFailure(_ failure: PlatformFailure, lasting: Duration) {
        var patience: Duration = .zero
        switch failure {
        case .wait:
            patience = Self.tiesPatience.rateLimit
            if !isQuiet {
                Terminal.endProgress()
                Terminal.printError("\(title): \(failure)")
            }
        case .temporary: patience = Self.tiesPatience.failure
        case .permanent, .listsRefused: break
        }
        guard lasting >= patience, state.withLock({ !exchange(&$0.haveTiesFailed, with: true) }) else { return }
        keep("\(title) does not tell who follows the senders: \(failure); run the same command again later")
    }

    /// Asks the volunteer to report its results and stop. Only the first call counts, because a second request would
    /// stop it at once.
    func stop() {
        let isFirst: Bool = state.withLock { !exchange(&$0.isAskedToStop, with: true) }
        if isFirst { stops.continuation.yield() }
    }

    /// Stops the volunteer if everything is answered, or if only accounts that it has given back remain.
    func stopIfFinished(_ load: Workload) {
        let isExhausted: Bool = state.withLock { state in
            if load.underWay > 0, state.idleSince != nil { state.idleSince = .now }
            return state.idleSince.map { .now - $0 > Self.idleTime } ?? false
        }
        guard load.ties?.isOpen != true || haveTiesFailed else { return }
        if isExhausted || load.unfinished + load.underWay == 0 { stop() }
    }

    private func note(_ notice: VolunteerNotice) {
        if case .granted = notice { state.withLock { $0.idleSince = nil } }
        if case .waiting(let wait, _) = notice, [.work, .ownLimit, .network, .pause].contains(wait) {
            state.withLock { $0.idleSince = .now }
        }
        if case .waiting(.window, let reason) = notice, !isQuiet {
            Terminal.endProgress()
            Terminal.printError("\(title): \(reason)")
        }
        if case .limitReached = notice {
            keep(
                readsLists
                    ? "--limit is reached; each name in a list counts too, so give a limit above the longest list"
                    : "--limit is reached; the same command checks the next accounts on X")
        }
        // This notice comes only once, so it is kept even if the list of remarks is full.
        if case .listsRefused = notice { state.withLock { $0.remarks.insert("\(title): \(notice)", at: 0) } }
        if case .rowRefused = notice { keep("\(notice)") }
        if case .listGivenBack = notice { keep("\(notice)") }
    }

    private func keep(_ remark: String) {
        state.withLock { if $0.remarks.count < Self.keptRemarks { $0.remarks.append(remark) } }
    }
}
