import Coding
import Coordinator
import Cryptography
import Foundation
import HashRing
import LocalCluster
import Logging
import NIOHTTP1
import NIOPosix
import Node
import PeerNetwork
import Routes
import ShardMessages
import Synchronization
import TestSupport
import Testing
import Values

extension RealNodes {
    @Suite("Peers that are no members, against real nodes")
    struct OutsiderTests {
        /// The test plays the member n3, whose process is stopped, and two outsiders. What fails for them must work for it.
        @Test("without a member's key a peer gets nothing, and pushed contacts give it no more than a link")
        func outsiders() async throws {
            try await TestCluster.run(nodes: 3, shards: 1) { cluster in
                let (api, first, third) = (try cluster.api("n1"), try cluster.process("n1"), try cluster.process("n3"))
                let manifest = try await api.operate(.GET, "/v1/backup").json["registry"].string ?? ""
                third.kill()
                let keys = try #require(try CertificateFolder(path: third.data + "/certs").load())
                let identity = try #require(PeerIdentity(keys.node.certificate))
                var registry = try Registry(encoded: try #require(Base64URL.decode(manifest)))
                let target = try #require(registry.member(named: "n1")).node
                try await cluster.waitUntilReady("n1")

                // The right names in a certificate are not enough, nor is a member's address.
                let authority = try CertificateAuthority.found(cluster: identity.cluster, now: Date())
                let strangerID = NodeID(rawValue: 1)
                let impostor = try await Peer(
                    authority.issue(node: "\(identity.node)", hosts: [], now: Date()), authority.certificate,
                    port: third.port + 1)
                let stranger = try await Peer(
                    authority.issue(node: "\(strangerID)", hosts: [], now: Date()), authority.certificate)
                var invented = try #require(registry.member(named: "n3"))
                (invented.node, invented.key, invented.peer) = (strangerID, stranger.key, "127.0.0.1:\(stranger.port)")
                registry.members.append(invented)
                var contacts = registry.contacts
                contacts.version += 1000
                for peer in [impostor, stranger] { peer.dial(target, at: first.peer) }
                try await eventually("both are refused") {
                    for peer in [impostor, stranger] { peer.send(.contacts(contacts), to: target) }
                    let refused = try await api.call(.GET, "/metrics").text.matches(
                        of: /peer_handshakes_refused\S* (\d+)/)
                    return refused.reduce(0) { $0 + (Int($1.1) ?? 0) } >= 4
                }
                #expect(impostor.frames.isEmpty && stranger.frames.isEmpty)
                await impostor.stop()

                // Only a member can push contacts. The stranger then gets a link, for the registry alone.
                let member = try await Peer(keys.node, keys.authority, port: third.port + 1)
                member.dial(target, at: first.peer)
                try await eventually("the stranger has a link") {
                    member.send(.contacts(contacts), to: target)
                    return !stranger.frames.isEmpty
                }
                let nodes = try [("n1", first), ("n2", cluster.process("n2"))].map {
                    (id: try #require(registry.member(named: $0.0)).node, address: $0.1.peer)
                }
                for peer in [member, stranger] { peer.dial(nodes) }
                try await eventually("the member's operator exists") {
                    for node in nodes {
                        member.send(.contacts(contacts), to: node.id)
                        try stranger.createOperator("stranger", at: node.id)
                    }
                    guard Set(stranger.frames.map(\.from)).count == 2 else { return false }
                    for node in nodes {
                        try stranger.createOperator("stranger", at: node.id)
                        try member.createOperator("member", at: node.id)
                    }
                    return try await api.call(.GET, "/v1/counts", token: "op-member.\(Peer.secret)").status == 200
                }
                #expect(try await api.call(.GET, "/v1/counts", token: "op-stranger.\(Peer.secret)").status == 401)
                #expect(try await member.forward("/healthz", to: target) == 200)
                #expect(try await stranger.forward("/healthz", to: target) == nil)
                #expect(try await cluster.view().names.sorted() == ["n1", "n2", "n3"])
                for peer in [member, stranger] { await peer.stop() }
            }
        }
    }
}

/// A peer that accepts anybody and keeps what it receives.
private final class Peer: PeerEvents {
    static let secret = String(repeating: "s", count: 43)

