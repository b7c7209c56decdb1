/// An operation timed out.
package struct DeadlineExceeded: Error, CustomStringConvertible {
    package var description: String { "no answer in time" }
}

/// Runs `body`, and cancels it after `seconds`.
///
/// The HTTP client's own deadline covers only the response head. Without this, a stalled body would block for ever.
///
/// - Throws: ``DeadlineExceeded``, or the error of `body`.
package func withDeadline<Result: Sendable>(
    seconds: Double, _ body: @escaping @Sendable () async throws -> Result
) async throws -> Result {
    try await withThrowingTaskGroup(of: Result?.self) { group in
        defer { group.cancelAll() }
        group.addTask { try await body() }
        group.addTask {
            try await Task.sleep(for: .seconds(seconds))
            return nil
        }
        // The first task to finish decides; `nil` comes from the timer.
        guard let first = try await group.next(), let result = first else { throw DeadlineExceeded() }
        return result
    }
}
