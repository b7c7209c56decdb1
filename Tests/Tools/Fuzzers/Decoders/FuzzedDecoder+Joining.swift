import Coordinator
import Cryptography
import Foundation
import Node
import PeerNetwork
import Values

/// Decoders of join requests and their answers.
extension FuzzedDecoder {
    /// A join request, which anyone can send. For every valid one it must be possible to issue a certificate that names
    /// the node.
    static let joinRequest = FuzzedDecoder("join-request") { bytes throws(ViolatedGuarantee) in
        guard let request = try? JoinRequest(encoded: bytes) else { return }
        let written = try? request.encoded()
        try expect(
            written.flatMap { try? JoinRequest(encoded: $0) } == request, "a request is read as it is written")
        guard let newcomer = try? request.newcomer(with: []) else { return }
        try expect("\(newcomer.node)" == request.node, "a node's id has one spelling")
        try expect(
            [newcomer.http, newcomer.peer].allSatisfy { HostPort($0)?.description == $0 },
            "an address has one spelling")
        guard let certificate = try? authority.issue(node: request.node, hosts: request.hosts, now: now).certificate
        else { throw ViolatedGuarantee(description: "every valid newcomer can get a certificate") }
        try expect(
            PeerIdentity(certificate) == PeerIdentity(cluster: cluster, node: newcomer.node),
            "a certificate names its node, whatever hosts were requested")
    }

    static let joinAnswer = FuzzedDecoder("join-answer") { bytes throws(ViolatedGuarantee) in
        guard let answer = JoinAnswer(encoded: bytes) else { return }
        let written = try? answer.encoded()
        try expect(written.flatMap { JoinAnswer(encoded: $0) } == answer, "an answer is read as it is written")
        guard let welcome = try? answer.welcome() else { return }
        try expect(Base64URL.encode(welcome.image) == answer.registry, "the registry's bytes are unchanged")
        try expect(
            (0...1024).contains(welcome.registry.shardCount), "a registry has a valid number of shards")
    }

    private static let cluster = "fuzzed"
    private static let now = Date(timeIntervalSince1970: 1_767_225_600)

    private static let authority: CertificateAuthority = {
        do {
            return try CertificateAuthority.found(cluster: cluster, now: now)
        } catch {
            preconditionFailure("an authority can be made: \(error)")
        }
    }()
}
