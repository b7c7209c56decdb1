import Coordinator
import Datasets
import HTTPServer
import Logging
import NIOPosix
import Routes
import ServiceLifecycle

/// Lets the data folder's owner manage operators without a token. It serves the operator endpoints, and no others, on a
/// Unix socket in the folder. It also commits changes that were queued while the node was stopped.
///
/// The socket has mode `0600`, and connecting needs write permission. So only the owner and root can connect, and they
/// can read the node's keys anyway.
struct OwnerAccess: Service {
    /// Retry delay while the registry has no leader.
    private static let retry = Duration.seconds(1)

    let folder: DataFolder
    let node: String
    let environment: HTTPEnvironment

    func run() async throws {
        await withTaskGroup(of: Void.self) { group in
            group.addTask { await cancelWhenGracefulShutdown { await commitQueuedChanges() } }
            group.addTask { await serve() }
        }
        // Do not return early: the node stops when any service returns.
        try await gracefulShutdown()
    }

    private func serve() async {
        do {
            let socket = try OwnerSocket(folder)
            let path = folder.socket
            var configuration = HTTPServerConfiguration(host: "", port: 0, node: node, certificate: nil)
            configuration.socket = socket.path
            // A few connections are enough for interactive commands.
            configuration.limits.connections = 16
            var environment = environment
            environment.anonymous = .node
            environment.forwardedCalls = nil
            environment.metrics = PrometheusRegistry()
            let server = HTTPServer(
                configuration: configuration, environment: environment,
                routes: RouteTable(Endpoints(environment).operators),
                eventLoopGroup: NodeThreads.network
            ) { _ in PrivateFile.makePrivate(path) }
            defer { PrivateFile.remove(path) }
            try await server.run()
            withExtendedLifetime(socket) {}
        } catch {
            environment.logger.warning(
                "cannot open the socket in the data folder: managing operators needs a token",
                metadata: ["path": "\(folder.socket)", "error": "\(error)"])
        }
    }

    /// Commits the queued changes in order. A refused change is logged and dropped.
    private func commitQueuedChanges() async {
        let kept = QueuedOperatorChanges(path: folder.operatorChanges)
        do {
            while let change = try kept.read().first {
                switch await environment.performer.result(of: RegistryCall(.changeOperator(change)), for: .node) {
                case .failure(.unavailable), .failure(.timeout):
                    try await Task.sleep(for: Self.retry)
                    continue
                case .success:
                    environment.logger.notice("\(change)", metadata: ["by": "\(Caller.node), before this start"])
                case .failure(let refusal):
                    environment.logger.error(
                        "a queued operator change was refused: \(change)",
                        metadata: ["reason": "\(refusal)"])
                }
                try kept.write(Array(try kept.read().dropFirst()))
            }
        } catch is CancellationError {
            // The remaining changes stay queued for the next start.
        } catch {
            environment.logger.error("cannot commit the queued operator changes", metadata: ["error": "\(error)"])
        }
    }
}
