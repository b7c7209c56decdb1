import CheckClient
import CommandIO
import Foundation
import Logging
import Node
import Pages
import Synchronization
import Values

/// The vouched volunteer for Bluesky in a node's process. It uses the node's API like any other.
///
/// Newcomers wait for a vouched client while it is at work. So this one unregisters whenever it cannot reach Bluesky.
struct OwnVolunteer: Sendable {
    /// What it takes.
    enum Scope: Hashable, Sendable {
        /// `--no-work`.
        case nothing
        /// The results that wait for a confirmation. Its secret is never stored, so a stolen disk cannot confirm.
        case confirmations
        /// `--work`. Its profile is in the data folder, so that it resumes its leases after a restart.
        case allWork
    }

    private static let platform: Platform = .bluesky
    /// How soon it notices work. It should be there before the first result.
    private static let pollInterval: Duration = .milliseconds(200)
    /// The pause after a failure doubles from the first to the longest.
    private static let pauses: ClosedRange<Duration> = .seconds(1)...(.seconds(15))
    /// So long after the last work, an outage is no longer reported, and the next job begins with a new try.
    private static let outageMemory: Duration = .seconds(120)

    private let scope: Scope
    private let node: OwnNode
    private let profilePath: String
    private let environment: [String: String]
    private let pace: Double
    private let logger: Logger

    /// The failures or rate limits in a row that show an outage. The checker has tried a control account before each
    /// failure. Leaving drops the lists that are partly read, so it is more patient if it may be the only volunteer.
    private var failuresBeforeLeaving: Int { scope == .allWork ? 3 : 1 }

    /// - Throws: if the environment has a wrong value.
    init(_ scope: Scope, for configuration: NodeConfiguration, logger: Logger) throws {
        self.scope = scope
        node = OwnNode(configuration)
        profilePath = "\(configuration.dataFolder)/volunteer.json"
        environment = ProcessInfo.processInfo.environment.merging(["DMCHECK_BLUESKY_URL": configuration.bluesky.base]) {
            $1
        }
        pace = try PlatformAddresses(environment: environment).pace(of: Self.platform)
        self.logger = logger
    }

    /// Returns when it is cancelled, or at once if it has nothing to do in this cluster.
    func work(with access: VolunteerAccess) async {
        do {
            try await dismissPredecessors(with: access)
            guard scope == .allWork || !access.isPlayground else { return }
            while scope == .nothing { try await standAside(with: access) }
            while true {
                while scope == .confirmations, await !access.hasSampledWork(on: Self.platform) {
                    try await Task.sleep(for: Self.pollInterval)
                }
                await workUntilFailure(with: access)
                try await waitForBluesky(with: access)
            }
        } catch {
            // Only a cancellation ends a pause early.
        }
    }

    /// The volunteer of an earlier start would otherwise be waited for, for up to an hour.
    private func dismissPredecessors(with access: VolunteerAccess) async throws {
        guard !access.isPlayground else { return }
        let hasUnusedProfile: Bool = scope != .allWork && FileManager.default.fileExists(atPath: profilePath)
        let former: Profile? = hasUnusedProfile ? try? Profile.open(profilePath, name: nil) : nil
        for id in [access.confirmerID, former?.id].compactMap(\.self) { try await dismiss(id, with: access) }
    }

    /// Tries again while the client's shard has no leader.
    private func dismiss(_ id: String, with access: VolunteerAccess) async throws {
        while (try? await access.dismiss(id)) == nil { try await Task.sleep(for: Self.pauses.lowerBound) }
    }

    /// Lets some time pass in which this node confirms nothing. Newcomers must then not wait for one that has died.
    private func standAside(for pause: Duration = Self.pauses.upperBound, with access: VolunteerAccess) async throws {
        try await Task.sleep(for: pause)
        if await access.hasUnconfirmedResults(on: Self.platform) { try? await access.dismissConfirmersOfAbsentNodes() }
    }

