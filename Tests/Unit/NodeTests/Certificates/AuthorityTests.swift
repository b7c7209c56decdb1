import Cryptography
import Foundation
import HashRing
import Node
import PeerNetwork
import Testing

@Suite("The authority moves into the registry")
struct AuthorityTests {
    private static let now = Date(timeIntervalSince1970: 1_767_225_600)

    @Test("an authority restored from bytes issues certificates as before")
    func bytes() throws {
        let authority = try CertificateAuthority.found(cluster: "c", now: Self.now)
        let kept = try CertificateAuthority(
            certificateDER: authority.certificate.der, keyDER: authority.key.der)
        #expect(kept.certificate == authority.certificate)
        #expect(kept.cluster == "c")
        let key = try NodeCertificate.newKey()
        let node = NodeID(rawValue: 5)
        let issued = try kept.issue(for: key.publicKey, node: node.description, hosts: [], now: Self.now)
        #expect(issued.isSigned(by: authority.certificate.publicKey))
        #expect(PeerIdentity(issued) == PeerIdentity(cluster: "c", node: node))
        #expect(throws: CertificateMismatch.self) {
            try CertificateAuthority(
                certificateDER: authority.certificate.der,
                keyDER: try CertificateAuthority.found(cluster: "c", now: Self.now).key.der)
        }
    }

    @Test(
        "a long or non-ASCII name in an untrusted certificate is not compared",
        arguments: ["c\u{300}", String(repeating: "c", count: 256)])
    func strangeNames(cluster: String) throws {
        let key = try PrivateKey.make()
        let content = CertificateContent(
            commonName: "n", publicKey: key.publicKey, notValidBefore: Self.now,
            notValidAfter: Self.now.addingTimeInterval(60), role: .endpoint,
            names: [.uri("dmcheck://\(cluster)/\(NodeID(rawValue: 5))")])
        let shown = try content.signed(by: key, of: nil)
        #expect(shown.names.count == 1 && PeerIdentity(shown) == nil)
    }

    /// Whether a client that trusts only `root` accepts these certificates at that time.
    private static func believes(_ root: Certificate, _ shown: [Certificate], at time: Date) -> Bool {
        guard let last = shown.first else { return false }
        if last.isIssued(by: root, at: time) { return true }
        let rest = shown.dropFirst()
        guard let next = rest.firstIndex(where: { last.isIssued(by: $0, at: time) }) else { return false }
        return believes(root, Array(rest[next...]), at: time)
    }

    @Test("clients that know an earlier authority accept the current one for a day")
    func succession() throws {
        let first = try CertificateAuthority.found(cluster: "c", now: Self.now)
        let second = try first.successor(now: Self.now)
        let third = try second.authority.successor(now: Self.now)
        #expect(third.authority.cluster == "c")
        let node = try third.authority.issue(node: NodeID(rawValue: 5).description, hosts: [], now: Self.now)
        let shown = [node.certificate, third.crossCertificate, second.crossCertificate]
        let (hour, day) = (Self.now.addingTimeInterval(3600), Self.now.addingTimeInterval(86_401))
        for authority in [first, second.authority, third.authority] {
            #expect(Self.believes(authority.certificate, shown, at: hour))
        }
        #expect(Self.believes(third.authority.certificate, shown, at: day))
        #expect(!Self.believes(first.certificate, shown, at: day))
        #expect(!Self.believes(second.authority.certificate, shown, at: day))
        // After a compromise there is no cross-certificate from the old authority to the new one.
        #expect(!Self.believes(first.certificate, [node.certificate], at: hour))
    }

    @Test("a certificate from a new authority keeps the key, and is stored with its chain")
    func sameKey() throws {
        try Self.withFolder { folder in
            var contents = try Self.prepare(folder, node: "n1")
            let key = contents.node.key.publicKey.fingerprint
            let old = CertificateAuthority(
                certificate: contents.authority, key: try #require(contents.authorityKey))
            let next = try old.successor(now: Self.now)
            try folder.removeAuthorityKey()
            contents.authorityKey = nil
            try folder.renew(
                &contents, by: next.authority, chain: [next.crossCertificate], node: "n1", hosts: [], now: Self.now)
            try folder.store(contents)
            let loaded = try #require(try folder.load())
            #expect(loaded.node.certificate.publicKey.fingerprint == key)
            #expect(loaded.authority == next.authority.certificate)
            #expect(loaded.node.chain == [next.crossCertificate])
        }
    }

    @Test("a folder from a version without peers gets a certificate that names its node")
    func upgrade() throws {
        try Self.withFolder { folder in
            let first = try Self.prepare(folder, node: "n1")
            let again = try Self.prepare(folder, node: NodeID(rawValue: 1).description)
            #expect(again.node.certificate != first.node.certificate)
            #expect(PeerIdentity(again.node.certificate)?.node == NodeID(rawValue: 1))
        }
    }

    @Test("without the authority's key the folder is valid, but cannot renew its own certificate")
    func withoutKey() throws {
        try Self.withFolder { folder in
            let made = try Self.prepare(folder, node: "n1")
            try folder.removeAuthorityKey()
            try folder.removeAuthorityKey()
            let later = Self.now.addingTimeInterval(70 * 86400)
            let loaded = try folder.prepare(cluster: "c", node: "n1", hosts: [], mayFound: false, now: later)
            #expect(loaded.authorityKey == nil)
            #expect(loaded.node.certificate == made.node.certificate)
            #expect(loaded.node.needsRenewal(hosts: [], now: later))
        }
    }

    @Test("a node starts after its authority has ended, because the remedy needs it")
    func ended() throws {
        try Self.withFolder { folder in
            let made = try Self.prepare(folder, node: "n1")
            try folder.removeAuthorityKey()
            let later = made.authority.notValidAfter.addingTimeInterval(86400)
            let loaded = try folder.prepare(cluster: "c", node: "n1", hosts: [], mayFound: false, now: later)
            #expect(loaded.authority == made.authority)
        }
    }

    @Test(
        "a change of the authority that stops at any file leaves the old certificates or the new ones",
        arguments: ["node.new", "node.key", "ca.pem", "node.pem"])
    func interrupted(at file: String) throws {
        func contents() throws -> CertificateFolder.Contents {
            let authority = try CertificateAuthority.found(cluster: "c", now: Self.now)
            let node = try authority.issue(node: "n1", hosts: [], now: Self.now)
            return .init(authority: authority.certificate, node: node)
        }
        try Self.withFolder { folder in
            let (old, new) = try (contents(), contents())
            try folder.store(old)
            // A folder in the file's place makes its write fail.
            let place = URL(fileURLWithPath: folder.path + "/" + file, isDirectory: false)
            let saved = try? Data(contentsOf: place)
            if saved != nil { try FileManager.default.removeItem(at: place) }
            try FileManager.default.createDirectory(at: place, withIntermediateDirectories: false)
            #expect(throws: StartError.self) { try folder.store(new) }
            try FileManager.default.removeItem(at: place)
            try saved?.write(to: place)

            let loaded = try #require(try folder.load())
            let expected = file == "node.new" ? old : new
            #expect(loaded.authority == expected.authority)
            #expect(loaded.node.certificate == expected.node.certificate)
            #expect(!FileManager.default.fileExists(atPath: folder.path + "/node.new"))
        }
    }

    private static func prepare(_ folder: CertificateFolder, node: String) throws -> CertificateFolder.Contents {
        try folder.prepare(cluster: "c", node: node, hosts: [], mayFound: true, now: now)
    }

    private static func withFolder(_ body: (CertificateFolder) throws -> Void) throws {
        let path = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString).path
        defer { try? FileManager.default.removeItem(atPath: path) }
        try body(CertificateFolder(path: path))
    }
}
