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

    private static var isHangUpIgnored: Bool {
        // `sigaction` could read the handler without changing it, but its fields differ between systems.
        let before = signal(SIGHUP, SIG_IGN)
        signal(SIGHUP, before)
        return unsafeBitCast(before, to: Int.self) == unsafeBitCast(SIG_IGN, to: Int.self)
    }
}
