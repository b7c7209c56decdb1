import Logging
import NIOCore
import Networking
import Synchronization
import Values

/// Tracks the connections of the HTTP port and limits their number.
///
/// Each source has a quota, and each client a smaller one. When a quota or the total limit is reached, the connection
/// that has been idle longest is closed. A long poll counts as idle. So clients behind one address are not locked out,
/// and no request is interrupted while it executes.
///
/// The lock is held for one look-up or, at a limit, for one scan of all connections.
package final class OpenConnections: Sendable {
    /// Includes the hash of the secret, so that nobody can use up another client's quota.
    package struct Client: Hashable, Sendable {
        private let id: ClientID
        private let secret: [UInt8]

        package init(id: ClientID, secret: [UInt8]) { (self.id, self.secret) = (id, secret) }
    }

    private struct Connection {
        let channel: any Channel
        /// The remote address, if it is a trusted proxy's.
        let proxy: InternetAddress?
        var peer: HTTPPeer
    }

    private struct State {
        var connections: [ObjectIdentifier: Connection] = [:]
        var sources: SlotPool<ObjectIdentifier, Source>
        var clients: SlotPool<ObjectIdentifier, Client>
        var isFull = false
        var isQuiescing = false
    }

    private let proxies: TrustedProxies
    private let protectsPages: Bool
    private let logger: Logger
    private let limit: Int
    private let state: Mutex<State>

    init(limits: HTTPLimits, proxies: TrustedProxies, protectsPages: Bool, logger: Logger) {
        self.proxies = proxies
        self.protectsPages = protectsPages
        self.logger = logger
        limit = limits.connections
        state = Mutex(
            State(
                sources: SlotPool(limit: limits.connections, share: limits.connectionsPerSource),
                clients: SlotPool(limit: limits.connections, share: limits.connectionsPerClient)))
    }

    /// Closes the idle connections, and each of the others after its answer.
    func quiesce() {
        let open = state.withLock { state in
            state.isQuiescing = true
            return state.connections.values.map(\.channel)
        }
        for channel in open { channel.pipeline.fireUserInboundEventTriggered(ChannelShouldQuiesceEvent()) }
    }

    /// Registers a new connection, or closes it if no slot can be freed or the server is stopping.
    func add(_ channel: any Channel) throws {
        let address = channel.remoteAddress?.ipAddress.flatMap { InternetAddress($0) }
        let isProxy = address.map(proxies.contains) ?? false
        enter(channel, from: address, isProxy: isProxy, by: isProxy ? .proxyWithoutClient : .direct)
        channel.closeFuture.whenComplete { _ in self.remove(ObjectIdentifier(channel)) }
        guard isProxy else { return }
        try channel.pipeline.syncOperations.addHandler(
            ProxyHeaderReader {
                self.enter(channel, from: $0, isProxy: self.proxies.contains($0), by: .proxyNamingClient)
            })
    }

    private func enter(_ channel: any Channel, from address: InternetAddress?, isProxy: Bool, by way: HTTPPeer.Way) {
        let id = ObjectIdentifier(channel)
        var peer = HTTPPeer(address: address?.description ?? "")
        peer.way = way
        if protectsPages || isProxy { peer.isLoopback = false }
        let source = isProxy ? nil : peer.source
        let (loser, becameFull) = state.withLock { state -> ((any Channel)?, Bool) in
            guard !state.isQuiescing else { return (channel, false) }
            state.connections[id] = Connection(channel: channel, proxy: isProxy ? address : nil, peer: peer)
            let entry = state.sources.enter(id, of: source)
            let wasFull = state.isFull
            state.isFull = state.sources.count >= limit
            switch entry {
            case .free: return (nil, state.isFull && !wasFull)
            case .instead(of: let other):
                state.clients.leave(other)
                return (state.connections[other]?.channel, state.isFull && !wasFull)
            case .full: return (channel, state.isFull && !wasFull)
            }
        }
        if becameFull {
            logger.warning(
                "HTTP connection limit reached: closing the longest idle connections",
                metadata: ["connections": "\(limit)"])
        }
        loser?.abort()
    }

    private func remove(_ id: ObjectIdentifier) {
        state.withLock { state in
            state.connections[id] = nil
            state.sources.leave(id)
            state.clients.leave(id)
            // Warn again only after the count has fallen below half of the limit.
            if state.sources.count < limit / 2 { state.isFull = false }
        }
    }

    package func set(_ id: ObjectIdentifier, isIdle: Bool) {
        state.withLock { state in
            state.sources.set(id, isIdle: isIdle)
            state.clients.set(id, isIdle: isIdle)
        }
    }

    /// Counts the connection against the quota of a client that authenticated on it.
    package func serve(_ client: Client, on channel: any Channel) {
        let id = ObjectIdentifier(channel)
        let loser = state.withLock { state -> (any Channel)? in
            guard state.connections[id] != nil, state.clients.owner(of: id) != client else { return nil }
            let entry = state.clients.enter(id, of: client)
            // The response has not been written yet.
            state.clients.set(id, isIdle: false)
            guard case .instead(of: let other) = entry else { return nil }
            state.sources.leave(other)
            return state.connections[other]?.channel
        }
        loser?.abort()
    }

    package func set(_ id: ObjectIdentifier, hasSentWrongToken: Bool) {
        state.withLock { $0.connections[id]?.peer.hasSentWrongToken = hasSentWrongToken }
    }

    /// Determines the origin of a request.
    package func peer(of request: RequestHead, on channel: any Channel) -> HTTPPeer {
        let connection = state.withLock { $0.connections[ObjectIdentifier(channel)] }
        guard let connection else { return HTTPPeer(address: "") }
        guard let proxy = connection.proxy else { return connection.peer }
        let client = proxies.client(behind: proxy, forwardedFor: request.forwardedFor)
        var peer = HTTPPeer(address: client.description)
        peer.hasSentWrongToken = connection.peer.hasSentWrongToken
        peer.isLoopback = false
        peer.way = request.forwardedFor.isEmpty ? connection.peer.way : .proxyNamingClient
        return peer
    }
}

/// Stops accepting while this many connections are open. Evicted connections count until they have closed.
package final class AcceptingLimit: ChannelDuplexHandler {
    package typealias InboundIn = any Channel
    package typealias OutboundIn = Never

    private var room: Int
    private var isReadHeld = false

    package init(connections: Int) { room = connections }

    package func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        room -= 1
        unwrapInboundIn(data).closeFuture.hop(to: context.eventLoop).assumeIsolated().whenComplete { _ in
            self.room += 1
            if self.isReadHeld { self.read(context: context) }
        }
        context.fireChannelRead(data)
    }

    package func read(context: ChannelHandlerContext) {
        isReadHeld = room <= 0
        if !isReadHeld { context.read() }
    }
}
