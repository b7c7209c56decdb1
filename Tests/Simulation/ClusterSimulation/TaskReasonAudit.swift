import Shard

extension SimulatedCluster {
    /// I26, in the newest replica of each shard: no task waits without a reason, and no crawl waits without a task.
    func auditTaskReasons() throws {
        for shard in allShards {
            let machines = nodes.compactMap { $0.process?.appliers[shard]?.machine as? ShardMachine }
            guard let newest = machines.max(by: { $0.appliedIndex < $1.appliedIndex }) else { continue }
            for violation in try newest.violationsOfTaskReasons() ?? [] { findings.report(violation) }
        }
    }
}
