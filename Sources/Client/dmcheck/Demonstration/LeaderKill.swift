import CheckClient
import CommandIO
import Foundation
import LocalCluster

/// Kills a node that leads shards, and tells how the others take over. Each time is when the first node showed the change.
struct LeaderKill {
    let cluster: ClusterFolder
    /// Asks the first node, which is spared because it serves the console.
    let client: ClusterClient
    let say: (String) throws -> Void

    /// Recovery takes seconds. This limit only ends a run that hangs.
    private static let patience: Duration = .seconds(120)

    private struct Milestone {
        let sentence: String
        let isReached: (Cluster) -> Bool
    }

    func run() async throws {
        let before: Cluster = try await stateWithAllLeaders()
        func shards(ledBy node: NodeProcess) -> Int { before.shards.count { $0.leader == node.name } }
        guard let victim = cluster.members.dropFirst().max(by: { shards(ledBy: $0) < shards(ledBy: $1) }),
            shards(ledBy: victim) > 0
        else { throw LocalFailure("only the first node leads shards, so there is no leader to kill") }

        let led: Int = shards(ledBy: victim)
        try say("\nkill -9 \(victim.name), the leader of \(led) of the \(before.shards.count) shards")
        let killedAt: ContinuousClock.Instant = .now
        victim.kill()

        var awaited: [Milestone] = Self.milestones(afterLossOf: victim.name)
        while let next = awaited.first {
            guard ContinuousClock.now - killedAt < Self.patience else {
                throw LocalFailure("timed out waiting until \(next.sentence); the logs are \(cluster.path)/n*/log")
            }
            try await Task.sleep(for: .milliseconds(100))
            let state: Cluster = try await client.send(.cluster())
            let seconds: String = String(format: "%4.1f", (ContinuousClock.now - killedAt) / Duration.seconds(1))
            for milestone in awaited where milestone.isReached(state) {
                try say("  after \(seconds) s  \(milestone.sentence)")
            }
            awaited.removeAll { $0.isReached(state) }
        }
        try say("the volunteers go on with the other \(before.members.count - 1) nodes\n")
    }

    /// A busy node can miss one survey, which then shows its shards without a leader.
    private func stateWithAllLeaders() async throws -> Cluster {
        let deadline: ContinuousClock.Instant = .now + Self.patience
        while .now < deadline {
            let state: Cluster = try await client.send(.cluster())
            if state.shards.allSatisfy({ $0.leader != nil }) { return state }
            try await Task.sleep(for: .milliseconds(100))
        }
        throw LocalFailure("timed out waiting until every shard has a leader; the logs are \(cluster.path)/n*/log")
    }

    private static func milestones(afterLossOf name: String) -> [Milestone] {
        [
            Milestone(sentence: "Raft has elected new leaders, and every shard serves again") { state in
                state.shards.allSatisfy { $0.leader != nil && $0.leader != name }
            },
            Milestone(sentence: "gossip has declared \(name) dead") { state in
                state.members.contains { $0.name == name && $0.health == "dead" }
            },
        ]
    }
}
