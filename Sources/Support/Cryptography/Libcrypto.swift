import COpenSSL

package enum Libcrypto {
    /// Keeps the library usable until the process is gone. A program must call this before any other use of it.
    ///
    /// By default, libcrypto frees its locks in an exit handler. Other threads still run then, and one that is checking a
    /// peer's certificate would crash.
    package static func skipCleanupAtExit() { OPENSSL_init_crypto(UInt64(OPENSSL_INIT_NO_ATEXIT), nil) }
}
