import Coordinator
import HashRing
import ShardMessages
import Values

// Holds the status to its word (I17).

extension SimulatedCluster {
    /// How long an election may take, with a silent link's timeout and one split vote.
    static let electionSeconds: Int = 8

    /// Reads the status at `witness`, and kills as many nodes as it says that the cluster survives. Every shard must then
    /// take a write. No fault may have begun in the last five seconds.
    ///
    /// - Parameter spared: nodes that are killed last. The death of a node that does not work proves nothing.
    /// - Returns: the nodes that were killed.
    @discardableResult
    package func auditStatus(at witness: SimulatedNode, by caller: Caller, sparing spared: [SimulatedNode] = []) throws
        -> [SimulatedNode]
    {
        guard case .success(let view)? = try answer(to: ClusterCall().by(caller), at: witness) else { return [] }
        return try auditSurvival(of: view.survivesFailures, by: caller, sparing: spared)
    }

    /// Kills that many nodes, and reports the shards that take no write afterwards.
    package func auditSurvival(of failures: Int, by caller: Caller, sparing spared: [SimulatedNode]) throws
        -> [SimulatedNode]
    {
        guard failures > 0 else { return [] }
        let others = endpoints.filter { node in node.isRunning && !spared.contains { $0 === node } }
        let victims = Array((others.shuffled(using: &random) + spared).prefix(failures))
        for victim in victims { victim.crash(losingPower: random.oneIn(2)) }
        counters.promisesTried += 1
        let silent = try shardsWithoutWrite(by: caller)
        if !silent.isEmpty {
            findings.report(
                "I17: the status promised to survive \(failures), but without \(victims.map(\.identity.name)) "
                    + "the shards \(silent) take no write")
        }
        return victims
    }

    /// Writes to each shard through every running node, because some of them may be cut off.
    func shardsWithoutWrite(by caller: Caller) throws -> [ShardID] {
        var silent = allShards
        for _ in 0..<Self.electionSeconds where !silent.isEmpty {
            let writes = silent.flatMap { shard in
                let call = AddUsersCall(user(in: shard), mark: nil).by(caller)
                return endpoints.compactMap { submit(call, at: $0) }.map { (shard: shard, pending: $0) }
            }
            try run(for: .seconds(1))
            for write in writes {
                if case .success? = takeAnswer(to: write.pending) { silent.removeAll { $0 == write.shard } }
            }
        }
        return silent
    }

    /// A list with one user of the shard. No other part of a run adds that name.
    private func user(in shard: ShardID) -> [UserReference] {
        let names = (0...).lazy.compactMap { ScreenName("promise\($0)") }
        let name = names.first { [nodes] in nodes[0].identity.placement(.user($0)) == shard }
        return [UserReference(screenName: valid(name))]
    }
}
