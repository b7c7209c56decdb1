import Consensus

/// The digests of one replica. That of a large shard comes some time after its command, while the shard keeps serving.
struct ReplicaDigests: Sendable {
    /// The result of the last `digest` command, if it has one yet.
    private(set) var latest: NodeReport.Digest?
    /// The command whose digest is being computed.
    private(set) var running: LogIndex?

    /// Takes the outcome of a command. It is empty if the digest was not computed at once.
    mutating func take(_ bytes: [UInt8], at index: LogIndex) {
        latest = bytes.isEmpty ? nil : NodeReport.Digest(index: index.rawValue, bytes: bytes)
    }

    mutating func begin(at index: LogIndex) { running = index }

    mutating func end(at index: LogIndex, with bytes: [UInt8]?) {
        guard running == index else { return }
        running = nil
        if let bytes { take(bytes, at: index) }
    }
}
