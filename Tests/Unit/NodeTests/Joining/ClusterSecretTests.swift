import CheckClient
import Cryptography
import Foundation
import Node
import Testing

@Suite("Proofs of the cluster secret, and of an authority's succession")
struct ClusterSecretTests {
    private let text = ClusterSecret.newText()

    private func ends(_ client: UInt8, _ server: UInt8) -> ClusterSecret.Ends {
        .init(client: Array(repeating: client, count: 32), server: Array(repeating: server, count: 32))
    }

    @Test("a message opens only with its secret, on its connection, and for its request")
    func binding() throws {
        let secret = try #require(ClusterSecret(text + "\n"))
        let sealed = secret.seal(["hello"], between: ends(1, 2), answering: [7])
        #expect(ClusterSecret(text)?.open(sealed, between: ends(1, 2), answering: [7]) == ["hello"])
        #expect(!String(decoding: sealed, as: UTF8.self).contains(text.suffix(12)) && !"\(secret)".contains(text))
        func opens(_ message: [UInt8], _ ends: ClusterSecret.Ends, _ request: [UInt8] = [7]) -> Bool {
            (secret.open(message, between: ends, answering: request) as [String]?) != nil
        }
        for other in [ends(3, 2), ends(1, 3), ends(2, 1)] { #expect(!opens(sealed, other)) }
        #expect(!opens(sealed, ends(1, 2), []) && !opens(sealed, ends(1, 2), [8]))
        for place in sealed.indices {
            var changed = sealed
            changed[place] ^= 1
            #expect(!opens(changed, ends(1, 2)) && !opens(Array(sealed.prefix(place)), ends(1, 2)))
        }
        let stranger = try #require(ClusterSecret(ClusterSecret.newText()))
        #expect(!opens(stranger.seal(["hello"], between: ends(1, 2), answering: [7]), ends(1, 2)))
        #expect(ClusterSecret("a password") == nil)
    }

    @Test("a link's fingerprint leads through two removals to the present authority, and to no stranger's")
    func succession() throws {
        let monthAgo = Date().addingTimeInterval(-30 * 86_400)
        let first = try CertificateAuthority.found(cluster: "c", now: monthAgo)
        let second = try first.successor(now: monthAgo)
        let third = try second.authority.successor(now: monthAgo)
        let stranger = try CertificateAuthority.found(cluster: "c", now: monthAgo).successor(now: monthAgo)
        func follows(_ link: Certificate, to present: CertificateAuthority, by chain: [Certificate]) -> Bool {
            let answer = Authority.with {
                ($0.certificate, $0.succession) = (present.certificate.pem, chain.map(\.pem).joined())
            }
            return answer.certificate(following: link.fingerprint.hex) == present.certificate
        }
        let chain = [first.certificate, second.crossCertificate, second.authority.certificate, third.crossCertificate]
        for link in [first, second.authority, third.authority] {
            #expect(follows(link.certificate, to: third.authority, by: chain))
        }
        #expect(!follows(first.certificate, to: third.authority, by: []))
        #expect(!follows(first.certificate, to: stranger.authority, by: chain))
        #expect(
            !follows(first.certificate, to: stranger.authority, by: [first.certificate, stranger.crossCertificate]))
    }
}
