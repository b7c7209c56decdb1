import Foundation
import Synchronization

/// A request to stop: SIGINT, SIGTERM or SIGHUP, a line on standard input that names one of them, or the end of that
/// input.
///
/// Dedicated threads wait for it, so it works even if the rest of the program is busy.
enum Interruption {
    private static let signals = [SIGINT, SIGTERM, SIGHUP]

    private static var set: sigset_t {
        var set = sigset_t()
        sigemptyset(&set)
        for signal in signals { sigaddset(&set, signal) }
        return set
    }

    /// Blocks the signals, so that they stay pending until ``watch(attended:_:)`` takes them. Blocked signals also
    /// reach the first process of a namespace, which would otherwise ignore them.
    static func block() {
        var set = set
        pthread_sigmask(SIG_BLOCK, &set, nil)
        signal(SIGPIPE, SIG_IGN)
    }

    /// Calls `first` once, with the signal. A second request, or a timeout after the first, exits at once.
    ///
    /// - Parameter attended: whether to watch standard input too.
    static func watch(attended: Bool, _ first: @escaping @Sendable (Int32) -> Void) {
        let request = StopRequest(first)
        Thread.detachNewThread {
            var set = Self.set
            while true {
                var number: Int32 = 0
                if sigwait(&set, &number) == 0 { request.receive(number) }
            }
        }
        guard attended else { return }
        Thread.detachNewThread {
            while let line = readLine() { request.receive(line == "INT" ? SIGINT : SIGTERM) }
            request.receive(SIGTERM)
        }
    }

    /// Exits at once. If this is the first process of its group or process tree, the other processes end too.
    static func endAtOnce(_ status: Int32) {
        if getpgrp() == getpid() { kill(0, SIGKILL) }
        _exit(status)
    }

    private final class StopRequest: Sendable {
        private let first: @Sendable (Int32) -> Void
        private let firstReceived = Mutex<ContinuousClock.Instant?>(nil)

        init(_ first: @escaping @Sendable (Int32) -> Void) { self.first = first }

        func receive(_ signal: Int32) {
            let now = ContinuousClock.now
            let before = firstReceived.withLock { firstReceived in
                defer { firstReceived = firstReceived ?? now }
                return firstReceived
            }
            guard let before else {
                Thread.detachNewThread {
                    Thread.sleep(forTimeInterval: Limits.afterSignalSeconds)
                    Interruption.endAtOnce(128 + signal)
                }
                return first(signal)
            }
            // A signal that is sent to both the process and its group arrives twice.
            if now - before > .seconds(Limits.sameSignalSeconds) { Interruption.endAtOnce(128 + signal) }
        }
    }
}