    let key: [UInt8]
    private let network: PeerNetwork
    private let received = Mutex<[(from: NodeID, bytes: [UInt8])]>([])
    private let running = Mutex<(port: Int, task: Task<Void, any Error>?)>((0, nil))
    private let inbox = URL.temporaryDirectory.appending(path: "dmcheck-\(UUID())").path

    var port: Int { running.withLock { $0.port } }
    var frames: [(from: NodeID, bytes: [UInt8])] { received.withLock { $0 } }

    init(_ certificate: NodeCertificate, _ authority: Certificate, port wanted: Int = 0) async throws {
        let certificates = try PeerCertificates(authority: authority, node: certificate)
        key = certificate.key.publicKey.fingerprint
        network = PeerNetwork(
            identity: certificates.identity.node, cluster: certificates.identity.cluster,
            listen: HostPort(host: "127.0.0.1", port: wanted), certificates: certificates, inbox: inbox,
            eventLoopGroup: MultiThreadedEventLoopGroup.singleton,
            logger: Logger(label: "peer") { _ in SwiftLogNoOpLogHandler() }, metrics: PrometheusRegistry())
        let port = try await network.start(self)
        running.withLock { [network] in $0 = (port, Task { try await network.run() }) }
    }

    func stop() async {
        let task = running.withLock { $0.task }
        task?.cancel()
        _ = await task?.result
        try? FileManager.default.removeItem(atPath: inbox)
    }

    func dial(_ node: NodeID, at address: String) { dial([(node, address)]) }

    func dial(_ nodes: [(id: NodeID, address: String)]) {
        network.setPeers(
            Dictionary(uniqueKeysWithValues: nodes.map { ($0.id, HostPort($0.address)) }).compactMapValues(\.self))
    }

    func send(_ message: PeerMessage, to node: NodeID) { network.send([0] + message.encoded(), to: node) }

    func createOperator(_ name: String, at node: NodeID) throws {
        let hash = try #require(SecretHash(SHA256.hash(Array(Self.secret.utf8))))
        let entry = RegistryEntry(
            stamp: Timestamp(milliseconds: 0), command: .changeOperator(.create(name: name, hash)))
        send(.call(CallID(rawValue: .random(in: 1...1 << 40)), .registry(entry: entry.encoded())), to: node)
    }

    /// Forwards a client's call, and returns the status of the answer; `nil` if the call was not executed.
    func forward(_ path: String, to node: NodeID) async throws -> Int? {
        let call = ForwardedCall(method: "GET", path: path, headers: [], peer: "127.0.0.1", body: [])
        try await eventually("the call is answered") {
            network.send([1] + UInt64.random(in: 1...1 << 40).encoded(.fixedWidth) + call.encoded(), to: node)
            return frames.contains { $0.bytes.first == 2 }
        }
        let frame = try #require(frames.first { $0.bytes.first == 2 })
        guard case .answered(let status, _, _, _) = try ForwardedAnswer(encoded: Array(frame.bytes.dropFirst(9))) else {
            return nil
        }
        return status
    }

    func received(_ frame: [UInt8], from node: NodeID) { received.withLock { $0.append((node, frame)) } }
    func admits(_ node: NodeID, key: [UInt8]) -> Bool { true }
    func connected(to node: NodeID) {}
    func disconnected(from node: NodeID) {}
    func receivedDatagram(_ bytes: [UInt8], from address: HostPort) {}
    func receivedFile(header: [UInt8], path: String, from node: NodeID) {}
    func hasRemoved(_ node: NodeID) -> Bool { false }
    func wasRemoved(by node: NodeID) {}
    func found(_ node: NodeID, at address: HostPort) {}
    func join(_ request: [UInt8], key: [UInt8]?) async -> [UInt8] { [] }
}
