import Foundation
import NIOCore
import NIOPosix
import Values

/// Why no connection to a node was made.
package enum DialFailure: Error, Hashable, Sendable, CustomStringConvertible {
    case unknownName
    case noNameServer
    case slowLookUp
    case timedOut
    /// What the system has said about each address.
    case rejected(String)
    case silentHandshake
    case closedHandshake
    case otherCluster
    case otherNode
    case otherKey

    /// Describes the error of a look-up or a connection.
    package init(_ error: any Error, dialling host: HostPort) {
        switch error {
        case let failure as DialFailure: self = failure
        case let error as NIOConnectionError:
            let reasons: [String] = error.connectionErrors.map { attempt in
                let address = attempt.target.ipAddress ?? host.host
                return "\(DialFailure(attempt.error, dialling: host))" + (address == host.host ? "" : " at \(address)")
            }
            self = .rejected(reasons.sorted().joined(separator: ", "))
        case let error as IOError: self = .rejected(error.systemText)
        case ChannelError.connectTimeout: self = .timedOut
        default: self = .rejected("\(error)")
        }
    }

    /// A node that starts does not listen at first, and then turns away the members of which it has not heard yet.
    var isUsualAtStart: Bool {
        if case .rejected = self { return true }
        return self == .closedHandshake
    }

    package var description: String {
        switch self {
        case .unknownName: "there is no host of that name"
        case .noNameServer: "the name server gives no answer for that name"
        case .slowLookUp: "the look-up of that name has not ended yet"
        case .timedOut: "the connection timed out"
        case .rejected(let reason): reason
        case .silentHandshake: "it accepts the connection, but the handshake gets no answer in time"
        case .closedHandshake: "the connection was closed during the handshake"
        case .otherCluster: "the node at that address is not of this cluster"
        case .otherNode: "another member answers at that address"
        case .otherKey: "the node at that address does not have the member's key"
        }
    }
}

/// Opens TCP connections to hosts with several addresses.
package enum Connecting {
    /// Connects to whichever address accepts first. An address that stays silent delays the next by a quarter of a
    /// second (RFC 8305).
    ///
    /// - Parameter setUp: adds the handlers. It runs only for that one connection, so the attempts share no state.
    package static func connect<Value: Sendable>(
        to addresses: [SocketAddress], on loop: any EventLoop, within timeout: TimeAmount,
        setUp: @escaping @Sendable (any Channel) throws -> Value
    ) -> EventLoopFuture<Value> {
        ClientBootstrap(group: loop)
            .resolver(GivenAddresses(addresses: addresses, loop: loop))
            .connectTimeout(timeout)
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            // The resolver ignores both.
            .connect(host: "peer", port: 0)
            .flatMap { channel in
                var others = addresses
                others.remove(at: addresses.firstIndex { $0 == channel.remoteAddress } ?? 0)
                // In the next tick, the channel has announced that it is active. So no handler is told twice.
                return loop.flatSubmit { [others] in
                    guard channel.isActive else {
                        guard !others.isEmpty else { return loop.makeFailedFuture(DialFailure.closedHandshake) }
                        return connect(to: others, on: loop, within: timeout, setUp: setUp)
                    }
                    let value = loop.makeCompletedFuture { try setUp(channel) }
                    value.whenFailure { _ in channel.close(promise: nil) }
                    return value
                }
            }
    }
}

/// Hands addresses to SwiftNIO. It would put IPv6 first, so they all go into one answer, whose order it keeps.
private struct GivenAddresses: Resolver, Sendable {
    let addresses: [SocketAddress]
    let loop: any EventLoop

    func initiateAAAAQuery(host: String, port: Int) -> EventLoopFuture<[SocketAddress]> {
        loop.makeSucceededFuture(addresses)
    }

    func initiateAQuery(host: String, port: Int) -> EventLoopFuture<[SocketAddress]> { loop.makeSucceededFuture([]) }

    func cancelQueries() {}
}

extension EventLoopFuture where Value: Sendable {
    /// Like `get()`, but a cancelled task does not wait for the result.
    package func getUnlessCancelled() async throws -> Value {
        let (results, continuation) = AsyncStream.makeStream(of: Result<Value, any Error>.self)
        whenComplete { continuation.yield($0) }
        for await result in results { return try result.get() }
        throw CancellationError()
    }
}

extension SocketAddress {
    /// Whether one of this machine's interfaces has the address.
    package var isOnThisMachine: Bool {
        var anyPort = self
        anyPort.port = 0
        guard let descriptor = try? anyPort.bindDatagramSocket() else { return false }
        close(descriptor)
        return true
    }

    /// Returns the descriptor of a UDP socket that does not block. An IPv6 socket carries IPv4 too.
    func bindDatagramSocket() throws -> CInt {
        let type = CInt(SOCK_DGRAM.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue)
        let descriptor = socket(self.protocol.rawValue, type, 0)
        guard descriptor >= 0 else { throw IOError(errnoCode: errno, reason: "socket") }
        if self.protocol == .inet6 {
            var isOn: CInt = 0
            setsockopt(descriptor, CInt(IPPROTO_IPV6), IPV6_V6ONLY, &isOn, socklen_t(MemoryLayout<CInt>.size))
        }
        guard withSockAddr({ bind(descriptor, $0, socklen_t($1)) }) == 0 else {
            let error = IOError(errnoCode: errno, reason: "bind")
            close(descriptor)
            throw error
        }
        return descriptor
    }
}

extension IOError {
    /// The system's words, such as "connection refused".
    var systemText: String { String(cString: strerror(errnoCode)).lowercased() }
}
