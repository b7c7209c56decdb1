@_exported import API
import AsyncHTTPClient
import Foundation
import NIOCore
import NIOSSL
import Synchronization

/// A client that sends API calls to any available node of a cluster.
///
/// Every call is safe to repeat. The client retries after a lost answer, an unreachable node, `429` and `503`, for up
/// to `patienceSeconds`. Close it when done.
///
/// ```swift
/// let nodes = try NodeAddress.list(["https://127.0.0.1:7480"])
/// let credential = try Credential(token: operatorToken)
/// let client = try ClusterClient(nodes: nodes, credential: credential, trust: .authority(file: "ca.pem"))
/// let counts = try await client.send(.counts())
/// await client.close()
/// ```
public final class ClusterClient: Sendable {
    /// The nodes, in the order in which they are tried.
    public let nodes: [NodeAddress]
    /// How each node is reached, in the order of `nodes`.
    private let routes: [NodeRoute]
    /// The proxy settings, for members that are not in ``nodes``.
    let proxies: ProxySettings
    private let trust: Trust
    /// The server names that ``Trust/pinned(file:)`` uses.
    let aliases: [NodeAddress: NodeAlias]
    package let credential: Credential?
    package let patience: Double
    /// The index of the node that answered last. Races between calls are harmless, because any value is valid.
    package let preferred = Atomic<Int>(0)
    /// Set when a node's certificate was refused: the cluster may have a new authority.
    let sawUntrustedNode = Atomic<Bool>(false)
    /// The TLS configuration, if it was replaced after initialization.
    private let changedTrust = Mutex<TLSConfiguration?>(nil)

    /// Creates a client.
    ///
    /// - Parameters:
    ///   - nodes: The base URLs of the cluster's nodes.
    ///   - credential: The caller's credential; `nil` for calls that need none.
    ///   - trust: The trust roots for the nodes' certificates.
    ///   - patienceSeconds: How long a call is retried before it fails.
    ///   - connections: The number of concurrent connections per node.
    /// - Throws: ``ClientError/badInput(_:)`` if `nodes` is empty or the authority's file is unusable.
    public convenience init(
        nodes: [NodeAddress], credential: Credential? = nil, trust: Trust = .system, patienceSeconds: Double? = nil,
        connections: Int = 8
    ) throws(ClientError) {
        try self.init(
            nodes: nodes, credential: credential, trust: trust, patienceSeconds: patienceSeconds,
            connections: connections, proxies: .none)
    }

    /// Creates a client that uses the given proxy settings.
    package init(
        nodes: [NodeAddress], credential: Credential? = nil, trust: Trust = .system, patienceSeconds: Double? = nil,
        connections: Int = 8, proxies: ProxySettings
    ) throws(ClientError) {
        guard !nodes.isEmpty else { throw .badInput("no URL of a node is given; write --url https://HOST:PORT") }
        var configuration = HTTPClient.Configuration.singleAttempt()
        configuration.tlsConfiguration = try trust.configuration(for: nodes)
        var aliases: [NodeAddress: NodeAlias] = [:]
        if case .pinned = trust {
            for (number, node) in nodes.enumerated() { aliases[node] = NodeAlias(node, number: number) }
        }
        for alias in aliases.values { configuration.dnsOverride[alias.name] = alias.host }
        configuration.httpVersion = .http1Only
        // Ends a stream whose server has disappeared.
        configuration.timeout.read = .seconds(Int64(Limits.streamSeconds))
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

    /// The TLS configuration that each request must use instead of the initial one, if any.
    var tlsConfiguration: TLSConfiguration? { changedTrust.withLock { $0 } }

    /// How `node`, one of ``nodes``, is reached.
    func route(to node: NodeAddress) -> NodeRoute { routes[nodes.firstIndex(of: node) ?? 0] }

    /// Closes the connections. Calls under way end with an error.
    public func close() async {
        // Nodes may share a route. The only possible error is a second shutdown, which is harmless.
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
struct NodeRoute: Sendable {
    let http: HTTPClient
    let proxy: ProxyServer?
}

/// The id and secret of a client or an operator.
public struct Credential: Hashable, Sendable {
    /// A client's account id, or `op-NAME`.
    public let id: String
    /// The secret. The cluster stores only its hash.
    public let secret: String

    /// Creates a credential.
    public init(id: String, secret: String) {
        self.id = id
        self.secret = secret
    }

    /// Reads `ID.SECRET`, as an operator's token file holds it.
    ///
    /// - Throws: ``ClientError/badInput(_:)`` for anything else.
    public init(token: String) throws(ClientError) {
        let token = token.trimmingCharacters(in: .whitespacesAndNewlines)
        let parts = token.split(separator: ".", omittingEmptySubsequences: false)
        guard parts.count == 2, !parts[0].isEmpty, !parts[1].isEmpty,
            token.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F })
        else { throw .badInput("the token is not of the form ID.SECRET; take the file that the founding node wrote") }
        id = String(parts[0])
        secret = String(parts[1])
    }

    /// The value of the `Authorization` header.
    package var authorization: String { "Bearer \(id).\(secret)" }
}
