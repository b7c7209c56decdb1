import NIOCore
import NIOSSL

extension Channel {
    /// Closes the connection without the TLS shutdown, which can wait seconds for an unresponsive peer. Length prefixes
    /// still reveal a truncated frame.
    ///
    /// It runs in the next event loop tick, because the caller may be in the middle of a TLS record.
    func abort() {
        eventLoop.execute {
            if let tls = try? self.pipeline.syncOperations.context(handlerType: NIOSSLHandler.self) {
                tls.close(mode: .all, promise: nil)
            } else {
                self.close(mode: .all, promise: nil)
            }
        }
    }
}
