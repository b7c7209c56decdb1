import Dispatch
import Glibc
import UnixSignals

/// The signals that ask this program to stop cleanly.
package enum StopSignal {
    /// SIGTERM, SIGINT and SIGHUP. SIGHUP is left out if it is already ignored, as under `nohup`.
    package static var numbers: [Int32] { [SIGTERM, SIGINT] + (isHangUpIgnored ? [] : [SIGHUP]) }

    /// The same for a service group.
    static var all: [UnixSignal] { [.sigterm, .sigint] + (isHangUpIgnored ? [] : [.sighup]) }

    /// Lets these signals end the process while `body` waits. The first process of a container would ignore them.
    static func exitingAtOnce<Result>(if isWanted: Bool, _ body: () async throws -> Result) async rethrows -> Result {
        guard isWanted else { return try await body() }
        let restore: () -> Void = handle { _ in _exit(0) }
        defer { restore() }
        return try await body()
    }

    /// Installs a handler for these signals. Returns a function that puts the earlier ones back.
    package static func handle(with handler: @escaping @convention(c) (Int32) -> Void) -> () -> Void {
        let before: [(Int32, sig_t?)] = numbers.map { ($0, signal($0, handler)) }
        return { for (number, earlier) in before { signal(number, earlier) } }
    }

    private static var isHangUpIgnored: Bool {
        // `sigaction` could read the handler without changing it, but its fields differ between systems.
        let before = signal(SIGHUP, SIG_IGN)
        signal(SIGHUP, before)
        return unsafeBitCast(before, to: Int.self) == unsafeBitCast(SIG_IGN, to: Int.self)
    }
}

/// The signals that stop a command, as an asynchronous sequence.
package struct StopSignals {
    /// Yields one element per stop request.
    package let sequence: AsyncStream<Void>
    private let continuation: AsyncStream<Void>.Continuation
    private let sources: [any DispatchSourceSignal]

    package init() {
        let (sequence, continuation) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(2))
        self.sequence = sequence
        self.continuation = continuation
        sources = StopSignal.numbers.map { number in
            // The default disposition would end the process before the dispatch source sees the signal.
            signal(number, SIG_IGN)
            let source = DispatchSource.makeSignalSource(signal: number, queue: .global())
            source.setEventHandler { continuation.yield() }
            source.resume()
            return source
        }
    }

    /// Requests a stop from within the program.
    package var stop: @Sendable () -> Void { { [continuation] in continuation.yield() } }

    /// Runs `body`, and cancels it at Ctrl-C or SIGTERM, so that it can clean up.
    ///
    /// - Throws: `interrupted` if it was cancelled.
    package static func cancelling<Result: Sendable>(
        or interrupted: some Error, _ body: @escaping @Sendable () async throws -> Result
    ) async throws -> Result {
        let signals = StopSignals()
        let work = Task { try await body() }
        let watcher = Task { [stops = signals.sequence] in
            for await _ in stops { work.cancel() }
        }
        defer { withExtendedLifetime(signals) { watcher.cancel() } }
        do {
            return try await work.value
        } catch {
            throw work.isCancelled ? interrupted as any Error : error
        }
    }
}
