import CheckClient
import Foundation
import Testing

@Suite("The client reads times and addresses as a node does")
struct SharedRuleTests {
    @Test(
        "a time that the calendar does not have is refused",
        arguments: [
            "2026-02-30T00:00:00Z", "2025-02-29T12:00:00.000Z", "2026-04-31T00:00:00Z", "2026-13-01T00:00:00Z",
            "2026-01-01T24:00:00Z", "2026-01-01T00:61:00Z", "2026-01-01T00:00:00", "2026-01-01T00:00:00Z and more",
        ])
    func impossibleTimes(text: String) {
        #expect(JSONCoding.moment(text) == nil)
        let row = #"{"screenName":"ann","verdict":"dm","checkedAt":"\#(text)"}"#
        #expect(throws: DecodingError.self) { try JSONCoding.decode(CheckResult.self, from: row.utf8) }
    }

    @Test("offsets and fractions are read, and a time is written as it was read")
    func possibleTimes() throws {
        let moment = try #require(JSONCoding.moment("2024-02-29T23:30:00.1239+05:30"))
        #expect(JSONCoding.text(moment) == "2024-02-29T18:00:00.123Z")
        #expect(HTTPDate.moment("Mon, 30 Feb 2026 08:49:37 GMT") == nil)
        #expect(JSONCoding.text(Date(timeIntervalSince1970: .infinity)) == "9999-12-31T23:59:59.999Z")
    }

    @Test(
        "only this machine counts as loopback, for a proxy and for a node",
        arguments: [
            ("127.0.0.1", true), ("127.200.3.4", true), ("localhost", true), ("LOCALHOST", true), ("[::1]", true),
            ("[0:0:0:0:0:0:0:1]", true), ("127.example.org", false), ("127.0.0.1.example.org", false),
            ("localhost.example.org", false), ("128.0.0.1", false), ("[::2]", false),
            ("[::ffff:127.0.0.1]", true), ("[64:ff9b::127.0.0.1]", false), ("127.0.0.1%25.example.org", false),
        ])
    func loopback(host: String, isLoopback: Bool) throws {
        let proxies = ProxySettings(environment: ["https_proxy": "http://proxy.example:3128"], exceptLoopback: true)
        #expect(try (proxies.proxy(to: "https://\(host):7480") == nil) == isLoopback)
        #expect(try NodeAddress("https://\(host):7480").isLoopback == isLoopback)
    }
}
