import Consensus
import Coordinator
import Cryptography
import Datasets
import FoundationEssentials
import HTTPServer
import HashRing
import Logging
import NIOCore
import NIOPosix
import NIOSSL
import PeerNetwork
import Routes
import ServiceLifecycle
import ShardMessages
import ShardStore
import Values

import enum API.Wording

/// A running node with all its services.
package final class RunningNode: Sendable {
    /// The HTTP address, with the port that was actually bound.
    package let http: HostPort
    /// The datasets, for the program that runs the node.
    package let datasets: DatasetAccess
    /// For a volunteer in the same process.
    package let volunteerAccess: VolunteerAccess
    private let ownerSocket: OwnerSocket
    private let host: CoordinatorHost
    private let group: ServiceGroup
    private let serving: Task<Void, any Error>

    /// The path of the Unix socket in the data folder.
    package var socket: String { ownerSocket.path }

    private init(
        http: HostPort, datasets: DatasetAccess, volunteerAccess: VolunteerAccess, socket: OwnerSocket,
        host: CoordinatorHost, group: ServiceGroup, serving: Task<Void, any Error>
    ) {
        self.http = http
        self.volunteerAccess = volunteerAccess
        var patient = datasets
        patient.isAlwaysPatient = true
        self.datasets = patient
        ownerSocket = socket
        self.host = host
        self.group = group
        self.serving = serving
    }

    /// Opens or initializes the data folder and starts all services. Returns once the node is listening.
    ///
    /// - Throws: ``StartError`` or `StoreError`, with a remedy. A failed start damages no data.
    package static func start(
        _ wanted: NodeConfiguration, clock: any NodeClock = SystemClock(), logger: Logger,
        handlesSignals: Bool = false,
        crashAt: String? = nil, process: ProcessLimits? = nil
    ) async throws -> RunningNode {
        var configuration = wanted
        if let fault = configuration.advertiseFault {
            guard configuration.hasDataFolder else { throw fault }
            logger.warning("\(fault)")
        }
        let crashPoints = try CrashPoints(crashAt)
        let publicCertificate = try configuration.publicCertificate.map { try PublicCertificate($0, logger: logger) }
        let folder = DataFolder(path: configuration.dataFolder)
        let firstRelease: FirstReleaseFolder? = try FirstReleaseFolder(folder)
        try folder.make()
        if let exposure = folder.exposure { logger.warning("\(exposure)", metadata: ["folder": "\(folder.path)"]) }
        let lock = try FolderLock(path: folder.processNumber)
        let socket = try OwnerSocket(folder)
        let httpAddress: String = try ListeningPort.check(configuration.http, option: "--http", logger: logger)
        configuration.peerAddress = try ListeningPort.check(configuration.peer, option: "--peer", logger: logger)
        configuration.addressBook.restore(from: folder)
        try firstRelease?.convert(logger: logger)
        if let token = configuration.operatorToken { try Restore.adoptOperatorToken(token, in: folder) }
        let found = try await StopSignal.exitingAtOnce(if: handlesSignals && wanted.clusterSecret != nil) {
            try await Founding.open(configuration, in: folder, logger: logger)
        }
        for warning in configuration.ignoredLayoutWarnings(for: found) { logger.warning("\(warning)") }
        if let stored = found.registry { try configuration.refuseToPublish(Registry(stored, in: folder)) }
        let certificates = try CertificateFolder(path: folder.certificates).prepare(
            cluster: found.identity.cluster, node: found.identity.node, hosts: configuration.certifiedHosts,
            mayFound: found.registry == nil, now: Date())
        if Date() < certificates.authority.notValidBefore || certificates.authority.notValidAfter <= Date() {
            logger.error(
                "by this machine's clock, the cluster's authority has expired or is not valid yet: correct the clock, or else take a backup and restore it as a new cluster"
            )
        }
        let certificate =
            try configuration.insecureHTTP
            ? nil : ServedCertificate(certificates.node.forClients(), publicCertificate: publicCertificate)
        let metrics = PrometheusRegistry()
        var httpLimits = HTTPLimits()
        var peerLimits = PeerLimits()
        if let process {
            let shards = found.identity.shards
            (httpLimits.connections, peerLimits.unidentified) = process.connections(shards: shards)
            process.report(shards: shards, to: logger)
        }
        let link = try await NodeNetwork.open(
            found, certificates, configuration, in: folder, limits: peerLimits, logger: logger, metrics: metrics)
        configuration.peer.port = link.port
        let threads = NodeThreads()
        let services: NodeServices
        do {
            services = try await NodeServices.open(
                found, configuration, folder: folder, threads: threads, network: link.network, key: link.key,
                secrets: link.secrets, publicCertificate: publicCertificate, metrics: metrics, clock: clock,
                logger: logger, crashPoints: crashPoints)
        } catch {
            await threads.stop()
            throw error
        }
        await services.host.start()
        if link.isAlone { try await services.waitUntilReady() }
        let (ports, listening) = AsyncStream.makeStream(of: Int.self)
        var listen = HTTPServerConfiguration(
            host: httpAddress, port: configuration.http.port, node: configuration.name,
            certificate: certificate, limits: httpLimits)
        listen.proxies = configuration.trustedProxies
        listen.protectsPages = configuration.protectPages || configuration.publicURL != nil
        var environment = services.environment
        var routes = services.routes
        if configuration.isPrivate {
            listen.socket = socket.path
            environment.anonymous = .node
            routes = RouteTable(routes.routes.filter { $0.path.text.hasPrefix("/v1/") })
        }
        let ownerAccess = OwnerAccess(folder: folder, node: configuration.name, environment: services.environment)
        let server = HTTPServer(
            configuration: listen,
            environment: environment, routes: routes,
            eventLoopGroup: NodeThreads.network,
            running: { port in
                let address = HostPort(host: wanted.advertise, port: port)
                services.environment.address.setAddress(address, certificate: certificate)
                listening.yield(port)
            })
        let renewer = CertificateRenewer(
            folder: folder, node: found.identity.node, first: certificates, network: link.network,
            served: certificate, hosts: configuration.certifiedHosts, logger: logger)
        let reconnector = MemberReconnector(
            network: link.network, host: services.host, node: found.node, configuration: configuration,
            certificate: certificates.node, logger: logger)
        let addressWatch = AddressWatch(network: link.network, configuration: configuration, logger: logger)
        var parts: [any ServiceLifecycle.Service] = [
            NamedService(link.network.peers), NamedService(services), NamedService(renewer), NamedService(reconnector),
            NamedService(addressWatch),
        ]
        if !configuration.isPrivate { parts.append(NamedService(ownerAccess)) }
        parts.append(NamedService(server))
        parts.append(NamedService(StallNotices(environment: services.environment)))
        // Services stop in reverse order, so this one stops first.
        parts.append(NamedService(LeadershipHandover(host: services.host)))
        var settings = ServiceGroupConfiguration(
            services: parts.map { ServiceGroupConfiguration.ServiceConfiguration(service: $0) },
            gracefulShutdownSignals: handlesSignals ? StopSignal.all : [], logger: logger)
        settings.maximumGracefulShutdownDuration = .seconds(30)
        let group = ServiceGroup(configuration: settings)
        let serving = Task {
            defer { listening.finish() }
            do {
                try await group.run()
            } catch {
                // The node's own fault is more informative than the service group's error.
                guard let end = services.observer.firstFault as? Retirement else {
                    throw services.observer.firstFault ?? error
                }
                logger.notice("\(end)")
            }
            withExtendedLifetime(lock) {}
        }
        guard let port = await ports.first(where: { _ in true }) else {
            do { try await serving.value } catch let error as IOError {
                throw StartError.listening(on: configuration.http, option: "--http", error)
            }
            throw StartError("the node stopped before it served", remedy: "see its log")
        }
        var identity = found.identity
        identity.http = HostPort(host: configuration.http.host, port: port).description
        identity.peer = configuration.peer.description
        if try IdentityFile.read(folder.identity) != identity { try identity.write(to: folder.identity) }
        logger.notice(
            "serving",
            metadata: ["http": "\(identity.http)", "cluster": "\(identity.cluster)", "shards": "\(identity.shards)"])
        if link.network.registry?.isPlayground == true { logger.notice("\(Wording.playground)") }
        if let warning = link.network.registry.flatMap(configuration.ignoredTokenWarning) {
            logger.warning("\(warning)")
        }
        #if DEBUG
            logger.notice("this is the quick build, which is slow under load; Scripts/install builds the optimised one")
        #endif
        return RunningNode(
            http: HostPort(host: configuration.http.host, port: port),
            datasets: services.environment.datasets(for: .node),
            volunteerAccess: VolunteerAccess(
                node: found.node, clusterKey: found.keys.tombstone, environment: services.environment), socket: socket,
            host: services.host, group: group, serving: serving
        )
    }

    /// Waits until nothing is being written, and returns the number of entries that the node has applied. A test that
    /// advances the node's clock uses this number to see when the resulting work is complete.
    package func rest() async throws -> UInt64 {
        while true {
            if let entries = await host.appliedEntries() { return entries }
            try await Task.sleep(for: .milliseconds(1))
        }
    }

    /// Finishes pending requests and stops. All acknowledged writes are durable.
    package func stop() async throws {
        await group.triggerGracefulShutdown()
        try await serving.value
    }

    /// Returns when the node has stopped, by a signal or by a fault.
    package func run() async throws { try await serving.value }
}
