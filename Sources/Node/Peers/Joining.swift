import Cryptography
import Foundation
import NIOCore
import NIOPosix
import NIOSSL
import Networking
import PeerNetwork
import Values

/// The client side of joining. It sends one request over TLS, after the server has proved that it belongs to the
/// cluster and the client that it holds its key.
package enum Joining {
    /// Tries the addresses in order until one answers.
    ///
    /// - Parameters:
    ///   - authorityFingerprint: SHA-256 of the authority certificate that must have issued the server's.
    ///   - certificate: a certificate for this node's key, with any signer.
    ///   - request: up to ``PeerLimits/joinRequestBytes``; sent only after the server is verified.
    ///   - isLocalOnly: whether other machines cannot reach this node. It then asks none.
    /// - Throws: the most informative ``JoinError`` of all addresses.
    package static func ask(
        addresses: [HostPort], authorityFingerprint: [UInt8], certificate: NodeCertificate, request: [UInt8],
        isLocalOnly: Bool = false, limits: PeerLimits = PeerLimits(),
        eventLoopGroup: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton
    ) async throws(JoinError) -> [UInt8] {
        var worst = JoinError.noAddress
        for address in addresses {
            let link = JoinConnection(
                address: address, authority: authorityFingerprint, certificate: certificate, isLocalOnly: isLocalOnly,
                limits: limits, group: eventLoopGroup)
            do {
                return try await link.ask { _ in request }.answer
            } catch {
                if error.weight >= worst.weight { worst = error }
            }
        }
        throw worst
    }
}

extension JoinError {
    /// Ranks errors by how informative they are.
    fileprivate var weight: Int {
        switch self {
        case .noAddress: 0
        case .unreachable: 1
        case .noAnswer: 2
        case .otherAuthority: 3
        case .otherMachine: 4
        }
    }
}

/// One attempt at one address.
struct JoinConnection {
    let address: HostPort
    /// `nil` accepts any server. The caller must then have it prove the cluster secret.
    let authority: [UInt8]?
    let certificate: NodeCertificate
    let isLocalOnly: Bool
    var limits = PeerLimits()
    var group: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton

    /// - Parameter request: makes the request for the fingerprint of the server's key.
    func ask(_ request: (_ serverKey: [UInt8]) -> [UInt8]) async throws(JoinError) -> (
        answer: [UInt8], serverKey: [UInt8]
    ) {
        let verdict = group.any().makePromise(of: [UInt8].self)
        let channel: NIOAsyncChannel<ByteBuffer, ByteBuffer>
        do {
            channel = try await connect(verdict)
        } catch {
            verdict.fail(error)
            throw .unreachable("\(address): \(Self.reason(error))")
        }
        let answer = try? await channel.executeThenClose { inbound, outbound in
            let serverKey: [UInt8] = try await verdict.futureResult.get()
            try await outbound.write(.frame(request(serverKey)))
            for try await answer in inbound { return Array(answer.readableBytesView) }
            return [UInt8]?.none
        }
        // The promise is complete by now, because closing the connection fails it.
        let serverKey: [UInt8]
        do {
            serverKey = try await verdict.futureResult.get()
        } catch let error as JoinError {
            throw error
        } catch ChannelError.eof {
            throw .noAnswer
        } catch {
            throw .unreachable("\(address): \(Self.reason(error))")
        }
        guard let answer = answer ?? nil else { throw .noAnswer }
        return (answer, serverKey)
    }

    /// A readable description of a connection error.
    private static func reason(_ error: any Error) -> String {
        switch error {
        case let error as NIOConnectionError:
            error.connectionErrors.first.map { reason($0.error) } ?? "there is no host of that name"
        case let error as IOError: String(cString: strerror(error.errnoCode)).lowercased()
        case ChannelError.connectTimeout: "the connection timed out"
        default: "\(error)"
        }
    }

