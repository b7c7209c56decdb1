import ShardMessages
import Testing
import Values

@Suite("A source is an IPv4 address or an IPv6 network")
struct SourceTests {
    @Test("all addresses of one /64 are one source; another /64 is another")
    func networks() {
        #expect(Source("2001:db8:0:1::1") == Source("2001:db8:0:1:ffff:2:3:4"))
        #expect(Source("fe80::1%eth0") == Source("fe80::2"))
        #expect(Source("2001:db8:0:1::1") != Source("2001:db8:0:2::1"))
        #expect(Source("192.0.2.7") != Source("192.0.2.8"))
    }

    @Test("an IPv4 address is one source in every IPv6 notation")
    func mapped() {
        for spelling in ["::ffff:192.0.2.7", "::FFFF:c000:207", "0:0:0:0:0:ffff:192.0.2.7", "64:ff9b::192.0.2.7"] {
            #expect(Source(spelling) == Source("192.0.2.7"), "\(spelling)")
        }
    }

    @Test(
        "a source is printed in the usual notation",
        arguments: [
            ("192.0.2.7", "192.0.2.7"), ("0.0.0.0", "0.0.0.0"), ("2001:db8::7", "2001:db8:0:0::/64"),
            ("::1", "0:0:0:0::/64"),
        ])
    func description(address: String, text: String) {
        #expect(Source(address)?.description == text)
        #expect(Source(address).map { Source(rawValue: $0.rawValue) } == Source(address))
    }

    @Test("an invalid address is refused")
    func malformed() {
        let texts = [
            "", "1.2.3", "1.2.3.4.5", "256.1.1.1", "01.2.3.4", "1.2.3.+4", "::1::", ":::", "1:2:3:4:5:6:7",
            "1:2:3:4:5:6:7:8:9",
            "12345::", "g::", "1.2.3.4::", "+1::", "localhost", "1:2:3:4:5:6:7:8::",
            String(repeating: "1:", count: 5000),
        ]
        for text in texts { #expect(InternetAddress(text) == nil, "\(text.prefix(40))") }
    }

    @Test(
        "a range holds its addresses and no others",
        arguments: [
            ("10.0.0.0/8", "10.255.1.2", "11.0.0.0"), ("10.1.2.3/8", "::ffff:10.0.0.1", "::1"),
            ("192.0.2.7", "192.0.2.7", "192.0.2.6"), ("2001:db8::/32", "2001:db8:ffff::1", "2001:db9::"),
            ("::1", "::1", "::2"), ("2001:db8::/65", "2001:db8::1", "2001:db8::8000:0:0:1"),
        ])
    func ranges(range: String, inside: String, outside: String) throws {
        let range = try #require(AddressRange(range))
        #expect(range.contains(try #require(InternetAddress(inside))))
        #expect(!range.contains(try #require(InternetAddress(outside))))
    }

    @Test("0.0.0.0/0 is every IPv4 address, and ::/0 every address")
    func everything() throws {
        let ipv4 = try #require(AddressRange("0.0.0.0/0")), all = try #require(AddressRange("::/0"))
        let address = try #require(InternetAddress("203.0.113.9")), other = try #require(InternetAddress("2001:db8::1"))
        #expect(ipv4.contains(address) && !ipv4.contains(other) && all.contains(address) && all.contains(other))
        for text in ["10.0.0.0/33", "::/129", "10.0.0.0/", "10.0.0.0/-1", "/8", "ten/8"] {
            #expect(AddressRange(text) == nil, "\(text)")
        }
    }
}
