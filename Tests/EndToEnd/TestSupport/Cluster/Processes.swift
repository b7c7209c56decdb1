import Foundation
import LocalCluster

extension NodeProcess {
    /// Waits until it has ended, and returns its exit status.
    @discardableResult
    package func ended() async -> Int32 { await onThread { self.child?.wait() ?? -1 } }

    /// Sends SIGTERM, and returns the exit status.
    package func terminate() async -> Int32 {
        signal(SIGTERM)
        return await ended()
    }
}

/// Runs blocking work on a new thread, so that it delays no other test.
package func onThread<Value: Sendable>(_ body: @escaping @Sendable () -> Value) async -> Value {
    await withCheckedContinuation { continuation in
        Thread.detachNewThread { continuation.resume(returning: body()) }
    }
}
