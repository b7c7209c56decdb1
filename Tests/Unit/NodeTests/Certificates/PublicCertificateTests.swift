import Cryptography
import Foundation
import HTTPServer
import Logging
import NIOSSL
import Node
import Routes
import Testing
import Values

@Suite("A public certificate")
final class PublicCertificateTests {
    private let folder = NSTemporaryDirectory() + "dmcheck-\(UUID().uuidString)"

    init() throws { try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true) }
    deinit { try? FileManager.default.removeItem(atPath: folder) }

    private func issue(_ names: String...) throws -> NodeCertificate {
        let key = try PrivateKey.make()
        let content = CertificateContent(
            commonName: "test", publicKey: key.publicKey, notValidBefore: Date(), notValidAfter: Date() + 86_400,
            role: .endpoint, names: names.map { .host($0) })
        return NodeCertificate(certificate: try content.signed(by: key, of: nil), key: key)
    }

    private func write(_ certificate: String, _ key: String) throws {
        try Data(certificate.utf8).write(to: URL(fileURLWithPath: "\(folder)/chain"))
        try Data(key.utf8).write(to: URL(fileURLWithPath: "\(folder)/key"))
    }

    private func open() throws -> PublicCertificate {
        try PublicCertificate(
            .init(certificate: "\(folder)/chain", key: "\(folder)/key"),
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
    }

    @Test("names are compared without case, and a wildcard covers one label")
    func names() throws {
        let pair = try issue("*.nodes.example", "first.example", "Second.example")
        try write(pair.certificate.pem, pair.key.pem)
        let certificate = try open()
        for host in ["second.EXAMPLE", "a.nodes.example"] { #expect(certificate.name(preferring: host) == host) }
        for host in ["nodes.example", "a.b.nodes.example", "127.0.0.1"] {
            #expect(certificate.name(preferring: host) == "first.example")
        }
    }

    @Test("unusable files are refused at the start; later the previous pair stays until a whole new one is there")
    func renewal() throws {
        #expect(throws: StartError.self) { try self.open() }
        let (old, new, nameless) = (try issue("old.example"), try issue("new.example"), try issue())
        try write(old.certificate.pem, old.key.pem)
        let certificate = try open()
        let unusable: [(String, String)] = [
            (new.certificate.pem, old.key.pem), ("", new.key.pem), (new.certificate.pem, ""),
            (String(new.certificate.pem.prefix(200)), new.key.pem), (nameless.certificate.pem, nameless.key.pem),
        ]
        for (chain, key) in unusable {
            try write(chain, key)
            #expect(throws: StartError.self) { try self.open() }
            certificate.reload()
            #expect(certificate.name(preferring: "host") == "old.example")
        }
        try write(new.certificate.pem, new.key.pem)
        certificate.reload()
        #expect(certificate.name(preferring: "host") == "new.example")
    }

    @Test("an invite link starts with its name, and lists the advertised addresses after it")
    func link() throws {
        let pair = try issue("public.example")
        try write(pair.certificate.pem, pair.key.pem)
        let node = try pair.forTLS()
        let served = try ServedCertificate(
            HTTPServerConfiguration.tls(certificates: [node.certificate], key: node.key), publicCertificate: open())
        let links = PublicAddress()
        links.setAddress(HostPort(host: "a", port: 1), certificate: served)
        let link = links.link(invite: "x", fingerprint: [1, 255], members: ["[::2]:2", "a:1"])
        #expect(link == "https://public.example:1/volunteer#invite=x,ca=01ff,node=a:1,node=%5B::2%5D:2")
    }
}
