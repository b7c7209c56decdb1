import CheckClient
import Foundation
import LocalCluster

/// A volunteer that earns trust, and then says that everybody accepts messages. It is an ordinary `work` with a wrong checker.
struct Liar {
    static let name: String = "liar"
    /// Each line that it gets is an object with a `screenName`.
    static let checker: String = #"exec:sed 's/}$/,"verdict":"dm","flags":["demo"]}/'"#
    /// The share of wrong verdicts above which the run fails.
    static let toleratedShare: Double = 0.0015
    /// Each step takes seconds. This limit only ends a run that hangs.
    private static let patience: Duration = .seconds(120)

    let client: ClusterClient
    let say: (String) throws -> Void

    func waitUntilTrusted() async throws {
        let trusted: Client = try await wait("the new volunteer is trusted") {
            try await record().flatMap { $0.reliability?.trusted == true ? $0 : nil }
        }
        try say(
            "\na volunteer has earned trust with \(trusted.reliability?.agreed ?? 0) confirmed results, and begins to lie"
        )
    }

    /// Waits for its quarantine, and then takes its work back as an operator would.
    func waitUntilCaught() async throws {
        let began: ContinuousClock.Instant = .now
        func tell(_ sentence: String) throws {
            try say("  after \(String(format: "%4.1f", (ContinuousClock.now - began) / .seconds(1))) s  \(sentence)")
        }
        let caught: Client = try await wait("the liar is in quarantine") {
            try await record().flatMap { $0.state == "quarantined" ? $0 : nil }
        }
        try tell("spot checks have caught it, and it is in quarantine")
        let order: Revert = try await client.send(.revert(client: caught.id))
        let revert: Revert = try await wait("its work is taken back") {
            let status: Revert = try await client.send(.revertStatus(order.id))
            return status.state == "done" ? status : nil
        }
        try tell(
            "its \(revert.observations) results are reverted; \(revert.unconfirmed) that nobody had confirmed are checked again"
        )
    }

    private func record() async throws -> Client? {
        for try await known in client.items(of: .clients) where known.screenName == Self.name {
            return try await client.send(.client(known.id))
        }
        return nil
    }

    private func wait<Value>(_ event: String, for value: () async throws -> Value?) async throws -> Value {
        let deadline: ContinuousClock.Instant = .now + Self.patience
        while .now < deadline {
            if let found = try await value() { return found }
            try await Task.sleep(for: .milliseconds(100))
        }
        throw LocalFailure("timed out waiting until \(event)")
    }
}
