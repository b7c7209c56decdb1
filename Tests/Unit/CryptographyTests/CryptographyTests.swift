import Cryptography
import Foundation
import Testing

@Suite("Hashes and keys follow their standards")
struct HashingTests {
    @Test("SHA-256 of one and of several parts (FIPS 180-4, example of one block)")
    func hash() {
        let expected = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"
        #expect(SHA256.hash(Array("abc".utf8)).text == expected)
        var parts = SHA256()
        parts.update(Array("a".utf8))
        parts.update(Array("bc".utf8))
        #expect(parts.finalize().text == expected)
    }

    @Test(
        "HMAC-SHA-256 (RFC 4231, cases 1 and 6: a key longer than a block)",
        arguments: [
            (
                [UInt8](repeating: 0x0B, count: 20), "Hi There",
                "b0344c61d8db38535ca8afceaf0bf12b881dc200c9833da726e9376c2e32cff7"
            ),
            (
                [UInt8](repeating: 0xAA, count: 131), "Test Using Larger Than Block-Size Key - Hash Key First",
                "60e431591ee0b67f0d8a26aacbf5b77f8e0bc6213728c5140546040f0ee37f54"
            ),
        ])
    func code(key: [UInt8], message: String, expected: String) {
        #expect(AuthenticationKey(key).code(for: Array(message.utf8)).text == expected)
    }

    @Test("a derived key is the first block of HKDF (RFC 5869, test case 1)")
    func derived() {
        let extracted = AuthenticationKey(Array(0...12)).code(for: [UInt8](repeating: 0x0B, count: 22))
        let derived = AuthenticationKey(extracted).derivedKey(for: Array(0xF0...0xF9))
        #expect(derived.text == "3cb25f25faacd57a90434f64d0362f2a2d2d0a90cf1a5a4c5db02d56ecc4c5bf")
    }
}

@Suite("Sealed bytes")
struct SealedBoxTests {
    private static let key = [UInt8](repeating: 1, count: SealedBox.keyByteCount)
    private static let nonce = [UInt8](repeating: 2, count: SealedBox.nonceByteCount)

    @Test("open again with the same key, nonce and context, and with nothing else", arguments: [0, 1, 64, 1300])
    func opens(count: Int) {
        let plain = (0..<count).map { UInt8(truncatingIfNeeded: $0) }
        let sealed = SealedBox.seal(plain, key: Self.key, nonce: Self.nonce, context: [7])
        #expect(sealed.count == count + SealedBox.tagByteCount)
        func open(_ bytes: [UInt8], key: [UInt8]? = nil, nonce: [UInt8]? = nil, context: [UInt8] = [7]) -> [UInt8]? {
            SealedBox.open(bytes, key: key ?? Self.key, nonce: nonce ?? Self.nonce, context: context)
        }
        #expect(open(sealed) == plain)
        #expect(open(sealed, key: Self.key.map { $0 ^ 1 }) == nil)
        #expect(open(sealed, nonce: Self.nonce.map { $0 ^ 1 }) == nil)
        #expect(open(sealed, context: []) == nil)
        for position in [0, sealed.count / 2, sealed.count - 1] {
            var changed = sealed
            changed[position] ^= 0x80
            #expect(open(changed) == nil)
        }
        #expect(open(Array(sealed.dropLast())) == nil)
    }
}

@Suite("Certificates")
struct CertificateFormTests {
    private static let now = Date(timeIntervalSince1970: 1_767_225_600)

    private static func content(_ name: String, _ key: PublicKey, _ role: CertificateContent.Role) -> CertificateContent
    {
        CertificateContent(
            commonName: name, unit: "unit", publicKey: key, notValidBefore: now,
            notValidAfter: now.addingTimeInterval(86_400), role: role,
            names: [.host("check.example"), .address([127, 0, 0, 1]), .uri("dmcheck://c/1")])
    }

    @Test("keep their fields, also after a round trip through text")
    func contents() throws {
        let authorityKey = try PrivateKey.make()
        let key = try PrivateKey.make()
        let root = try Self.content("root", authorityKey.publicKey, .authority).signed(by: authorityKey, of: nil)
        let leaf = try Self.content("leaf", key.publicKey, .endpoint).signed(by: authorityKey, of: root)
        #expect(leaf.commonName == "leaf")
        #expect(leaf.unit == "unit")
        #expect(leaf.publicKey == key.publicKey)
        #expect(leaf.names == [.host("check.example"), .address([127, 0, 0, 1]), .uri("dmcheck://c/1")])
        #expect(leaf.notValidBefore == Self.now)
        #expect(leaf.notValidAfter == Self.now.addingTimeInterval(86_400))
        #expect(root.isAuthority && !leaf.isAuthority)
        #expect(try Certificate.all(inPEM: leaf.pem + root.pem) == [leaf, root])
        #expect(try PrivateKey(pem: key.pem).der == key.der)
        #expect(try PrivateKey(der: key.der).publicKey == key.publicKey)
    }

    @Test("are verified with their issuer's key while both are valid")
    func issuer() throws {
        let (one, other) = (try PrivateKey.make(), try PrivateKey.make())
        let root = try Self.content("root", one.publicKey, .authority).signed(by: one, of: nil)
        let stranger = try Self.content("root", other.publicKey, .authority).signed(by: other, of: nil)
        let leaf = try Self.content("leaf", other.publicKey, .endpoint).signed(by: one, of: root)
        let below = try Self.content("below", one.publicKey, .endpoint).signed(by: other, of: leaf)
        #expect(leaf.isIssued(by: root, at: Self.now))
        #expect(!leaf.isIssued(by: stranger, at: Self.now))
        #expect(!leaf.isIssued(by: root, at: Self.now.addingTimeInterval(-1)))
        #expect(!leaf.isIssued(by: root, at: Self.now.addingTimeInterval(86_400)))
        #expect(!below.isIssued(by: leaf, at: Self.now), "a node's certificate issues nothing")
    }

    @Test("an invalid certificate is refused")
    func malformed() throws {
        let key = try PrivateKey.make()
        let certificate = try Self.content("root", key.publicKey, .authority).signed(by: key, of: nil)
        #expect(throws: CryptographyError.self) { try Certificate(der: certificate.der + [0]) }
        #expect(throws: CryptographyError.self) { try Certificate(der: Array(certificate.der.dropLast())) }
        #expect(throws: CryptographyError.self) { try PublicKey(der: certificate.der) }
        #expect(throws: CryptographyError.self) { try PrivateKey(der: key.publicKey.der) }
        #expect(throws: CryptographyError.self) { try PrivateKey(pem: certificate.pem) }
        #expect(throws: CryptographyError.self) { try Certificate.all(inPEM: "") }
        #expect(throws: CryptographyError.self) {
            try Certificate.all(inPEM: certificate.pem + certificate.pem.replacingOccurrences(of: "M", with: "?"))
        }
    }
}

extension [UInt8] {
    fileprivate var text: String { map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined() }
}