    private func workUntilFailure(with access: VolunteerAccess) async {
        do {
            let profile: Profile = try profile(with: access)
            // Its new secret would end the quarantine.
            while scope == .confirmations, try await access.isQuarantined(profile.id) {
                try await standAside(with: access)
            }
            try await access.enrol(
                profile.id, named: profile.screenName, secret: profile.secret, hasNewSecret: scope == .confirmations)
            let outcome: VolunteerOutcome = try await run(as: profile)
            // It is stopped together with the node, so it cannot send a last report.
            try Task.checkCancellation()
            try await dismiss(profile.id, with: access)
            if case .failed(let reason) = outcome { throw CommandFailure(reason) }
        } catch {
            guard !Task.isCancelled else { return }
            logger.warning(
                "the node's volunteer has stopped, and restarts shortly", metadata: ["cause": "\(error.inWords)"])
            try? await Task.sleep(for: Self.pauses.upperBound)
        }
    }

    /// Returns when Bluesky answers, or its work has ended. After the first try, it is asked only while there is something
    /// to do there.
    private func waitForBluesky(with access: VolunteerAccess) async throws {
        defer { access.noteObstacle(nil) }
        var pause: Duration = Self.pauses.lowerBound
        var lastWork: ContinuousClock.Instant = .now
        try await Task.sleep(for: pause)
        while let cause = await obstacle() {
            access.noteObstacle(cause)
            repeat {
                pause = min(pause * 2, Self.pauses.upperBound)
                try await standAside(for: pause, with: access)
                if scope == .allWork { break }
                if await access.hasSampledWork(on: Self.platform) { lastWork = .now }
                if lastWork.duration(to: .now) > Self.outageMemory { return }
            } while await !access.hasUnconfirmedResults(on: Self.platform)
        }
    }

    private func obstacle() async -> String? {
        do {
            let addresses = PlatformAddresses(environment: environment)
            let api = try PlatformConnection(base: addresses[Self.platform], proxies: addresses.proxies)
            return await Self.platform.checker(api: api, tokenFile: nil, requestsPerSecond: nil).tryOnce(
                on: Self.platform)
        } catch {
            return error.inWords
        }
    }

    private func profile(with access: VolunteerAccess) throws -> Profile {
        guard scope == .allWork else {
            var generator = SystemRandomNumberGenerator()
            var profile = Profile(screenName: Wording.confirmingNode, using: &generator)
            profile.id = access.confirmerID
            return profile
        }
        guard let profile = try? Profile.open(profilePath, name: Wording.ownVolunteer) else {
            throw CommandFailure(
                "\(profilePath) is damaged, or cannot be read or written; if it is damaged, delete it, and the "
                    + "volunteer registers again")
        }
        return profile
    }

    private func run(as profile: Profile) async throws -> VolunteerOutcome {
        let saved: SavedWorkFile? = scope == .allWork ? try SavedWorkFile(beside: profilePath) : nil
        if let warning = saved?.warning { logger.warning("\(warning)") }
        var configuration = VolunteerConfiguration(
            keyPrefix: String(UInt64.random(in: .min ... .max), radix: 36), seed: .random(in: .min ... .max),
            saved: saved?.found ?? SavedWork(), platform: Self.platform.definition.terms)
        configuration.triesCheckerFirst = true
        configuration.leaseSeconds = Limits.shortLeaseSeconds
        configuration.requestsPerSecond = pace
        configuration.onlyConfirms = scope == .confirmations

        let client: ClusterClient = try node.client(
            profile.credential, patienceSeconds: 0,
            connections: Limits.connections(workers: configuration.workers, platform: configuration.platform))
        return try await ClusterClient.with(client) { [configuration] client in
            let checker: any Checker = try CheckerChoice.platform(Self.platform).checker(
                environment: environment, tokenFile: nil)
            let (stops, stop) = AsyncStream.makeStream(of: Void.self)
            let failures = Atomic<Int>(0)
            var run = VolunteerRun(
                client: client, profile: profile, invite: nil, checker: checker, configuration: configuration,
                save: { saved?.save($0) ?? true }
            ) { notice, _ in
                if notice.isWarning { logger.warning("the node's volunteer: \(notice)") }
                switch notice {
                case .waiting(.window, _): logger.info("the node's volunteer: \(notice)")
                case .checkerFailed: break
                case .reported: return failures.store(0, ordering: .relaxed)
                default: return
                }
                if failures.add(1, ordering: .relaxed).newValue == failuresBeforeLeaving { stop.yield() }
            }
            if scope == .allWork {
                run.privateWorker = .beside(checker, client: client, environment: environment) {
                    logger.warning("the node's volunteer: \($0)")
                }
            }
            return await run.run(stops: stops)
        }
    }
}
