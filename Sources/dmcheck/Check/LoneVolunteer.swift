import CheckClient
import Foundation
import Synchronization
import Values

import enum Values.Platform

/// A check's volunteer for one platform. It is new in every run, so it also gets what an earlier one gave back.
final class LoneVolunteer: Sendable {
    private struct State {
        var isRunning: Bool = true
        var isAskedToStop: Bool = false
        /// Since when the node has had no lease for it.
        var idleSince: ContinuousClock.Instant?
        var remarks: [String] = []
        var outlook = Outlook()
        var haveTiesFailed: Bool = false
    }

    /// How long one answer of a platform may take. A platform that hangs must be given up within two minutes.
    static let answerSeconds: Double = 15
    /// An idle volunteer asks again every second, so after this time the node has nothing that it may give to it.
    private static let idleTime: Duration = .milliseconds(2500)
    /// A platform that gives no ties for this long is given up. A rate limit is waited for beyond the platform's window.
    private static let tiesPatience: (failure: Duration, rateLimit: Duration) = (.seconds(45), .seconds(600))
    /// Different remarks that are kept for the summary.
    private static let keptRemarks: Int = 3

    let platform: Platform
    let checker: PersistentChecker
    /// `--limit`, if the platform charges.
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

    init(_ platform: Platform, _ command: CheckCommand, socket: String) throws {
        let addresses = PlatformAddresses(environment: ProcessInfo.processInfo.environment)
        let api = WatchedPlatform(
            try PlatformConnection(
                base: addresses[platform], proxies: addresses.proxies,
                seconds: Self.answerSeconds))
        let base: any Checker = platform.checker(
            api: api, tokenFile: command.source.checkerTokenFile, requestsPerSecond: try addresses.rate(of: platform),
            tellsTies: command.source.hasSender(on: .x))
        terms = platform.definition.terms
        pace = try addresses.pace(of: platform)
        limit = terms.centsPerUser > 0 ? command.source.limit : nil
        checker = PersistentChecker(base, terms: terms) { api.hasAnswered }
        self.platform = platform
        self.socket = socket
        readsLists = command.source.questions.contains { $0 != .dm }
        readsTies = platform == .bluesky && command.source.hasSender(on: .bluesky)
        isQuiet = command.json
    }

    var title: String { platform.definition.title }
    var isRunning: Bool { state.withLock { $0.isRunning } }
    var outlook: Outlook { state.withLock { $0.outlook } }
    /// Whether it has given up reading ties.
    var haveTiesFailed: Bool { state.withLock { $0.haveTiesFailed } }
    /// Why it has left accounts without an answer.
    var remarks: [String] { state.withLock { $0.remarks } }

    func run() async -> VolunteerOutcome {
        defer { state.withLock { $0.isRunning = false } }
        var generator = SystemRandomNumberGenerator()
        let profile = Profile(screenName: "check", using: &generator)
        var configuration = VolunteerConfiguration(
            keyPrefix: "check", seed: generator.next(), platform: terms, limit: limit)
        (configuration.isAlone, configuration.requestsPerSecond) = (true, pace)
        // The node need not ration its only volunteer: the platform says when it has had enough.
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
            return .failed("\(error)")
        }
    }

    /// Ties need a client that is vouched for. It is a second one, because such a client is given again what it gave back.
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
        let addresses = PlatformAddresses(environment: ProcessInfo.processInfo.environment)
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

    /// Has it report its results and end. A second request would make it end at once, so there is only one.
    func stop() {
        let isFirst: Bool = state.withLock { !exchange(&$0.isAskedToStop, with: true) }
        if isFirst { stops.continuation.yield() }
    }

    /// Stops it if all is answered, or if only the accounts are left that it has given back.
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
        if case .waiting(let wait, _) = notice, wait == .work || wait == .cluster {
            state.withLock { $0.idleSince = .now }
        }
        if case .waiting(.window, let reason) = notice, !isQuiet {
            Terminal.endProgress()
            Terminal.printError("\(title): \(reason)")
        }
        if case .limitReached = notice {
            keep(
                readsLists
                    ? "--limit is reached; each name in a list counts too, so go on with a limit above the longest list"
                    : "--limit is reached; the same command checks the next accounts on X")
        }
        // It comes once, and its remedy must not be crowded out.
        if case .listsRefused = notice { state.withLock { $0.remarks.insert("\(title): \(notice)", at: 0) } }
        if case .rowRefused = notice { keep("\(notice)") }
        if case .listGivenBack = notice { keep("\(notice)") }
    }

    private func keep(_ remark: String) {
        state.withLock { if $0.remarks.count < Self.keptRemarks { $0.remarks.append(remark) } }
    }
}
