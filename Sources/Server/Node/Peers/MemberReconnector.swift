import Coordinator
import Datasets
import HashRing
import Logging
import Routes
import ServiceLifecycle

/// Reconnects a member that cannot reach any other. It logs advice for the operator. With a join token, it also asks
/// the `--join` addresses for the current members.
///
/// No token is needed if known members are at those addresses: ``PeerNetwork/probe(at:)`` finds them.
struct MemberReconnector: Service {
    let network: ClusterNetwork
    let host: CoordinatorHost
    let node: NodeID
    let configuration: NodeConfiguration
    /// A certificate for the node's key.
    let certificate: NodeCertificate
    let logger: Logger

    /// Delay before the first attempt and between attempts. Members that start together connect within this time.
    private static let timeout = Duration.seconds(5)

    func run() async throws {
        await cancelWhenGracefulShutdown {
            var isFirst = true
            while (try? await Task.sleep(for: Self.timeout)) != nil, network.isCutOff {
                // After a recovery, the node serves without the other members.
                if isFirst, case let reasons = try? await host.run(ReadinessCall(), for: .node), reasons != [] {
                    logger.warning(
                        "\(Coordinator.cutOff)", metadata: ["notReady": "\((reasons ?? []).joined(separator: "; "))"])
                }
                isFirst = false
                await ask()
            }
            // Do not return early: the node stops when any service returns.
            try? await gracefulShutdown()
        }
    }

    private func ask() async {
        guard !configuration.join.isEmpty, let token = configuration.joinToken.flatMap(JoinToken.init) else { return }
        do {
            let answer = try await JoiningFolder.ask(
                JoinRequest(configuration, node: node, token: token), token, configuration, certificate: certificate,
                pauses: [], logger: logger)
            guard let welcome = try answer.welcome() else {
                return logger.warning(
                    "the cluster refused to readmit this node", metadata: ["reason": "\(answer.refusal ?? "none")"])
            }
            host.post(.contacts(welcome.registry.contacts))
            logger.notice("received the current addresses of the members")
        } catch {
            logger.warning("cannot get the addresses of the members", metadata: ["error": "\(error)"])
        }
    }
}
