import CheckClient
import TestConditions
import Testing

@Suite("URL schemes and proxies", .needsRealNodes)
struct SchemeAndProxyTests {
    /// The error message of a call to `node`.
    private func complaint(
        _ node: NodeAddress, authority: String? = nil, proxies: ProxySettings = .none
    ) async throws -> String {
        let client = try ClusterClient(
            nodes: [node], trust: authority.map { .authority(file: $0) } ?? .system, patienceSeconds: 0,
            proxies: proxies)
        return try await ClusterClient.with(client) { client in
            do {
                _ = try await client.send(.health)
                return "no complaint"
            } catch {
                return "\(error)"
            }
        }
    }

    @Test("https:// to a node that speaks plain HTTP suggests the right URL")
    func noTLSThere() async throws {
        try await StubNode.with([.json(200, "{}")]) { node in
            let wrong = try NodeAddress(node.address.inOtherScheme)
            #expect(try await complaint(wrong) == "\(wrong) does not speak TLS; write \(node.address)")
        }
    }

    @Test("http:// to a node that closes the connection says what to try")
    func noPlainHTTPThere() async throws {
        try await StubNode.with([.json(200, "{}")], certificate: Certificates.node) { node in
            let wrong = try NodeAddress(node.address.inOtherScheme)
            #expect(try await complaint(wrong).contains("write \(node.address)"))
        }
    }

    @Test("a proxy of the environment is asked for a connection, and named when it refuses")
    func proxy() async throws {
        try await StubNode.with([.json(403, "no")]) { proxy in
            let address = "\(proxy.address)".replacing("http://", with: "")
            let proxies = ProxySettings(
                environment: ["HTTPS_PROXY": "http://me:secret@\(address)"], exceptLoopback: false)
            let complaint = try await complaint(try NodeAddress("https://node.example:7480"), proxies: proxies)
            #expect(complaint.contains("by the proxy \(address): the proxy refuses to connect"))
            let request = try #require(proxy.requests.first)
            #expect(request.method == "CONNECT")
            #expect(request.target == "node.example:7480")
            #expect(request.headers["proxy-authorization"] == "Basic bWU6c2VjcmV0")
        }
    }

    /// The proxy that the environment sets for a host.
    private func proxy(_ host: String, _ environment: [String: String]) throws -> String? {
        try ProxySettings(environment: environment, exceptLoopback: false).proxy(to: "https://\(host)/")?.description
    }

    @Test("lowercase variables override uppercase ones, and the scheme's proxy overrides all_proxy")
    func precedence() throws {
        #expect(try proxy("a", ["https_proxy": "p:1", "HTTPS_PROXY": "p:2", "all_proxy": "p:3"]) == "p:1")
        #expect(try proxy("a", ["https_proxy": "", "HTTPS_PROXY": "p:2", "all_proxy": "p:3"]) == "p:2")
        #expect(try proxy("a", ["http_proxy": "p:1", "ALL_PROXY": "socks5://p"]) == "p:1080")
        #expect(try proxy("a", ["http_proxy": "p:1"]) == nil)
    }

    @Test(
        "no_proxy names domains with their subdomains, addresses, networks and ports",
        arguments: [
            ("example.org", "www.example.org", true), (".example.org", "example.org", true),
            ("*.example.org", "www.example.org", true), ("example.org", "badexample.org", false),
            ("10.0.0.0/8", "10.20.30.40", true), ("10.0.0.0/8", "11.20.30.40", false),
            ("a, 127.0.0.1 b", "127.0.0.1", true), ("fd00::/8", "[fd00::1]", true), ("::1", "[::1]", true),
            ("example.org:7480", "example.org", false), ("example.org:443", "example.org", true), ("*", "any", true),
            ("", "any", false), ("10.0.0.0/99", "10.0.0.1", false),
        ])
    func exceptions(text: String, host: String, isDirect: Bool) throws {
        let found = try proxy(host, ["https_proxy": "p:1", "no_proxy": text])
        #expect((found == nil) == isDirect)
    }

    @Test("an operator's own machine needs no exception")
    func loopback() throws {
        let settings = ProxySettings(environment: ["https_proxy": "p:1"], exceptLoopback: true)
        #expect(try settings.proxy(to: "https://127.0.0.1:7480") == nil)
        #expect(try settings.proxy(to: "https://node.example:7480") != nil)
    }

    @Test("an invalid proxy address is reported", arguments: ["https://p:1", "ftp://p", "http://"])
    func wrong(text: String) {
        #expect(throws: ClientError.self) { try proxy("a", ["https_proxy": text]) }
    }
}
