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
    /// Tries one address after another until one answers.
    ///
    /// - Parameters:
    ///   - authorityFingerprint: SHA-256 of the authority certificate that must have issued the server's.
    ///   - certificate: a certificate for this node's key, with any signer.
    ///   - request: up to ``PeerLimits/joinRequestBytes``; sent only after the server is verified.
    ///   - isLocalOnly: whether other machines cannot reach this node. It then asks none.
    /// - Throws: the most informative ``JoinError`` of all addresses.
    package static func ask(
        addresses: [HostPort], authorityFingerprint: [UInt8], certificate: NodeCertificate, request: [UInt8],
        isLocalOnly: Bool = false, limits: PeerLimits = PeerLimits(), addressBook: AddressBook = AddressBook(),
        eventLoopGroup: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton
    ) async throws(JoinError) -> [UInt8] {
        var worst = JoinError.noAddress
        for await address in addressBook.inOrderOfLookUp(addresses, on: eventLoopGroup.any()) {
            let link = JoinConnection(
                address: address, authority: authorityFingerprint, certificate: certificate, isLocalOnly: isLocalOnly,
                addressBook: addressBook, limits: limits, group: eventLoopGroup)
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

/// One request to one node, at whichever of its name's addresses the handshake succeeds.
struct JoinConnection {
    let address: HostPort
    /// `nil` accepts any server. The caller must then have it prove the cluster secret.
    let authority: [UInt8]?
    let certificate: NodeCertificate
    let isLocalOnly: Bool
    let addressBook: AddressBook
    /// The fingerprints of the servers' keys that are accepted; `nil` for any.
    var keys: [[UInt8]]?
    var limits = PeerLimits()
    var group: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton

    /// A connection whose handshake has begun.
    private struct Attempt: Sendable {
        let channel: NIOAsyncChannel<ByteBuffer, ByteBuffer>
        let remote: SocketAddress?
        /// The fingerprint of the server's key. Closing the connection fails it.
        let serverKey: EventLoopFuture<[UInt8]>
    }

    /// - Parameter request: makes the request for the fingerprint of the server's key. It is sent at most once.
    func ask(_ request: (_ serverKey: [UInt8]) -> [UInt8]) async throws(JoinError) -> (
        answer: [UInt8], serverKey: [UInt8]
    ) {
        var untried: [SocketAddress] = try await lookUp()
        var worst = JoinError.noAddress
        while !untried.isEmpty {
            let attempt: Attempt
            do {
                attempt = try await connect(to: untried)
            } catch {
                throw worst == .noAddress ? unreachable(error) : worst
            }
            let answer = try? await attempt.channel.executeThenClose { inbound, outbound in
                let serverKey: [UInt8] = try await attempt.serverKey.get()
                try await outbound.write(.frame(request(serverKey)))
                for try await answer in inbound { return Array(answer.readableBytesView) }
                return [UInt8]?.none
            }
            let serverKey: [UInt8]
            do {
                serverKey = try await attempt.serverKey.get()
            } catch {
                if let error = error as? JoinError, error.weight >= worst.weight { worst = error }
                addressBook.tryLast(attempt.remote, of: address)
                untried.remove(at: untried.firstIndex { $0 == attempt.remote } ?? 0)
                continue
            }
            guard let answer = answer ?? nil else { throw .noAnswer }
            return (answer, serverKey)
        }
        throw worst
    }

    private func unreachable(_ error: any Error) -> JoinError {
        .unreachable("\(address): \(DialFailure(error, dialling: address))")
    }

    /// The addresses that this node may ask. Another machine is recognised before it answers, because it may have made
    /// the same mistake, and then never does.
    private func lookUp() async throws(JoinError) -> [SocketAddress] {
        let all: [SocketAddress]
        do {
            all = try await addressBook.addresses(of: address, on: group.any(), patience: limits.lookUp)
                .getUnlessCancelled()
        } catch {
            throw unreachable(error)
        }
        // A machine without IPv6 does not have `::1`, which is not another machine either.
        let allowed = isLocalOnly ? all.filter { $0.isOnThisMachine || $0.isLoopback } : all
        guard !allowed.isEmpty else { throw .otherMachine }
        return allowed
    }

    private func connect(to addresses: [SocketAddress]) async throws -> Attempt {
        var tls = TLSConfiguration.makeClientConfiguration()
        tls.minimumTLSVersion = .tlsv13
        tls.applicationProtocols = [PeerCertificates.Use.join.rawValue]
        tls.certificateVerification = .noHostnameVerification
        let (own, key) = try certificate.forTLS()
        tls.certificateChain = [.certificate(own)]
        tls.privateKey = .privateKey(key)
        let context = try NIOSSLContext(configuration: tls)
        let (address, authority, keys, loop) = (address, authority, keys, group.any())
        let whole = limits.introduction + limits.joinAnswer
        // A silent address must leave time for the others.
        let handshake = addresses.count > 1 ? limits.dialing : whole
        return try await Connecting.connect(to: addresses, on: loop, within: limits.dialing) { channel in
            let verdict = loop.makePromise(of: [UInt8].self)
            let silence = loop.scheduleTask(in: handshake) { channel.abort() }
            let end = loop.scheduleTask(in: whole) { channel.abort() }
            verdict.futureResult.whenSuccess { _ in silence.cancel() }
            channel.closeFuture.whenComplete { _ in
                silence.cancel()
                end.cancel()
                verdict.fail(JoinError.noAnswer)
            }
            let handler = try NIOSSLClientHandler(context: context, serverHostname: PeerCertificates.joinServerName) {
                chain, promise in
                let shown = PresentedChain(chain)
                guard let key = shown.key, authority.map(shown.leads) ?? true else {
                    verdict.fail(JoinError.otherAuthority)
                    return promise.succeed(.failed)
                }
                guard keys?.contains(key) ?? true else {
                    verdict.fail(JoinError.unreachable("\(address): another node has taken that address"))
                    return promise.succeed(.failed)
                }
                verdict.succeed(key)
                promise.succeed(.certificateVerified)
            }
            let remote = channel.remoteAddress
            try channel.pipeline.syncOperations.addHandlers([
                handler, ByteToMessageHandler(FrameDecoder(limit: PeerLimits.frameBytes)),
            ])
            return Attempt(
                channel: try NIOAsyncChannel(wrappingChannelSynchronously: channel), remote: remote,
                serverKey: verdict.futureResult)
        }.get()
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
