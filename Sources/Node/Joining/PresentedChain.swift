import Cryptography
import Foundation
import NIOSSL

/// The certificate chain that the server of a join connection presents, leaf first.
struct PresentedChain: Sendable {
    private let certificates: [Certificate]

    /// Skips certificates that cannot be parsed.
    init(_ chain: [NIOSSLCertificate]) {
        certificates = chain.compactMap { shown in
            guard let bytes = try? shown.toDERBytes() else { return nil }
            return try? Certificate(der: bytes)
        }
    }

    /// Whether the chain contains the authority with this fingerprint, and that authority issued a currently valid
    /// leaf. The fingerprint serves as the trust anchor.
    func leads(to fingerprint: [UInt8]) -> Bool {
        guard let leaf = certificates.first,
            let authority = certificates.dropFirst().first(where: { $0.fingerprint == fingerprint })
        else { return false }
        return leaf.isIssued(by: authority, at: Date())
    }
}
