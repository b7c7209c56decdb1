import Coordinator
import Cryptography
import Foundation
import HashRing
import Logging
import NIOCore
import NIOPosix
import PeerNetwork
import Synchronization
import Values

/// How a node with an empty folder and the cluster secret finds its cluster. It asks the `--join` addresses until one is
/// a member, or until ``RollCall`` lets it found the cluster. Meanwhile it answers the same question on its peer port.
struct Assembly {
    enum Outcome {
        case found
        case admitted(JoinAnswer.Welcome)
    }

    static let otherSecret: String = "does not have this cluster secret"
    /// A node that hangs must not hold up the others' answers for long.
    static var inquiry: PeerLimits {
        var limits = PeerLimits()
        (limits.introduction, limits.joinAnswer) = (.seconds(2), .seconds(3))
        return limits
    }
    /// How often it says again what it waits for.
    private static let reminder: Duration = .seconds(30)

    let configuration: NodeConfiguration
    let secret: ClusterSecret
    let node: NodeID
    let key: PrivateKey
    let logger: Logger

    /// The addresses in an order that is the same on every node.
    private var addresses: [HostPort] { Set(configuration.join).sorted { $0.description < $1.description } }

    func run(in folder: DataFolder) async throws -> Outcome {
        // The peer port needs a certificate. Nobody trusts this one.
        let authority: CertificateAuthority = try .found(cluster: node.description, now: Date())
        let certificate = NodeCertificate(
            certificate: try authority.issue(for: key.publicKey, node: node.description, hosts: [], now: Date()),
            key: key)
        let port = PeerNetwork(
            identity: node, cluster: node.description, listen: configuration.peer,
            certificates: try PeerCertificates(authority: authority.certificate, node: certificate),
            inbox: folder.transfers, eventLoopGroup: MultiThreadedEventLoopGroup.singleton, logger: logger,
            metrics: PrometheusRegistry())
        let lobby = Lobby(
            secret: secret, key: key.publicKey.fingerprint, name: configuration.name,
            expected: configuration.expected == nil ? [] : addresses.map(\.description))
        do {
            _ = try await port.start(lobby)
        } catch {
            throw StartError.listening(on: configuration.peer, option: "--peer", error)
        }
        // The port is free again when the group ends.
        return try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await port.run() }
            defer { group.cancelAll() }
            return try await wait(in: lobby, showing: certificate)
        }
    }

    private func wait(in lobby: Lobby, showing certificate: NodeCertificate) async throws -> Outcome {
        var roll = RollCall(addresses: addresses.count, own: lobby.standing)
        var said: (text: String, at: ContinuousClock.Instant)?
        var rounds: Int = 0
        while true {
            var (round, reasons) = try await call(lobby, showing: certificate)
            switch roll.next(after: round) {
            case .confirm: continue
            case .found where configuration.expected != nil:
                logger.notice("founding the cluster", metadata: ["nodes": "\(roll.names.joined(separator: ", "))"])
                return .found
            case .join(let places):
                lobby.standing = .joining
                let address: HostPort = addresses[places[rounds % places.count]]
                switch try await join(at: address, showing: certificate) {
                case .success(let welcome): return .admitted(welcome)
                case .failure(let refusal): reasons.insert("\(address) cannot admit it yet: \(refusal)", at: 0)
                }
                lobby.renewNonce()
                roll = RollCall(addresses: addresses.count, own: lobby.standing)
            case .wait, .found:
                if Set(roll.names).count < roll.names.count {
                    reasons.append("two addresses lead to one name: give each node its own --name")
                }
            }
            let rest: String = configuration.expected == nil ? "no node has a cluster" : "\(addresses[0]) founds it"
            let text: String = reasons.isEmpty ? rest : reasons.joined(separator: "; ")
            if text != said?.text || said.map({ .now - $0.at >= Self.reminder }) == true {
                logger.notice("waiting for the cluster", metadata: ["for": "\(text)"])
                said = (text, .now)
            }
            rounds += 1
            // A node takes a request a second from one machine, and all nodes may be on one.
            try await Task.sleep(for: rounds < 8 ? .milliseconds(500) : .seconds(addresses.count))
        }
    }

    /// Asks every address once. Returns the answers that count, and why the others do not.
    private func call(_ lobby: Lobby, showing certificate: NodeCertificate) async throws -> (
        [RollCall.Standing?], [String]
    ) {
        let results: [(Int, Result<SecretAnswer?, JoinError>)] = await withTaskGroup(
            of: (Int, Result<SecretAnswer?, JoinError>).self
        ) { group in
            for (place, address) in addresses.enumerated() {
                group.addTask { () -> (Int, Result<SecretAnswer?, JoinError>) in
                    guard address != configuration.advertisedPeer else { return (place, .success(lobby.answer)) }
                    return (place, await ask(SecretRequest(), at: address, showing: certificate, Self.inquiry))
                }
            }
            return await group.reduce(into: []) { $0.append($1) }
        }
        var (round, reasons): ([RollCall.Standing?], [String]) = (addresses.map { _ in nil }, [])
        for (place, result) in results.sorted(by: { $0.0 < $1.0 }) {
            switch result {
            case .failure(.otherMachine): throw configuration.outOfReach(from: addresses[place].description)
            case .failure(let error): reasons.append(error.reason(at: addresses[place]))
            case .success(nil): reasons.append("\(addresses[place]) \(Self.otherSecret)")
            case .success(let answer?) where answer.standing != .member && answer.expected != lobby.expected:
                reasons.append("\(addresses[place]) has another --join or --expect")
            case .success(let answer?): round[place] = answer.standing
            }
        }
        return (round, reasons)
    }

    /// - Throws: a refusal that is final.
    private func join(at address: HostPort, showing certificate: NodeCertificate) async throws -> Result<
        JoinAnswer.Welcome, JoinRefusal
    > {
        let request = SecretRequest(join: JoinRequest(configuration, node: node, token: nil))
        guard case .success(let reply) = await ask(request, at: address, showing: certificate, PeerLimits()),
            let answer = reply?.join
        else { return .failure(JoinRefusal("it gave no answer")) }
        if let welcome = try answer.welcome() { return .success(welcome) }
        let reason: String = answer.refusal ?? "no reason given"
        guard answer.isTemporary == true else {
            throw StartError("the cluster refused this node", remedy: reason)
        }
        return .failure(JoinRefusal(reason))
    }

    private func ask(
        _ request: SecretRequest, at address: HostPort, showing certificate: NodeCertificate, _ limits: PeerLimits
    ) async -> Result<SecretAnswer?, JoinError> {
        let connection = JoinConnection(
            address: address, authority: nil, certificate: certificate, isLocalOnly: configuration.isLocalOnly,
            limits: limits)
        do throws(JoinError) {
            return .success(try await secret.ask(request, over: connection))
        } catch {
            return .failure(error)
        }
    }
}

/// The peer port of a node that has no cluster. It only says how the node stands.
private final class Lobby: PeerEvents {
    let expected: [String]
    private let secret: ClusterSecret
    private let key: [UInt8]
    private let name: String
    private let present: Mutex<RollCall.Standing> = Mutex(.joining)

    init(secret: ClusterSecret, key: [UInt8], name: String, expected: [String]) {
        (self.secret, self.key, self.name, self.expected) = (secret, key, name, expected)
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

    // It admits nobody, so it has no links.
    func connected(to node: NodeID) {}
    func disconnected(from node: NodeID) {}
    func received(_ frame: [UInt8], from node: NodeID) {}
    func receivedDatagram(_ bytes: [UInt8], from address: HostPort) {}
    func receivedFile(header: [UInt8], path: String, from node: NodeID) {}
    func wasRemoved(by node: NodeID) {}
    func found(_ node: NodeID, at address: HostPort) {}
}
