import NIOCore
import NIOSSL

extension PeerMetrics {
    /// Counts a protocol error. A broken connection is not counted.
    func refused(_ error: any Error) {
        switch error {
        case FrameError.long: refused(.long)
        case FrameError.truncated: refused(.truncated)
        case _ where error.isFailedHandshake: refused(.certificate)
        case NIOSSLError.uncleanShutdown: break
        case is NIOSSLError, is BoringSSLError: refused(.forged)
        default: break
        }
    }
}

extension Error {
    /// Whether a TLS handshake failed for a reason other than a closed connection.
    var isFailedHandshake: Bool {
        switch self as? NIOSSLError {
        case .handshakeFailed(.sslError([.eofDuringHandshake])): false
        case .handshakeFailed, .unableToValidateCertificate: true
        default: false
        }
    }
}
