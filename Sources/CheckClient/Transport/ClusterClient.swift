import AsyncHTTPClient
import NIOCore
import NIOSSL
import Synchronization

/// A client of a cluster: makes the calls of the interface at whichever node answers.
///
/// Every call may be repeated safely, so a lost answer, a node that is gone, `429` and `503` are dealt with inside, until
/// the caller's patience is over. Close it when done.
///
/// ```swift
/// let client = try ClusterClient(nodes: NodeAddress.list(["https://127.0.0.1:7480"]), trust: .authority(file: "ca.pem"))
/// let counts = try await client.send(.counts())
/// try await client.close()
/// ```
public final class ClusterClient: Sendable {
    /// The nodes, in the order in which they are tried.
    public let nodes: [NodeAddress]
    /// How each node is reached, in the order of `nodes`.
    private let routes: [NodeRoute]
    /// The way to nodes beyond ``nodes``.
    let proxies: ProxySettings
    private let trust: Trust
    /// The server names that ``Trust/pinned(file:)`` uses.
    let aliases: [NodeAddress: NodeAlias]
    package let credential: Credential?
    package let patience: Double
    /// The node that answered last. A lone atomic: calls at once may read and write it, and any value of it is right.
    package let preferred = Atomic<Int>(0)
    /// Whom it believes, if that has changed since it was made. Held for a copy.
    private let changedTrust = Mutex<TLSConfiguration?>(nil)

    /// A client.
    ///
    /// - Parameters:
    ///   - nodes: Where the cluster is.
    ///   - credential: Who calls; `nil` for the calls that are open to anyone.
    ///   - trust: Whose word counts for the nodes' certificates.
    ///   - patienceSeconds: How long a call is repeated before its failure is told.
    ///   - connections: How many calls to one node may be under way before one waits for another.
    /// - Throws: ``ClientError/badInput(_:)`` when the authority's file cannot be used.
    public convenience init(
        nodes: [NodeAddress], credential: Credential? = nil, trust: Trust = .system, patienceSeconds: Double? = nil,
        connections: Int = 8
    ) throws(ClientError) {
        try self.init(
            nodes: nodes, credential: credential, trust: trust, patienceSeconds: patienceSeconds,
            connections: connections, proxies: .none)
    }

    /// The same for a program, which goes the way that the environment names.
    package init(
        nodes: [NodeAddress], credential: Credential? = nil, trust: Trust = .system, patienceSeconds: Double? = nil,
        connections: Int = 8, proxies: ProxySettings
    ) throws(ClientError) {
        guard !nodes.isEmpty else { throw .badInput("no URL of a node is given; write --url https://HOST:PORT") }
        var configuration = HTTPClient.Configuration()
        configuration.tlsConfiguration = try trust.configuration(for: nodes)
        var aliases: [NodeAddress: NodeAlias] = [:]
        if case .pinned = trust {
            for (number, node) in nodes.enumerated() { aliases[node] = NodeAlias(node, number: number) }
        }
        for alias in aliases.values { configuration.dnsOverride[alias.name] = alias.host }
        configuration.redirectConfiguration = .disallow
        configuration.httpVersion = .http1Only
        configuration.timeout = .init(
            connect: .milliseconds(Int64(Limits.connectSeconds * 1000)),
            // A stream whose other end has vanished.
            read: .seconds(Int64(Limits.streamSeconds)))
        // Repeating is this library's own decision, with other nodes in view.
        configuration.connectionPool.retryConnectionEstablishment = false
        configuration.connectionPool.concurrentHTTP1ConnectionsPerHostSoftLimit = connections
        var servers: [ProxyServer?] = []
        for node in nodes { servers.append(try proxies.proxy(to: node.description)) }
        var clients: [ProxyServer?: HTTPClient] = [:]
        for server in Set(servers) {
            configuration.proxy = server?.configuration
            clients[server] = HTTPClient(eventLoopGroupProvider: .singleton, configuration: configuration)
        }
        routes = servers.compactMap { server in clients[server].map { NodeRoute(http: $0, proxy: server) } }
        self.nodes = nodes
        self.trust = trust
        self.aliases = aliases
        self.proxies = proxies
        self.credential = credential
        patience = patienceSeconds ?? Limits.patienceSeconds
    }

    /// Reads the authority's file again. Calls under way keep their connections.
    func reloadTrust() throws(ClientError) {
        let configuration = try trust.configuration(for: nodes)
        changedTrust.withLock { $0 = configuration }
    }

    /// What a request needs beyond what the client was made with.
    package var tlsConfiguration: TLSConfiguration? { changedTrust.withLock { $0 } }

    /// How `node`, one of ``nodes``, is reached.
    package func route(to node: NodeAddress) -> NodeRoute { routes[nodes.firstIndex(of: node) ?? 0] }

    /// Closes the connections. Calls under way end with an error.
    public func close() async {
        // Closing twice is the only error there is, and it changes nothing: nodes may share a route.
        for route in routes { try? await route.http.shutdown() }
    }

    /// Uses a client and closes it, whatever happens.
    public static func with<Result: Sendable>(
        _ client: ClusterClient, _ body: (ClusterClient) async throws -> Result
    ) async throws -> Result {
        do {
            let result = try await body(client)
            await client.close()
            return result
        } catch {
            await client.close()
            throw error
        }
    }
}

/// The connections to a node, and the proxy on the way, if there is one.
package struct NodeRoute: Sendable {
    package let http: HTTPClient
    package let proxy: ProxyServer?
}
