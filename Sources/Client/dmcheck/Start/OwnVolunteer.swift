import CheckClient
import CommandIO
import Foundation
import Logging
import Node
import Pages
import Values

/// The vouched volunteer for Bluesky in a node's process. It uses the node's API like any other.
///
/// ``NodeDuty`` decides when it works, and for which services.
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

    static let platform: Platform = .bluesky
    /// How soon it notices work.
    private static let pollInterval: Duration = .milliseconds(200)
    private static let retryPause: Duration = .seconds(1)
    private static let profilePause: Duration = .seconds(15)

    let scope: Scope
    private let node: OwnNode
    private let profilePath: String
    private let environment: [String: String]
    private let pace: Double
    private let logger: Logger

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
        guard scope == .allWork || !access.isPlayground, var duty = await duty(with: access) else { return }
        defer { duty.stop() }
        var pause: Duration = .zero
        while (try? await Task.sleep(for: pause)) != nil {
            // A step fails while a shard has no leader, which the status shows.
            pause = (try? await duty.step()) == nil ? Self.retryPause : Self.pollInterval
        }
    }

    /// Waits until the profile can be read; `nil` if it is cancelled.
    private func duty(with access: VolunteerAccess) async -> NodeDuty? {
        guard scope == .allWork else {
            let hasUnusedProfile: Bool = FileManager.default.fileExists(atPath: profilePath)
            let former: [String] = hasUnusedProfile ? (try? [Profile.open(profilePath, name: nil).id]) ?? [] : []
            guard scope == .confirmations else {
                return NodeDuty(of: self, as: nil, otherIDs: former + [access.confirmerID], with: access)
            }
            var generator = SystemRandomNumberGenerator()
            var profile = Profile(screenName: Wording.confirmingNode, using: &generator)
            profile.id = access.confirmerID
            return NodeDuty(of: self, as: profile, otherIDs: former, with: access)
        }
        repeat {
            if let profile = try? Profile.open(profilePath, name: Wording.ownVolunteer) {
                return NodeDuty(of: self, as: profile, otherIDs: [access.confirmerID], with: access)
            }
            access.noteObstacle("its volunteer has no profile; see its log")
            try? await access.dismissOwn()
            noteStop(
                because:
                    "\(profilePath) is damaged, or cannot be read or written; if it is damaged, delete it, and the "
                    + "volunteer registers again")
        } while (try? await Task.sleep(for: Self.profilePause)) != nil
        return nil
    }

    private func noteStop(because cause: String) {
        guard !Task.isCancelled else { return }
        logger.warning("the node's volunteer has stopped, and restarts shortly", metadata: ["cause": "\(cause)"])
    }

    /// Works for these services until it is cancelled or fails. It is stopped together with the node, so it sends no last report.
    func run(as profile: Profile, in services: [ServiceName], watchedBy watch: OutageWatch) async {
        do {
            if case .failed(let reason) = try await outcome(of: profile, in: services, watch) {
                noteStop(because: reason)
            }
        } catch {
            noteStop(because: error.inWords)
        }
    }

    private func outcome(of profile: Profile, in services: [ServiceName], _ watch: OutageWatch) async throws
        -> VolunteerOutcome
    {
        let saved: SavedWorkFile? = scope == .allWork ? try SavedWorkFile(beside: profilePath) : nil
        if let warning = saved?.warning { logger.warning("\(warning)") }
        let terms: PlatformTerms = Self.platform.definition.terms
        var configuration = VolunteerConfiguration(
            keyPrefix: String(UInt64.random(in: .min ... .max), radix: 36), seed: .random(in: .min ... .max),
            saved: saved?.found ?? SavedWork(), platform: terms)
        configuration.capability = terms.capability
        configuration.capability?.services = services.map(\.text)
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
            var run = VolunteerRun(
                client: client, profile: profile, invite: nil, checker: watch.watching(checker, on: Self.platform),
                configuration: configuration, save: { saved?.save($0) ?? true }
            ) { notice, _ in
                if notice.isWarning { logger.warning("the node's volunteer: \(notice)") }
                if case .waiting(.window, _) = notice { logger.info("the node's volunteer: \(notice)") }
            }
            if scope == .allWork {
                run.privateWorker = .beside(checker, client: client, environment: environment) {
                    logger.warning("the node's volunteer: \($0)")
                }
            }
            return await run.run(stops: AsyncStream<Void> { $0.finish() })
        }
    }
}
