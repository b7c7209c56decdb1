import API
import HTTPServer
import Synchronization

/// Notices a trusted proxy that does not name its clients, as nginx does by default.
///
/// Commands and health checks on the proxy's own machine name no client either. So the evidence is a volunteer that
/// registers without an address, while no other request has come with one.
final class ProxyWatch: Sendable {
    private struct State {
        var proxyWithoutClients: String?
        var lastNamedAt: Int64?
    }

    /// For so long after a request with a client's address, the proxy is known to work.
    private static let proofMilliseconds: Int64 = 3_600_000
    /// The volunteers in a node's process always connect directly.
    private static let ownVolunteers: Set<String> = [Wording.ownVolunteer, Wording.confirmingNode]

    private let state: Mutex<State> = Mutex(State())

    var proxyWithoutClients: String? { state.withLock { $0.proxyWithoutClients } }

    /// Takes note of an answered call that has come from a trusted proxy.
    func note(_ answer: Answer, to peer: HTTPPeer, isRegistration: Bool, at now: Int64) {
        guard peer.way == .proxyWithoutClient else {
            return state.withLock { $0 = State(lastNamedAt: now) }
        }
        guard isRegistration, answer.status < 300, let client = try? JSONCoding.decode(Client.self, from: answer.bytes),
            !Self.ownVolunteers.contains(client.screenName)
        else { return }
        state.withLock { state in
            let isProven: Bool = state.lastNamedAt.map { now - $0 < Self.proofMilliseconds } ?? false
            if !isProven { state.proxyWithoutClients = peer.address }
        }
    }
}
