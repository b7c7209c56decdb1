import ServiceLifecycle

/// The first step of a graceful shutdown. It transfers leadership while the HTTP port is still open, so that clients
/// are served without interruption.
struct LeadershipHandover: Service {
    let host: CoordinatorHost

    func run() async throws {
        try await gracefulShutdown()
        await host.handOver()
    }
}
