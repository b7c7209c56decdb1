import Coding
import Consensus
import Coordinator
import Cryptography
import Datasets
import HTTPServer
import HashRing
import Logging
import Membership
import Metrics
import NIOCore
import PeerNetwork
import Routes
import Synchronization
import Values
import Wire

/// The adapter between the peer network and the coordinator. It encodes and decodes messages, seals and opens
/// datagrams, and routes snapshots, forwarded calls and join requests.
final class ClusterNetwork: PeerEvents, Sendable {
    /// The frame type, stored in the first byte.
    private enum Channel: UInt8 {
        case message = 0
        /// A forwarded call, its answer and its cancellation.
        case call, answer, cancel
    }

    private struct State {
        /// The admitted peers, with their addresses and keys.
        var known: [NodeID: KnownPeer] = [:]
        /// Additional addresses to probe for members.
        var places: [HostPort] = []
        var seal: DatagramSeal?
        var registry: Registry?
        var post: (@Sendable (Input) -> Void)?
        var performer: (any CallPerforming)?
        /// Stops the node with a fatal error.
        var fail: (@Sendable (any Error) -> Void)?
        /// Whether any member has accepted a link from this process.
        var wasAdmitted = false
        /// The members that have accepted a link that is still up.
        var linked: Set<NodeID> = []
        /// The members that say that this node was removed.
        var removedBy: Set<NodeID> = []
        var isJudgingRemoval: Bool = false
        var isClosed = false
    }

    let peers: PeerNetwork
    let calls: ForwardedCalls
    /// What ``AddressWatch`` has found.
    let findings: Mutex<AddressFindings> = Mutex(AddressFindings())
    /// Signals that the node's certificate should be checked, for example after the authority has changed.
    let authorityChanges: AsyncStream<Void>
    private let authorityChange: AsyncStream<Void>.Continuation
    /// The `--join` addresses.
    private let named: [HostPort]
    /// The cluster secret, and the fingerprint of this node's key.
    private let proof: (secret: ClusterSecret, key: [UInt8])?
    private let identity: NodeID
    private let cluster: String
    private let boot: UInt64
    private let state: Mutex<State>
    private let logger: Logger
    private let refused: [String: Counter]

    init(
        peers: PeerNetwork, identity: NodeID, cluster: String, boot: UInt64, registry: Registry?, join: [HostPort],
        proof: (secret: ClusterSecret, key: [UInt8])?, logger: Logger, metrics: any MetricsFactory
    ) {
        self.proof = proof
        self.peers = peers
        self.identity = identity
        self.cluster = cluster
        self.boot = boot
        named = join
        self.logger = logger
        calls = ForwardedCalls(on: NodeThreads.network)
        (authorityChanges, authorityChange) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
        refused = Dictionary(
            uniqueKeysWithValues: ["datagram", "message", "snapshot"].map {
                ($0, Counter(label: "dmcheck_peer_refused_total", dimensions: [("what", $0)], factory: metrics))
            })
        state = Mutex(State(registry: registry))
        if let registry { adopt(registry.secrets) }
    }

    /// Connects the coordinator. Incoming events go to `post`.
    func connect(
        _ performer: any CallPerforming, fail: @escaping @Sendable (any Error) -> Void,
        _ post: @escaping @Sendable (Input) -> Void
    ) {
        state.withLock { state in
            state.fail = fail
            state.post = post
            state.performer = performer
        }
    }

    /// The request handler; `nil` during start and after shutdown.
    var performer: (any CallPerforming)? { state.withLock { $0.performer } }

    private func post(_ input: Input) { state.withLock { $0.post }?(input) }

    // MARK: Sending

    func carryOut(_ effect: Effect) {
        switch effect {
        case .send(let node, let messages):
            for message in messages { send(.message, message.encoded(), to: node) }
        case .datagram(let datagram, let address): send(datagram, to: address)
        case .peers(let known):
            state.withLock { $0.known = known }
            peers.setPeers(known.mapValues { HostPort($0.address) })
        case .registryChanged(let registry): follow(registry)
        case .silent(let node): calls.giveUp(at: node.description)
        case .persist, .apply, .query, .reply, .compact, .settingsChanged, .alarm, .handedOver, .drained,
            .leadersChanged, .openShard, .dropShard, .takeSnapshot, .sendSnapshot, .dropSnapshot, .discardReceived:
            break
        }
    }

    /// - Returns: whether the frame was queued. If it is lost later, ``disconnected(from:)`` is called.
    @discardableResult
    private func send(_ channel: Channel, _ body: [UInt8], to node: NodeID) -> Bool {
        peers.send([channel.rawValue] + body, to: node)
    }

    private func send(_ datagram: Datagram, to address: PeerAddress) {
        let sealed = state.withLock { state in try? state.seal?.seal(datagram.encoded()) }
        if let sealed { peers.sendDatagram(sealed, to: HostPort(host: address.host, port: Int(address.port))) }
    }

