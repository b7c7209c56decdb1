import Coding
import ShardMessages

/// Decoders of shard commands, queries and log entries.
extension FuzzedDecoder {
    static let command = rewritten("command") {
        try CommandEnvelope(encoded: $0)
    } writing: {
        $0.encoded()
    }
    static let query = rewritten("query") {
        try Query(encoded: $0)
    } writing: {
        $0.encoded()
    }
    static let outcome = rewritten("outcome") {
        try Outcome(encoded: $0)
    } writing: {
        $0.encoded()
    }
    static let queryResult = rewritten("query-result") {
        try QueryResult(encoded: $0)
    } writing: {
        $0.encoded()
    }
}
