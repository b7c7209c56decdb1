import HTTPServer
import NIOCore
import ShardMessages
import Testing
import Values

@Suite("Only a trusted proxy can name the client's address")
struct TrustedProxyTests {
    private static let ranges = ["127.0.0.1", "10.0.0.0/8", "2001:db8::/32"]

    @Test(
        "the right-most address in X-Forwarded-For that is not a proxy counts",
        arguments: [
            ("127.0.0.1", ["192.0.2.7"], "192.0.2.7"),
            ("127.0.0.1", ["6.6.6.6, 192.0.2.7, 10.1.1.1"], "192.0.2.7"),
            ("127.0.0.1", ["6.6.6.6", "192.0.2.7 ,10.1.1.1"], "192.0.2.7"),
            ("192.0.2.9", ["6.6.6.6"], "192.0.2.9"),
            ("127.0.0.1", [], "127.0.0.1"),
            ("127.0.0.1", ["6.6.6.6, unknown, 10.1.1.1"], "10.1.1.1"),
            ("127.0.0.1", ["192.0.2.7:51000"], "192.0.2.7"),
            ("10.2.2.2", ["[2001:db9::7]:51000, 2001:db8::1"], "2001:db9:0:0:0:0:0:7"),
            ("127.0.0.1", [",,,"], "127.0.0.1"),
        ])
    func forwardedFor(peer: String, fields: [String], client: String) throws {
        let proxies = try #require(TrustedProxies(Self.ranges))
        let found = proxies.client(behind: try #require(InternetAddress(peer)), forwardedFor: fields)
        #expect(found.description == client)
    }

    private static let signature: [UInt8] = [13, 10, 13, 10, 0, 13, 10, 81, 85, 73, 84, 10]

    @Test(
        "the PROXY header is read in both versions and stripped",
        arguments: [
            (Array("PROXY TCP4 192.0.2.7 10.0.0.1 51000 443\r\n".utf8), "192.0.2.7"),
            (Array("PROXY TCP6 2001:db9::7 ::1 51000 443\r\n".utf8), "2001:db9:0:0:0:0:0:7"),
            (Array("PROXY UNKNOWN\r\n".utf8), nil),
            (signature + [0x21, 0x11, 0, 12, 192, 0, 2, 7, 10, 0, 0, 1, 1, 2, 3, 4], "192.0.2.7"),
            (signature + [0x21, 0x11, 0, 15, 192, 0, 2, 7, 10, 0, 0, 1, 1, 2, 3, 4, 4, 0, 0], "192.0.2.7"),
            (signature + [0x20, 0, 0, 0], nil),
        ] as [([UInt8], String?)])
    func header(bytes: [UInt8], client: String?) throws {
        let expected = ProxyHeader.client(client.flatMap { InternetAddress($0) })
        for length in 0..<bytes.count {
            var part = ByteBuffer(bytes: bytes.prefix(length))
            let header = ProxyHeader.read(from: &part)
            #expect(header == .incomplete)
            #expect(part.readableBytes == length)
        }
        var whole = ByteBuffer(bytes: bytes + [22, 3, 1])
        let header = ProxyHeader.read(from: &whole)
        #expect(header == expected)
        #expect(Array(whole.readableBytesView) == [22, 3, 1])
    }

    @Test("the PROXY header is optional, but a malformed one is refused")
    func others() {
        for text in ["GET / HTTP/1.1\r\n", "\u{16}\u{3}", "PUT "] {
            var buffer = ByteBuffer(string: text)
            let header = ProxyHeader.read(from: &buffer)
            #expect(header == .absent)
            #expect(buffer.readableBytes == text.utf8.count)
        }
        let malformed =
            [
                "PROXY \r\n", "PROXY TCP4 1.2.3 1.1.1.1 1 2\r\n", "PROXY TCP4 1.2.3.4\r\n",
                "PROXY " + String(repeating: "x", count: 200),
            ]
            .map { Array($0.utf8) } + [
                Self.signature + [0x31, 0x11, 0, 0], Self.signature + [0x21, 0x11, 0, 2, 1, 1],
            ]
        for bytes in malformed {
            var buffer = ByteBuffer(bytes: bytes)
            let header = ProxyHeader.read(from: &buffer)
            #expect(header == .malformed, "\(bytes)")
        }
    }
}
