import Shard
import ShardMessages

/// Rules that fail the shard if a dataset's command changes anything before it is refused.
///
/// These commands throw their refusals, and nothing is rolled back. So each step must validate before it writes.
package struct RefusalCheck: ShardRules {
    package struct WriteBeforeRefusal: Error, CustomStringConvertible {
        package let description: String
    }

    private let checked: any ShardRules

    package init(of checked: any ShardRules = StandardShardRules()) { self.checked = checked }

    package func apply(_ entry: CommandEnvelope, to machine: ShardMachine) throws -> Outcome {
        guard case .dataset(let command) = entry.command else { return try checked.apply(entry, to: machine) }
        // Every entry moves the shard's time, even a refused one. Let an empty command do that first.
        _ = try machine.apply(CommandEnvelope(stamp: entry.stamp, seed: entry.seed, command: .touch([])))
        let before = try rowsWritten(by: machine)
        let outcome = try checked.apply(entry, to: machine)
        if case .refused(let refusal) = outcome, try rowsWritten(by: machine) != before {
            throw WriteBeforeRefusal(description: "\(command) wrote before it was refused as \(refusal)")
        }
        return outcome
    }

    /// This includes the changes that were only in memory.
    private func rowsWritten(by machine: ShardMachine) throws -> UInt64 {
        try machine.flush()
        return machine.rows
    }
}