    private func connect(_ verdict: EventLoopPromise<[UInt8]>) async throws -> NIOAsyncChannel<ByteBuffer, ByteBuffer> {
        var tls = TLSConfiguration.makeClientConfiguration()
        tls.minimumTLSVersion = .tlsv13
        tls.applicationProtocols = [PeerCertificates.Use.join.rawValue]
        tls.certificateVerification = .noHostnameVerification
        let (own, key) = try certificate.forTLS()
        tls.certificateChain = [.certificate(own)]
        tls.privateKey = .privateKey(key)
        let context = try NIOSSLContext(configuration: tls)
        let (authority, isLocalOnly) = (authority, isLocalOnly)
        let limits = limits
        return try await ClientBootstrap(group: group)
            .connectTimeout(limits.dialing)
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .connect(host: address.host, port: address.port) { channel in
                channel.eventLoop.makeCompletedFuture {
                    let end = channel.eventLoop.scheduleTask(in: limits.introduction + limits.joinAnswer) {
                        channel.abort()
                    }
                    channel.closeFuture.whenComplete { _ in
                        end.cancel()
                        verdict.fail(ChannelError.eof)
                    }
                    let handler = try NIOSSLClientHandler(
                        context: context, serverHostname: PeerCertificates.joinServerName
                    ) {
                        chain, promise in
                        let shown = PresentedChain(chain)
                        guard let key = shown.key, authority.map(shown.leads) ?? true else {
                            verdict.fail(JoinError.otherAuthority)
                            return promise.succeed(.failed)
                        }
                        guard !isLocalOnly || channel.staysOnThisMachine else {
                            verdict.fail(JoinError.otherMachine)
                            return promise.succeed(.failed)
                        }
                        verdict.succeed(key)
                        promise.succeed(.certificateVerified)
                    }
                    try channel.pipeline.syncOperations.addHandlers([
                        handler, ByteToMessageHandler(FrameDecoder(limit: PeerLimits.frameBytes)),
                    ])
                    return try NIOAsyncChannel(wrappingChannelSynchronously: channel)
                }
            }
    }
}

extension Channel {
    fileprivate var staysOnThisMachine: Bool {
        guard let remote = remoteAddress?.ipAddress else { return true }
        return remote == localAddress?.ipAddress || InternetAddress.isLoopback(host: remote[...])
    }
}

/// Why a join request got no answer.
package enum JoinError: Error, Equatable, CustomStringConvertible {
    /// No address was given.
    case noAddress
    /// No address was reachable. Carries the last error.
    case unreachable(String)
    /// The node's authority does not match the token's fingerprint.
    case otherAuthority
    /// The node closed the connection without an answer: it is busy or shutting down. Worth another attempt.
    case noAnswer
    /// The node is on another machine, from which this one could not be reached.
    case otherMachine

    package var description: String {
        switch self {
        case .noAddress: "no address to join at"
        case .unreachable(let reason): "no node of the cluster can be reached (\(reason))"
        case .otherAuthority:
            "the node that answered does not belong to the token's cluster, or a node was removed since the token was made, "
                + "or the clock of one of the two machines is wrong"
        case .noAnswer: "the node gave no answer: it is busy, or this is not its peer port"
        case .otherMachine: "it is on another machine"
        }
    }
}

/// The certificate chain that the server of a join connection presents, leaf first.
struct PresentedChain: Sendable {
    private let certificates: [Certificate]

    /// Empty if any cannot be parsed: the next one would pass for the leaf, whose key the server has proved.
    init(_ chain: [NIOSSLCertificate]) {
        certificates = (try? chain.map { try Certificate(der: $0.toDERBytes()) }) ?? []
    }

    /// The fingerprint of the leaf's key.
    var key: [UInt8]? { certificates.first?.publicKey.fingerprint }

    /// Whether the chain contains the authority with this fingerprint, and that authority issued a currently valid
    /// leaf. The fingerprint serves as the trust anchor.
    func leads(to fingerprint: [UInt8]) -> Bool {
        guard let leaf = certificates.first,
            let authority = certificates.dropFirst().first(where: { $0.fingerprint == fingerprint })
        else { return false }
        return leaf.isIssued(by: authority, at: Date())
    }
}
