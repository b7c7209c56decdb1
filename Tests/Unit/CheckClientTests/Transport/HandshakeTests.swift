import CheckClient
import Foundation
import TestConditions
import Testing

@Suite("A failed handshake is named by its cause", .needsRealNodes, .timeLimit(.minutes(1)))
struct HandshakeTests {
    private static let fingerprint = "4afa07f73bebd0bea5a5291e2e7249102c46340ccca356209548afd375d941e3"

    private func makeClient(_ node: StubNode, trusting file: String, patience: Double) throws -> ClusterClient {
        try ClusterClient(nodes: [node.address], trust: .pinned(file: file), patienceSeconds: patience)
    }

    @Test("a closed connection is no untrusted certificate, and is tried again")
    func closed() async throws {
        try await withPEMFile(Certificates.authority) { file in
            try await StubNode.with([.json(200, "{}")], certificate: Certificates.node) { node in
                node.closeNextConnections(3)
                let hasty = try makeClient(node, trusting: file, patience: 0)
                let reason = "\(node.address): the connection closed during the TLS handshake"
                await #expect(throws: ClientError.unreachable(reason)) { _ = try await hasty.send(.health) }
                #expect(try await AuthorityUpdate(file: file).check(hasty) == false)
                _ = try await makeClient(node, trusting: file, patience: 30).send(.health)
            }
        }
    }

    @Test(
        "the first use of an invite link waits for a node behind a balancer, and repeats its word when that is due",
        arguments: [(60.0, 1), (0.0, 2)])
    func firstStart(seconds: Double, words: Int) async throws {
        let authority = Authority.with { $0.certificate = Certificates.authority }
        let answer = StubAnswer.json(200, String(decoding: try JSONCoding.encode(authority), as: UTF8.self))
        let file = NSTemporaryDirectory() + "dmcheck-\(UUID().uuidString).pem"
        defer { try? FileManager.default.removeItem(atPath: file) }
        try await StubNode.with([answer], certificate: Certificates.node) { node in
            node.closeNextConnections(2)
            let told = Told()
            let link = try InviteLink("\(node.address)/volunteer#invite=a,ca=\(Self.fingerprint)")
            try await link.saveAuthority(
                to: file, proxies: .none, silent: SilentNodes(seconds: seconds) { told.add($0) })
            #expect(told.all.count == words)
            #expect(FileManager.default.fileExists(atPath: file))
        }
    }

    @Test("the first use of an invite link waits for a while if a proxy answers 404", arguments: [45.0, 0])
    func proxyAnswers(patience: Double) async throws {
        let authority = Authority.with { $0.certificate = Certificates.authority }
        let answer = StubAnswer.json(200, String(decoding: try JSONCoding.encode(authority), as: UTF8.self))
        let file = NSTemporaryDirectory() + "dmcheck-\(UUID().uuidString).pem"
        defer { try? FileManager.default.removeItem(atPath: file) }
        try await StubNode.with([.json(404, "page not found"), answer], certificate: Certificates.node) { node in
            let link = try InviteLink("\(node.address)/volunteer#invite=a,ca=\(Self.fingerprint)")
            var failure = ""
            do {
                try await link.saveAuthority(
                    to: file, proxies: .none, silent: SilentNodes(seconds: 60) { _ in }, patience: patience)
            } catch {
                failure = "\(error)"
            }
            #expect(failure.contains("status 404") == (patience == 0))
            #expect(FileManager.default.fileExists(atPath: file) == (patience > 0))
        }
    }

    @Test(
        "a certificate that is not valid by this machine's clock names the clock and the authority",
        arguments: [Certificates.past, Certificates.future])
    func clock(certificate: String) async throws {
        try await withPEMFile(certificate) { file in
            try await StubNode.with([.json(200, "{}")], certificate: certificate) { node in
                let client = try makeClient(node, trusting: file, patience: 0)
                let error = await #expect(throws: ClientError.self) {
                    try await AuthorityUpdate(file: file).check(client)
                }
                let text: String = error?.description ?? ""
                #expect(text.contains("it is signed by another authority, or this machine's clock is wrong"))
                #expect(node.requests.isEmpty)
            }
        }
    }
}
