import Coordinator
import Cryptography
import Foundation
import HashRing
import Logging
import NIOCore
import NIOPosix
import PeerNetwork
import Routes
import Synchronization
import Values

/// How a node with an empty folder and the cluster secret finds its cluster. It asks the `--join` addresses until one is
/// a member, or until ``RollCall`` lets it found the cluster. Meanwhile it answers the same question on its peer port.
struct ClusterBootstrap {
    enum Outcome {
        case found
        case admitted(JoinAnswer.Welcome)
    }

    static let otherSecret: String = "does not have this cluster secret"
    /// Short timeouts for status requests, so that a node or a name that hangs does not delay a round for long.
    static var statusLimits: PeerLimits {
        var limits = PeerLimits()
        limits.lookUp = .seconds(1)
        limits.introduction = .seconds(2)
        limits.joinAnswer = .seconds(3)
        return limits
    }
    /// How often an unchanged reason for waiting is logged again.
    private static let logInterval: Duration = .seconds(30)

    let configuration: NodeConfiguration
    let secret: ClusterSecret
    let node: NodeID
    let key: PrivateKey
    let logger: Logger

    /// The addresses in an order that is the same on every node.
    private var addresses: [HostPort] { Set(configuration.join).sorted { $0.description < $1.description } }

    func run(in folder: DataFolder) async throws -> Outcome {
        // TLS needs a certificate, so make a temporary one. Peers are authenticated by the secret instead.
        let authority: CertificateAuthority = try .found(cluster: node.description, now: Date())
        let certificate = NodeCertificate(
            certificate: try authority.issue(for: key.publicKey, node: node.description, hosts: [], now: Date()),
            key: key)
        let port = PeerNetwork(
            identity: node, cluster: node.description, listen: configuration.boundPeer,
            certificates: try PeerCertificates(authority: authority.certificate, node: certificate),
            inbox: folder.transfers, eventLoopGroup: MultiThreadedEventLoopGroup.singleton, logger: logger,
            metrics: PrometheusRegistry())
        let responder = StatusResponder(
            secret: secret, key: key.publicKey.fingerprint, name: configuration.name,
            expected: configuration.expected == nil ? [] : addresses.map(\.description))
        do {
            _ = try await port.start(responder)
        } catch {
            throw StartError.listening(on: configuration.peer, option: "--peer", error)
        }
        // The port is free again when the group ends.
        return try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await port.run() }
            defer { group.cancelAll() }
            return try await wait(with: responder, showing: certificate)
        }
    }

    private func wait(with responder: StatusResponder, showing certificate: NodeCertificate) async throws -> Outcome {
        var roll = RollCall(addresses: addresses.count, own: responder.standing)
        var lastLogged: (text: String, at: ContinuousClock.Instant)?
        var tokenRefusals: [HostPort: String] = [:]
        var rounds: Int = 0
        while true {
            var round: Round = try await askAll(responder, showing: certificate)
            // A node without this secret may belong to a cluster that accepts the join token.
            var candidates: [HostPort] =
                configuration.joinToken == nil ? [] : round.withoutSecret.filter { tokenRefusals[$0] == nil }
            switch roll.next(after: round.standings) {
            case .confirm: continue
            case .found where configuration.expected != nil:
                logger.notice("founding the cluster", metadata: ["nodes": "\(roll.names.joined(separator: ", "))"])
                return .found
            case .join(let places): candidates = places.map { addresses[$0] }
            case .wait, .found:
                if Set(roll.names).count < roll.names.count {
                    round.reasons.append("two nodes in --join have the same name: give each node its own --name")
                }
            }
            if !candidates.isEmpty {
                responder.standing = .joining
                let address: HostPort = candidates[rounds % candidates.count]
                switch try await join(at: address, showing: certificate, &tokenRefusals) {
                case .success(let welcome): return .admitted(welcome)
                case .failure(let refusal): round.reasons.insert("\(address) cannot admit it yet: \(refusal)", at: 0)
                }
                responder.renewNonce()
                roll = RollCall(addresses: addresses.count, own: responder.standing)
            }
            let rest: String = configuration.expected == nil ? "no node has a cluster" : "\(addresses[0]) founds it"
            let text: String = round.reasons.isEmpty ? rest : round.reasons.joined(separator: "; ")
            if text != lastLogged?.text || lastLogged.map({ .now - $0.at >= Self.logInterval }) == true {
                logger.notice("waiting for the cluster", metadata: ["for": "\(text)"])
                lastLogged = (text, .now)
            }
            rounds += 1
            // A node accepts one request a second from each machine, and all nodes may run on the same machine.
            try await Task.sleep(for: rounds < 8 ? .milliseconds(500) : .seconds(addresses.count))
        }
    }

    /// The result of asking every address once.
    private struct Round {
        /// The valid answers, in the order of the addresses.
        var standings: [RollCall.Standing?]
        /// Why the other addresses gave no valid answer.
        var reasons: [String] = []
        var withoutSecret: [HostPort] = []
    }

    private func askAll(_ responder: StatusResponder, showing certificate: NodeCertificate) async throws -> Round {
        let results: [(Int, Result<SecretAnswer?, JoinError>)] = await withTaskGroup(
            of: (Int, Result<SecretAnswer?, JoinError>).self
        ) { group in
            for (place, address) in addresses.enumerated() {
                group.addTask { () -> (Int, Result<SecretAnswer?, JoinError>) in
                    guard address != configuration.advertisedPeer else { return (place, .success(responder.answer)) }
                    return (place, await ask(SecretRequest(), at: address, showing: certificate, Self.statusLimits))
                }
            }
            return await group.reduce(into: []) { $0.append($1) }
        }
        var round = Round(standings: addresses.map { _ in nil })
        for (place, result) in results.sorted(by: { $0.0 < $1.0 }) {
            switch result {
            case .failure(.otherMachine): throw configuration.outOfReach(from: addresses[place].description)
            case .failure(let error): round.reasons.append(error.reason(at: addresses[place]))
            case .success(nil):
                round.withoutSecret.append(addresses[place])
                round.reasons.append("\(addresses[place]) \(Self.otherSecret)")
            case .success(let answer?) where answer.standing != .member && answer.expected != responder.expected:
                round.reasons.append("\(addresses[place]) has another --join or --expect")
            case .success(let answer?): round.standings[place] = answer.standing
            }
        }
        return round
    }

    /// Tries the secret, and then the join token. All nodes may share one token file, so the token is often used up, or meant
    /// for another node.
    ///
    /// - Parameter tokenRefusals: the addresses that have permanently refused the token, and why. They are not asked again.
    /// - Throws: if both are refused permanently.
    private func join(
        at address: HostPort, showing certificate: NodeCertificate, _ tokenRefusals: inout [HostPort: String]
    ) async throws -> Result<JoinAnswer.Welcome, JoinRefusal> {
        let request = SecretRequest(join: JoinRequest(configuration, node: node, token: nil))
        guard case .success(let reply) = await ask(request, at: address, showing: certificate, PeerLimits()) else {
            return .failure(JoinRefusal("it gave no answer"))
        }
        let answer: JoinAnswer = reply?.join ?? JoinAnswer(refusal: "it did not accept the secret", isTemporary: true)
        if let welcome = try answer.welcome() { return .success(welcome) }
        var reason: String = answer.refusal ?? "no reason given"
        if let token = configuration.joinToken, tokenRefusals[address] == nil {
            let second: JoinAnswer = await join(at: address, withToken: token, showing: certificate)
            if let welcome = try second.welcome() { return .success(welcome) }
            guard second.isTemporary != true else { return .failure(JoinRefusal(reason)) }
            tokenRefusals[address] = second.refusal ?? "no reason given"
        }
        if let refusal = tokenRefusals[address] { reason += " (its join token was refused too: \(refusal))" }
        guard answer.isTemporary == true else { throw StartError("the cluster refused this node", remedy: reason) }
        return .failure(JoinRefusal(reason))
    }

    private func join(at address: HostPort, withToken text: String, showing certificate: NodeCertificate) async
        -> JoinAnswer
    {
        guard let token = JoinToken(text) else { return JoinAnswer(refusal: "the file holds no join token") }
        do {
            let bytes: [UInt8] = try await Joining.ask(
                addresses: [address], authorityFingerprint: token.authorityFingerprint, certificate: certificate,
                request: try JoinRequest(configuration, node: node, token: token).encoded(),
                addressBook: configuration.addressBook)
            return JoinAnswer(encoded: bytes) ?? JoinAnswer(refusal: "the answer cannot be read")
        } catch {
            return JoinAnswer(refusal: "\(error)", isTemporary: error as? JoinError != .otherAuthority)
        }
    }

    private func ask(
        _ request: SecretRequest, at address: HostPort, showing certificate: NodeCertificate, _ limits: PeerLimits
    ) async -> Result<SecretAnswer?, JoinError> {
        let connection = JoinConnection(
            address: address, authority: nil, certificate: certificate, isLocalOnly: configuration.isLocalOnly,
            addressBook: configuration.addressBook, limits: limits)
        do throws(JoinError) {
            return .success(try await secret.ask(request, over: connection))
        } catch {
            return .failure(error)
        }
    }
}

