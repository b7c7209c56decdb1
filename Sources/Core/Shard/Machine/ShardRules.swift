import ShardMessages

/// The places at which a test can make a shard misbehave, to show that the mistake is detected. The extension below
/// defines the correct behaviour.
package protocol ShardRules: Sendable {
    func apply(_ entry: CommandEnvelope, to machine: ShardMachine) throws -> Outcome
    func answer(_ query: Query, from machine: ShardMachine) throws -> QueryResult
    func mayCloseBucket(waiting: Int) -> Bool
    var withdrawsTasksWithoutReason: Bool { get }
}

package struct StandardShardRules: ShardRules {
    package init() {}
}

extension ShardRules {
    package func apply(_ entry: CommandEnvelope, to machine: ShardMachine) throws -> Outcome {
        try machine.apply(entry)
    }

    package func answer(_ query: Query, from machine: ShardMachine) throws -> QueryResult { try machine.answer(query) }

    /// When a lease ends, its bucket stays open if any task still waits.
    package func mayCloseBucket(waiting: Int) -> Bool { waiting == 0 }

    package var withdrawsTasksWithoutReason: Bool { true }
}
