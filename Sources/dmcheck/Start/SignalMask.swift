#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// Resets the signal mask. Signals blocked by the parent stay blocked across `exec`, which could disable SIGTERM.
enum SignalMask {
    /// Unblocks all signals for this thread and the threads that it starts.
    static func clear() {
        var none = sigset_t()
        sigemptyset(&none)
        pthread_sigmask(SIG_SETMASK, &none, nil)
    }
}