    /// Applies a new registry: gossip keys, authority and the members' former addresses.
    private func follow(_ registry: Registry) {
        let former = registry.members.filter { $0.node != identity }.flatMap(\.formerPeers).compactMap(HostPort.init)
        let places = named + former.filter { !named.contains($0) }
        let (before, hasMoved) = state.withLock { state in
            defer {
                state.registry = registry
                state.places = places
            }
            return (state.registry?.secrets, state.places != places)
        }
        adopt(registry.secrets)
        if hasMoved { peers.probe(at: places) }
        if before?.authorityCertificate != registry.secrets.authorityCertificate
            || before?.crossCertificates != registry.secrets.crossCertificates
        {
            requestCertificateCheck()
        }
    }

    /// Requests a certificate check through ``authorityChanges``.
    func requestCertificateCheck() { authorityChange.yield() }

    private func adopt(_ secrets: ClusterSecrets) {
        let keys = secrets.gossip.compactMap { try? GossipKey(number: $0.number, secret: $0.bytes) }
        guard let sealing = secrets.sealingKey, let keyring = try? Keyring(keys, primary: sealing.number),
            let cluster = NodeID(cluster)
        else { return }
        state.withLock { state in
            if state.seal == nil {
                state.seal = DatagramSeal(
                    cluster: cluster.rawValue, sender: identity.rawValue, boot: boot, keyring: keyring)
            } else {
                state.seal?.adopt(keyring)
            }
        }
    }

    /// Sends a snapshot.
    func send(_ path: String, header: [UInt8], to name: NodeName) async -> TransferResult {
        do {
            try await peers.sendFile(header: header, path: path, to: name)
            return .received
        } catch FileTransferError.busy {
            return .busy
        } catch {
            logger.warning("a snapshot could not be sent", metadata: ["node": "\(name)", "error": "\(error)"])
            return .failed
        }
    }

    // MARK: Calls

    /// Forwards a client's call to another node.
    func forward(_ call: ForwardedCall, for shard: ShardID, to name: NodeName, _ timeout: RouteTimeout) async
        -> ForwardedAnswer
    {
        post(.forwarding(shard))
        let client = timeout == .longPoll ? PeerPresence.current : nil
        let bytes = call.encoded()
        return await calls.forward(to: name, within: timeout.duration, while: client) { [self] id in
            send(.call, id.bytes + bytes, to: name)
        } onCancel: { [self] id in
            send(.cancel, id.bytes, to: name)
        }
    }

    @discardableResult
    private func send(_ channel: Channel, _ body: [UInt8], to name: NodeName) -> Bool {
        guard let node = NodeID(name) else { return false }
        return send(channel, body, to: node)
    }

    // MARK: Receiving

    func connected(to node: NodeID) {
        state.withLock { state in
            state.wasAdmitted = true
            state.linked.insert(node)
            state.removedBy.remove(node)
        }
        post(.connected(node))
    }

    func disconnected(from node: NodeID) {
        state.withLock { _ = $0.linked.remove(node) }
        calls.lose(at: node.description)
        post(.disconnected(node))
    }

    func received(_ frame: [UInt8], from node: NodeID) {
        guard let first = frame.first, let channel = Channel(rawValue: first) else { return refuse("message") }
        let body = Array(frame.dropFirst())
        switch channel {
        case .message:
            do { post(.peer(node, try PeerMessage(encoded: body))) } catch {
                refuse("message")
                logger.warning(
                    "a message from another node cannot be decoded", metadata: ["node": "\(node)", "error": "\(error)"])
            }
        case .call:
            guard let (id, rest) = CallNumber.take(from: body), let call = try? ForwardedCall(encoded: rest) else {
                return refuse("message")
            }
            let name = node.description
            // Refuse calls from a node that is not in the registry, because it could claim any address as its client's.
            guard registry?.member(node) != nil else {
                send(.answer, id.bytes + ForwardedAnswer.notExecuted.encoded(), to: node)
                return
            }
            calls.serve(id, from: name, call) { [weak self] answer in
                self?.send(.answer, id.bytes + answer.encoded(), to: name)
            }
        case .answer:
            guard let (id, rest) = CallNumber.take(from: body), let answer = try? ForwardedAnswer(encoded: rest) else {
                return refuse("message")
            }
            calls.take(answer, to: id, from: node.description)
        case .cancel:
            guard let (id, _) = CallNumber.take(from: body) else { return refuse("message") }
            calls.cancel(id, from: node.description)
        }
    }

