import NIOCore
import ShardStore

/// Checkpoints the write-ahead file of `node.db` on a separate thread, so that writes never wait for a checkpoint.
actor LogKeeper {
    /// Bytes of the write-ahead file from which a checkpoint is worth its fsync.
    static let worthwhile = 8 << 20

    private nonisolated let executor: any SerialExecutor
    private let path: String
    /// `nil` once it is closed.
    private var checkpointer: LogCheckpointer?

    nonisolated var unownedExecutor: UnownedSerialExecutor { executor.asUnownedSerialExecutor() }

    init(path: String, on loop: any EventLoop) throws {
        executor = loop.executor
        self.path = path
        checkpointer = try LogCheckpointer(path: path)
    }

    /// Checkpoints the write-ahead file if it is large. Truncates it if the log has been idle since the last call.
    func keep() throws {
        guard let checkpointer else { return }
        let bytes = WriteAheadFile.bytes(of: path)
        let wasWritten = try checkpointer.sawWrites()
        if bytes > 0, !wasWritten {
            _ = try checkpointer.truncate()
        } else if bytes >= Self.worthwhile {
            _ = try checkpointer.run()
        }
    }

    /// Closes its connection, at a clean stop.
    func close() { checkpointer = nil }
}
