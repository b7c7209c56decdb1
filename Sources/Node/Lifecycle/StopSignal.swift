import UnixSignals

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// The signals that ask this program to stop cleanly.
package enum StopSignal {
    /// SIGTERM, SIGINT and SIGHUP. SIGHUP is left out if it is already ignored, as under `nohup`.
    package static var numbers: [Int32] { [SIGTERM, SIGINT] + (isHangUpIgnored ? [] : [SIGHUP]) }

    /// The same for a service group.
    static var all: [UnixSignal] { [.sigterm, .sigint] + (isHangUpIgnored ? [] : [.sighup]) }

    /// Lets these signals end the process while `body` waits. The first process of a container would ignore them.
    static func exitingAtOnce<Result>(if isWanted: Bool, _ body: () async throws -> Result) async rethrows -> Result {
        let before: [(Int32, sig_t?)] = isWanted ? numbers.map { ($0, signal($0) { _ in _exit(0) }) } : []
        defer { for (number, handler) in before { signal(number, handler) } }
        return try await body()
    }

    private static var isHangUpIgnored: Bool {
        // `sigaction` could read the handler without changing it, but its fields differ between systems.
        let before = signal(SIGHUP, SIG_IGN)
        signal(SIGHUP, before)
        return unsafeBitCast(before, to: Int.self) == unsafeBitCast(SIG_IGN, to: Int.self)
    }
}