    func receivedDatagram(_ bytes: [UInt8], from address: HostPort) {
        let opened: (sender: UInt128, plain: [UInt8])?
        do {
            opened = try state.withLock { state in try state.seal?.open(bytes) }
        } catch {
            // Each address of this node's name gets a copy, so a repeated datagram is no fault.
            if error as? SealError != .replayed { refuse("datagram") }
            return
        }
        guard let opened, let port = UInt16(exactly: address.port),
            let datagram = try? Datagram(encoded: opened.plain, sealedBy: opened.sender),
            let source = try? PeerAddress(host: address.host, port: port)
        else { return refuse("datagram") }
        post(.datagram(datagram, from: source))
    }

    func receivedFile(header: [UInt8], path: String, from node: NodeID) {
        do { post(.snapshotReceived(from: node, try SnapshotHeader(encoded: header), path: path)) } catch {
            refuse("snapshot")
            PrivateFile.remove(path)
        }
    }

    /// Admits the members in this node's registry and, while it is outdated, peers that a member has reported.
    func admits(_ node: NodeID, key: [UInt8]) -> Bool {
        state.withLock { state in !state.isClosed && state.known[node]?.key == key }
    }

    func found(_ node: NodeID, at address: HostPort) {
        guard let port = UInt16(exactly: address.port), let place = try? PeerAddress(host: address.host, port: port)
        else { return }
        post(.found(node, at: place))
    }

    /// The members with a link to another address than the advertised one.
    var detours: [AddressWatch.Detour] {
        let (members, known, linked) = state.withLock { ($0.registry?.members ?? [], $0.known, $0.linked) }
        return members.compactMap { member in
            guard linked.contains(member.node), let peer = known[member.node], let advertised = HostPort(member.peer),
                HostPort(peer.address) != advertised
            else { return nil }
            return AddressWatch.Detour(
                name: member.name, id: member.node.description, advertised: advertised, linked: HostPort(peer.address))
        }
    }

    /// Whether the cluster has other members, but none has accepted a link from this process yet.
    var isCutOff: Bool {
        state.withLock { state in !state.wasAdmitted && (state.registry?.members.count ?? 0) > 1 }
    }

    func hasRemoved(_ node: NodeID) -> Bool { state.withLock { $0.registry?.removed.contains(node) ?? false } }

    /// How long to wait after a removal notice for another member to accept a link. The sender of the notice may itself
    /// have been removed while this node was offline.
    private static let removalGracePeriod = Duration.seconds(2)

    /// Handles a notice that this node was removed. Stops the node, unless at least as many members accept its links as
    /// say that it was removed. The notice is repeated at each connection attempt.
    func wasRemoved(by node: NodeID) {
        let isFirst: Bool = state.withLock { state in
            state.removedBy.insert(node)
            return !exchange(&state.isJudgingRemoval, with: true)
        }
        guard isFirst else { return }
        let name = state.withLock { state in state.registry?.member(node)?.name ?? node.description }
        Task {
            try? await Task.sleep(for: Self.removalGracePeriod)
            let (fail, hasServed) = state.withLock { state in
                state.isJudgingRemoval = false
                return (state.removedBy.count > state.linked.count ? state.fail : nil, state.wasAdmitted)
            }
            guard let fail else {
                return logger.error("a member says that this node was removed", metadata: ["reportedBy": "\(name)"])
            }
            let notice = StartError(
                "\(name) says that this node was removed from the cluster",
                remedy: "to bring the machine back, start it with another, empty --data folder and a join token")
            fail(hasServed ? Retirement(description: notice.description) : notice)
        }
    }

    /// Closes all peer links at shutdown, so that peers fail over at once.
    func close() {
        state.withLock { state in
            state.isClosed = true
            state.post = nil
            state.performer = nil
        }
        peers.setPeers([:])
    }

    func join(_ request: [UInt8], key: [UInt8]?) async -> [UInt8] {
        if request == LogRepair.request { return await LogRepair.answer(to: key, by: performer) }
        if request == MajorityProbe.request { return await MajorityProbe.answer(to: key, in: registry, by: performer) }
        let handler = JoinHandler(performer: performer)
        guard let proof, ClusterSecret.isSealed(request) else { return await handler.answer(request, key: key) }
        return await proof.secret.answer(request, from: key, at: proof.key) { request in
            let authority: Certificate? = try? registry.map { try Certificate(der: $0.secrets.authorityCertificate) }
            var answer = SecretAnswer(standing: .member, authority: authority?.pem)
            if let join = request.join { answer.join = await handler.answer(join, key: key, secret: proof.secret) }
            return answer
        }
    }

    /// This node's current registry.
    var registry: Registry? { state.withLock { $0.registry } }
    var clocks: ClockHistory { state.withLock { $0.registry?.clocks } ?? ClockHistory() }

    private func refuse(_ what: String) { refused[what]?.increment() }
}

/// Ends a node that is removed while it runs. That is no failure, so a supervisor does not start it again.
struct Retirement: Error, CustomStringConvertible {
    let description: String
}

extension HostPort {
    fileprivate init(_ address: PeerAddress) { self.init(host: address.host, port: Int(address.port)) }
}
