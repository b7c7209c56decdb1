import Cryptography
import HashRing
import Node
import PeerNetwork
import Synchronization
import Values

/// Records the events of a peer network, and lets a test wait for them.
final class PeerRecorder: PeerEvents {
    /// One call.
    enum Event: Hashable, Sendable {
        case connected(NodeID)
        case disconnected(NodeID)
        case frame([UInt8], NodeID)
        case datagram([UInt8], HostPort)
        case file(header: [UInt8], path: String, NodeID)
        case removed(by: NodeID)
        case found(NodeID, at: HostPort)
    }

    private struct State {
        var events: [Event] = []
        var waiting: [(wanted: @Sendable ([Event]) -> Bool, CheckedContinuation<Void, Never>)] = []
        var refused: Set<NodeID> = []
        var removed: Set<NodeID> = []
        /// The registered keys. A node without an entry may use any key.
        var keys: [NodeID: [UInt8]] = [:]
    }

    private let state = Mutex(State())
    private let answer: @Sendable ([UInt8], [UInt8]?) async -> [UInt8]

    init(answer: @escaping @Sendable ([UInt8]) async -> [UInt8] = { $0 }) {
        self.answer = { request, _ in await answer(request) }
    }

    /// - Parameter answerWithKey: answers a newcomer by its request and the key that its link has proven.
    init(answerWithKey: @escaping @Sendable ([UInt8], [UInt8]?) async -> [UInt8]) {
        answer = answerWithKey
    }

    var events: [Event] { state.withLock { $0.events } }

    var frames: [[UInt8]] { events.compactMap { if case .frame(let bytes, _) = $0 { bytes } else { nil } } }

    /// Waits until the recorded events satisfy the condition.
    func wait(until wanted: @escaping @Sendable ([Event]) -> Bool) async {
        await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                let isThere = state.withLock { state in
                    if wanted(state.events) || Task.isCancelled { return true }
                    state.waiting.append((wanted, continuation))
                    return false
                }
                if isThere { continuation.resume() }
            }
        } onCancel: {
            // The test has timed out, so end the wait.
            let waiting = state.withLock { state in
                defer { state.waiting = [] }
                return state.waiting
            }
            for (_, continuation) in waiting { continuation.resume() }
        }
    }

    /// Waits until the event has occurred the given number of times.
    func wait(for event: Event, times: Int = 1) async {
        await wait { events in events.count { $0 == event } >= times }
    }

    /// Waits for the given number of events. It does not inspect them, because this runs on the network's event loop.
    func wait(forEvents count: Int) async {
        await wait { $0.count >= count }
    }

    /// Refuses the node from now on.
    func refuse(_ node: NodeID) { state.withLock { _ = $0.refused.insert(node) } }

    /// Refuses the node from now on, with a removal notice.
    func remove(_ node: NodeID) {
        refuse(node)
        state.withLock { _ = $0.removed.insert(node) }
    }

    /// Registers the node as a member with the key of this certificate.
    func register(_ node: NodeID, _ certificate: NodeCertificate) throws {
        let key = certificate.key.publicKey.fingerprint
        state.withLock { $0.keys[node] = key }
    }

    private func add(_ event: Event) {
        let ready = state.withLock { state in
            state.events.append(event)
            let ready = state.waiting.filter { $0.wanted(state.events) }
            if !ready.isEmpty { state.waiting.removeAll { $0.wanted(state.events) } }
            return ready.map(\.1)
        }
        for continuation in ready { continuation.resume() }
    }

    func connected(to node: NodeID) { add(.connected(node)) }
    func disconnected(from node: NodeID) { add(.disconnected(node)) }
    func received(_ frame: [UInt8], from node: NodeID) { add(.frame(frame, node)) }
    func receivedDatagram(_ bytes: [UInt8], from address: HostPort) { add(.datagram(bytes, address)) }
    func receivedFile(header: [UInt8], path: String, from node: NodeID) {
        add(.file(header: header, path: path, node))
    }
    func admits(_ node: NodeID, key: [UInt8]) -> Bool {
        state.withLock { !$0.refused.contains(node) && $0.keys[node, default: key] == key }
    }
    func found(_ node: NodeID, at address: HostPort) { add(.found(node, at: address)) }
    func hasRemoved(_ node: NodeID) -> Bool { state.withLock { $0.removed.contains(node) } }
    func wasRemoved(by node: NodeID) { add(.removed(by: node)) }
    func join(_ request: [UInt8], key: [UInt8]?) async -> [UInt8] { await answer(request, key) }
}