/// The peer port of a node that has no cluster. It answers only status requests.
private final class StatusResponder: PeerEvents {
    let expected: [String]
    private let secret: ClusterSecret
    private let key: [UInt8]
    private let name: String
    private let present: Mutex<RollCall.Standing> = Mutex(.joining)

    init(secret: ClusterSecret, key: [UInt8], name: String, expected: [String]) {
        self.secret = secret
        self.key = key
        self.name = name
        self.expected = expected
        renewNonce()
    }

    var standing: RollCall.Standing {
        get { present.withLock { $0 } }
        set { present.withLock { $0 = newValue } }
    }

    var answer: SecretAnswer { SecretAnswer(standing: standing, expected: expected) }

    func renewNonce() { standing = .empty(name: name, nonce: .random(in: .min ... .max)) }

    func join(_ request: [UInt8], key client: [UInt8]?) async -> [UInt8] {
        await secret.answer(request, from: client, at: key) { _ in answer }
    }

    func admits(_ node: NodeID, key: [UInt8]) -> Bool { false }
    func hasRemoved(_ node: NodeID) -> Bool { false }

    // This node admits no peer, so there are no link events to handle.
    func connected(to node: NodeID) {}
    func disconnected(from node: NodeID) {}
    func received(_ frame: [UInt8], from node: NodeID) {}
    func receivedDatagram(_ bytes: [UInt8], from address: HostPort) {}
    func receivedFile(header: [UInt8], path: String, from node: NodeID) {}
    func wasRemoved(by node: NodeID) {}
    func found(_ node: NodeID, at address: HostPort) {}
}
