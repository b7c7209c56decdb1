import CheckClient
import CommandIO
import Foundation
import Logging
import Node
import Pages
import Values

/// The volunteer of `dmcheck start --work`. It uses the node's API like any other, and its profile is in the data folder.
struct OwnVolunteer: Sendable {
    /// The pause before the volunteer restarts after a failure, such as a lost network.
    private static let pause: Duration = .seconds(15)
    private static let platform: Platform = .bluesky

    private let node: OwnNode
    private let profilePath: String
    private let environment: [String: String]
    private let pace: Double
    private let logger: Logger

    /// - Throws: if the environment has a wrong value.
    init(for configuration: NodeConfiguration, logger: Logger) throws {
        node = OwnNode(configuration)
        profilePath = "\(configuration.dataFolder)/volunteer.json"
        environment = ProcessInfo.processInfo.environment.merging(["DMCHECK_BLUESKY_URL": configuration.bluesky.base]) {
            $1
        }
        pace = try PlatformAddresses(environment: environment).pace(of: Self.platform)
        self.logger = logger
    }

    /// Returns when it is cancelled.
    func work() async {
        repeat {
            do {
                try await run()
            } catch {
                if !Task.isCancelled {
                    logger.warning(
                        "the node's volunteer has stopped, and restarts shortly",
                        metadata: ["cause": "\(error.inWords)"])
                }
            }
        } while (try? await Task.sleep(for: Self.pause)) != nil
    }

    private func run() async throws {
        guard let profile = try? Profile.open(profilePath, name: "organiser") else {
            throw CommandFailure(
                "\(profilePath) is damaged, or cannot be read or written; if it is damaged, delete it, and the "
                    + "volunteer registers again")
        }
        let saved = try SavedWorkFile(beside: profilePath)
        if let warning = saved.warning { logger.warning("\(warning)") }
        var configuration = VolunteerConfiguration(
            keyPrefix: String(UInt64.random(in: .min ... .max), radix: 36), seed: .random(in: .min ... .max),
            saved: saved.found, platform: Self.platform.definition.terms)
        configuration.triesCheckerFirst = true
        configuration.leaseSeconds = Limits.shortLeaseSeconds
        configuration.requestsPerSecond = pace
        let outcome: VolunteerOutcome = try await ClusterClient.with(node.operatorsClient()) {
            [configuration] owner in
            let invite: String? = try await owner.inviteIfNeeded(for: profile.id)
            let client: ClusterClient = try node.client(
                profile.credential, patienceSeconds: 0,
                connections: Limits.connections(workers: configuration.workers, platform: configuration.platform))
            return try await ClusterClient.with(client) { client in
                let checker: any Checker = try CheckerChoice.platform(Self.platform).checker(
                    environment: environment, tokenFile: nil)
                var run = VolunteerRun(
                    client: client, profile: profile, invite: invite,
                    checker: checker,
                    configuration: configuration, save: { saved.save($0) }
                ) { notice, _ in
                    if notice.isWarning { logger.warning("the node's volunteer: \(notice)") }
                    if case .waiting(.window, _) = notice { logger.info("the node's volunteer: \(notice)") }
                }
                run.privateWorker = .beside(checker, client: client, environment: environment) {
                    logger.warning("the node's volunteer: \($0)")
                }
                run.afterRegistering = {
                    do { _ = try await owner.send(.vouch(profile.id)) } catch {
                        logger.warning(
                            "the node's volunteer is not vouched for", metadata: ["cause": "\(error.inWords)"])
                    }
                }
                // The volunteer is stopped together with the node, so it cannot send a last report. The next start
                // resumes its leases.
                return await run.run(stops: AsyncStream<Void> { $0.finish() })
            }
        }
        if case .failed(let reason) = outcome { throw CommandFailure(reason) }
    }
}
