import Cryptography
import Synchronization

/// The cluster's authorities as PEM, each converted once.
///
/// Every volunteer asks for them four times a minute, and OpenSSL needs longer for one than a long poll takes (I24).
package final class CertificateTexts: Sendable {
    /// It grows only when the authority is replaced.
    private let texts: Mutex<[[UInt8]: String]> = Mutex([:])
    private let convert: @Sendable ([UInt8]) -> String?

    package init(convert: @escaping @Sendable ([UInt8]) -> String? = { try? Certificate(der: $0).pem }) {
        self.convert = convert
    }

    /// `nil` if the bytes are no certificate.
    package func text(of der: [UInt8]) -> String? {
        if let known = texts.withLock({ $0[der] }) { return known }
        guard let text = convert(der) else { return nil }
        texts.withLock { $0[der] = text }
        return text
    }
}
