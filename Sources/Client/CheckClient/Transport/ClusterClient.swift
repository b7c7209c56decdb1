@_exported import API
import AsyncHTTPClient
import Foundation
import NIOCore
import NIOSSL
import Synchronization

/// A client that sends API calls to any available node of a cluster.
///
/// The client retries after a lost answer, an unreachable node, `429` and `503`, for up to `patienceSeconds`. That does no
/// harm, but a call that makes an invite, a token or a session may then make two.
///
/// Its connections are closed at the end of ``with(_:isolation:_:)``, by ``close()``, or when the client is released.
///
/// ```swift
/// let nodes = try NodeAddress.list(["https://127.0.0.1:7480"])
/// let credential = try Credential(token: operatorToken)
/// let client = try ClusterClient(nodes: nodes, credential: credential, trust: .authority(file: "ca.pem"))
/// let counts = try await ClusterClient.with(client) { try await $0.send(.counts()) }
/// ```
public final class ClusterClient: Sendable {
    /// The nodes, in the order in which they are tried.
    public var nodes: [NodeAddress] { routes.map(\.node) }
    /// How each node is reached. Routes are only added, so an index stays valid.
    var routes: [NodeRoute] { known.withLock { $0 } }
    private let known: Mutex<[NodeRoute]>
    /// The HTTP configuration for nodes that are discovered later.
    private let configuration: HTTPClient.Configuration
    let proxies: ProxySettings
    private let trust: Trust
    package let credential: Credential?
    package let patience: Double
    /// The index of the node that answered last. Races between calls are harmless, because any value is valid.
    package let preferred = Atomic<Int>(0)
    let silent: SilentNodes
    package let turns: ConnectionTurns = ConnectionTurns()
    package let vouching: VouchingNews = VouchingNews()
    /// Why a node's certificate was refused, if one was: the cluster may have a new authority.
    let latestDistrust: Mutex<String?> = Mutex(nil)
    /// Whether a proxy has said that its node is away.
    let hasMetProxy: Atomic<Bool> = Atomic(false)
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
        connections: Int = 8, proxies: ProxySettings, silent: SilentNodes = SilentNodes()
    ) throws(ClientError) {
        guard !nodes.isEmpty else { throw .badInput("no URL of a node is given; write --url https://HOST:PORT") }
        var configuration = HTTPClient.Configuration.singleAttempt()
        configuration.tlsConfiguration = try trust.configuration(for: nodes)
        configuration.httpVersion = .http1Only
        // Ends a stream on which a running node sends nothing more.
        configuration.timeout.read = .seconds(Int64(Limits.streamSeconds))
        configuration.connectionPool.concurrentHTTP1ConnectionsPerHostSoftLimit = connections
        var servers: [ProxyServer?] = []
        for node in nodes { servers.append(try proxies.proxy(to: node.description)) }
        known = Mutex(zip(nodes, servers).map { NodeRoute(to: $0, by: $1, trust, configuration) })
        self.configuration = configuration
        self.trust = trust
        self.proxies = proxies
        self.silent = silent
        self.credential = credential
        patience = patienceSeconds ?? Limits.patienceSeconds
    }

    deinit {
        for route in routes { route.connections.close() }
    }

    /// Reads the authority's file again. Calls under way keep their connections.
    func reloadTrust() throws(ClientError) {
        let configuration = try trust.configuration(for: nodes)
        changedTrust.withLock { $0 = configuration }
    }

    /// The TLS configuration that each request must use instead of the initial one, if any.
    var tlsConfiguration: TLSConfiguration? { changedTrust.withLock { $0 } }

    /// Also tries these nodes from now on, after the others.
    package func learn(_ members: [NodeAddress]) {
        known.withLock { routes in
            for node in members where routes.count < Limits.nodes && !routes.contains(where: { $0.node == node }) {
                // A node without a usable proxy setting is left out.
                try? routes.append(NodeRoute(to: node, by: proxies.proxy(to: node.description), trust, configuration))
            }
        }
    }

    /// Closes the connections. Calls under way end with an error.
    public func close() async {
        for route in routes { route.connections.close() }
    }

    /// Uses a client and closes it, whatever happens.
    public static func with<Result: Sendable>(
        _ client: ClusterClient, isolation: isolated (any Actor)? = #isolation,
        _ body: (ClusterClient) async throws -> Result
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
    let node: NodeAddress
    let connections: Connections
    let proxy: ProxyServer?
    /// The server name that ``Trust/pinned(file:)`` uses.
    let alias: NodeAlias?

    init(to node: NodeAddress, by proxy: ProxyServer?, _ trust: Trust, _ shared: HTTPClient.Configuration) {
        var configuration: HTTPClient.Configuration = shared
        alias = if case .pinned = trust { NodeAlias(node) } else { nil }
        if let alias { configuration.dnsOverride = [alias.name: alias.host] }
        configuration.proxy = proxy?.configuration
        configuration.timeout.connect = .seconds(Int64(node.connectSeconds(by: proxy)))
        self.node = node
        self.proxy = proxy
        connections = Connections(configuration, on: EventLoops.group(for: node, by: proxy))
    }
}

extension NodeAddress {
    /// The connect timeout. It is longer if a host name or a proxy must be resolved.
    func connectSeconds(by proxy: ProxyServer?) -> Double {
        hostName == nil && proxy == nil ? Limits.connectSeconds : Limits.connectByNameSeconds
    }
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

    /// A new id and secret with which a volunteer can register. Store them to remain the same volunteer.
    public static func random() -> Credential {
        var generator = SystemRandomNumberGenerator()
        return Profile(screenName: "", using: &generator).credential
    }

    /// Reads `ID.SECRET`, as an operator's token file holds it.
    ///
    /// - Throws: ``ClientError/badInput(_:)`` for anything else.
    public init(token: String) throws(ClientError) {
        let token = token.trimmingCharacters(in: .whitespacesAndNewlines)
        let parts = token.split(separator: ".", omittingEmptySubsequences: false)
        guard parts.count == 2, !parts[0].isEmpty, !parts[1].isEmpty,
            token.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F })
        else {
            throw .badInput(
                "the token is not of the form ID.SECRET; use the file operator.token that the founding node wrote")
        }
        id = String(parts[0])
        secret = String(parts[1])
    }

    /// The value of the `Authorization` header.
    package var authorization: String { "Bearer \(id).\(secret)" }
}
