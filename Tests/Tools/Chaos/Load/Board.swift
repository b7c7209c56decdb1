import ChaosChecker
import SeededRandom
import Synchronization

/// State shared by the simulated clients: active volunteers, known users and recent leases.
final class Board: Sendable {
    private struct State {
        var users: [String] = []
        var leases: [(client: String, grant: Call.Grant)] = []
        var misconduct: Misconduct?
        var wrongAnswers: [String] = []
        var isEnding = false
        var isOver = false
    }

    private let state = Mutex(State())

    /// Tells the clients to finish the remaining work.
    func end() { state.withLock { $0.isEnding = true } }
    /// Stops all clients.
    func stop() { state.withLock { $0.isOver = true } }
    var isEnding: Bool { state.withLock { $0.isEnding } }
    var isOver: Bool { state.withLock { $0.isOver } }

    /// A behaviour that all volunteers must show now, instead of a random one.
    var misconduct: Misconduct? {
        get { state.withLock { $0.misconduct } }
        set { state.withLock { $0.misconduct = newValue } }
    }

    /// Records an answer that the API does not allow.
    func noteWrongAnswer(_ text: String) { state.withLock { $0.wrongAnswers.append(text) } }
    var wrongAnswers: [String] { state.withLock { $0.wrongAnswers } }

    func added(_ users: [String]) { state.withLock { $0.users += users } }

    /// Some of the users added so far. They may have been deleted since.
    func users(_ count: Int, _ random: inout SplitMix64) -> [String] {
        let all = state.withLock { $0.users }
        guard !all.isEmpty else { return [] }
        return Array(Set((0..<count).map { _ in all[Int.random(in: all.indices, using: &random)] })).sorted()
    }

    func granted(_ grant: Call.Grant, to client: String) {
        state.withLock { state in
            state.leases.append((client, grant))
            if state.leases.count > 64 { state.leases.removeFirst() }
        }
    }

    /// A recent lease of another client.
    func lease(notOf client: String, _ random: inout SplitMix64) -> Call.Grant? {
        let others = state.withLock { $0.leases }.filter { $0.client != client }
        return others.isEmpty ? nil : others[Int.random(in: others.indices, using: &random)].grant
    }
}
