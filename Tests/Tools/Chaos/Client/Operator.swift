import ChaosChecker
import Foundation
import LocalCluster
import NIOHTTP1

/// The operator calls that the run itself needs. They go to any node and are retried until one answers.
struct Operator: Sendable {
    let caller: Caller
    let directory: Directory
    let token: String

    /// One call to that node.
    func send(
        _ method: HTTPMethod, _ path: String, to node: Endpoint, body: (any Encodable)? = nil,
        patience: Double = Limits.callPatience
    ) async -> Reply {
        await caller.send(method, path, to: node, token: token, body: body, patience: patience)
    }

    /// Tries the nodes in turn until one gives a definite answer or the time is up.
    func ask(
        _ method: HTTPMethod, _ path: String, body: (any Encodable)? = nil,
        within seconds: Double = Limits.readySeconds,
        patience: Double = Limits.callPatience
    ) async -> Reply? {
        let deadline = ContinuousClock.now + .seconds(seconds)
        var last: Reply?
        repeat {
            for node in directory.all {
                let reply = await send(method, path, to: node, body: body, patience: patience)
                if reply.outcome == .done || reply.outcome == .refused { return reply }
                last = reply
            }
            // No node can answer now. Pause, so that retries add little load.
            try? await Task.sleep(for: .milliseconds(200))
        } while ContinuousClock.now < deadline
        return last
    }

    func view() async -> ClusterView? {
        for node in directory.all {
            if let view = await send(.GET, "/v1/cluster", to: node, patience: 3).decoded(ClusterView.self) {
                return view
            }
        }
        return nil
    }

    /// Like ``view()``, but tries again until a node answers or the time is up.
    func patientView() async -> ClusterView? { await ask(.GET, "/v1/cluster")?.decoded(ClusterView.self) }

    /// Gives the clients a new invite, which suffices for a whole run. Wrong clocks may have let the last one expire.
    func renewInvite() async {
        let reply: Reply? = await ask(.POST, "/v1/invites", body: ["uses": 10_000, "expiresInSeconds": 30 * 86_400])
        if let made = reply?.decoded(Body.Invite.self) { directory.invite = made.invite }
    }

    /// Sends a registration with the invite, and again with a new one if that has expired.
    func withInvite(_ register: (String) async -> Reply) async -> Reply {
        var reply: Reply = await register(directory.invite)
        for _ in 0..<Limits.attempts where reply.detail?.contains("invite-required") == true {
            await renewInvite()
            reply = await register(directory.invite)
        }
        return reply
    }

    func counts() async -> Body.Counts? {
        await ask(.GET, "/v1/counts", within: 5)?.decoded(Body.Counts.self)
    }
}
