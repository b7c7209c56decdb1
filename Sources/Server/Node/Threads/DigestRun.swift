import Dispatch
import Shard
import Synchronization

/// The computation of one shard's digest. A node computes one at a time, so that the shards keep a processor and the disk.
final class DigestRun: Sendable {
    private enum State {
        case new
        case queued(CheckedContinuation<[UInt8]?, any Error>)
        case running, cancelled
    }

    private static let queue: DispatchQueue = DispatchQueue(label: "digests", qos: .utility)

    private let state: Mutex<State> = Mutex(.new)

    private var isRunning: Bool { state.withLock { if case .running = $0 { true } else { false } } }

    /// Returns `nil` if it is cancelled, and then without waiting for its turn.
    func compute(_ due: DueDigest) async throws -> [UInt8]? {
        try await withCheckedThrowingContinuation { continuation in
            state.withLock { state in
                if case .new = state { state = .queued(continuation) } else { continuation.resume(returning: nil) }
            }
            Self.queue.async { [self] in
                let waiting: CheckedContinuation<[UInt8]?, any Error>? = state.withLock { state in
                    guard case .queued(let waiting) = state else { return nil }
                    state = .running
                    return waiting
                }
                waiting?.resume(with: Result { try due.compute { isRunning } })
            }
        }
    }

    func cancel() {
        state.withLock { state in
            if case .queued(let waiting) = state { waiting.resume(returning: nil) }
            state = .cancelled
        }
    }
}
