import AsyncHTTPClient
import Foundation
import Values

/// A proxy between this machine and a node.
package struct ProxyServer: Hashable, Sendable, CustomStringConvertible {
    /// The proxy protocol.
    package enum Kind: Hashable, Sendable {
        /// HTTP's `CONNECT`, with a user and a password where the proxy asks for them.
        case http(credentials: String?)
        /// SOCKS 5.
        case socks
    }

    package let kind: Kind
    package let host: String
    package let port: Int

    package var description: String { "\(host):\(port)" }

    /// The proxy as an HTTP client setting.
    var configuration: HTTPClient.Configuration.Proxy {
        switch kind {
        case .http(let credentials):
            .server(
                host: host, port: port,
                authorization: credentials.map {
                    HTTPClient.Authorization.basic(credentials: Data($0.utf8).base64EncodedString())
                })
        case .socks: .socksServer(host: host, port: port)
        }
    }
}

/// Proxy selection from the usual environment variables: `https_proxy`, `http_proxy`, `all_proxy` and `no_proxy`, in
/// lower or upper case.
package struct ProxySettings: Sendable {
    private let environment: [String: String]
    private let exceptions: [ProxyException]
    private let exceptLoopback: Bool

    /// No proxy at all.
    package static let none = ProxySettings(environment: [:], exceptLoopback: true)

    /// - Parameter exceptLoopback: Whether loopback hosts bypass the proxy even if `no_proxy` does not list them.
    package init(environment: [String: String], exceptLoopback: Bool) {
        self.environment = environment
        self.exceptLoopback = exceptLoopback
        exceptions = (Self.value("no_proxy", environment) ?? "").split { $0 == "," || $0.isWhitespace }
            .map { ProxyException(String($0).lowercased()) }
    }

    /// The lower-case variable takes precedence, as in curl. An empty value counts as unset.
    private static func value(_ name: String, _ environment: [String: String]) -> String? {
        [name, name.uppercased()].lazy.compactMap { environment[$0] }.first { !$0.isEmpty }
    }

    /// The proxy for a URL; `nil` for a direct connection.
    ///
    /// - Throws: ``ClientError/badInput(_:)`` if the environment has an invalid or unsupported proxy address.
    package func proxy(to url: String) throws(ClientError) -> ProxyServer? {
        guard let parts = URLComponents(string: url), let scheme = parts.scheme?.lowercased(),
            ["http", "https"].contains(scheme), let name = parts.host
        else { return nil }
        let host = name.lowercased().trimmingCharacters(in: CharacterSet(charactersIn: "[]"))
        let port = parts.port ?? (scheme == "https" ? 443 : 80)
        guard !(exceptLoopback && InternetAddress.isLoopback(host: host)),
            !exceptions.contains(where: { $0.covers(host, port) })
        else {
            return nil
        }
        for name in ["\(scheme)_proxy", "all_proxy"] {
            if let text = Self.value(name, environment) { return try Self.server(text, name) }
        }
        return nil
    }

    private static func server(_ text: String, _ name: String) throws(ClientError) -> ProxyServer {
        let parts = URLComponents(string: text.contains("://") ? text : "http://" + text)
        let remedy = "write http://HOST:PORT, or name the cluster in no_proxy"
        guard let parts, let host = parts.host, !host.isEmpty else {
            throw .badInput("\(name) in the environment is not a proxy address; \(remedy)")
        }
        let address = host.trimmingCharacters(in: CharacterSet(charactersIn: "[]"))
        switch parts.scheme?.lowercased() {
        case "http":
            let credentials = parts.user.map { "\($0):\(parts.password ?? "")" }
            return ProxyServer(kind: .http(credentials: credentials), host: address, port: parts.port ?? 80)
        case "socks", "socks5", "socks5h":
            return ProxyServer(kind: .socks, host: address, port: parts.port ?? 1080)
        default:
            throw .badInput("\(name) in the environment names an unsupported kind of proxy; \(remedy)")
        }
    }
}

/// One entry of `no_proxy`: a CIDR network, or `*`, a domain with its subdomains or an address, with an optional port.
private struct ProxyException: Sendable {
    private let host: String
    private let port: Int?
    private let network: AddressRange?

    init(_ text: String) {
        var name = text[...]
        var port: Int?
        // An IPv6 address has colons of its own.
        if let colon = name.lastIndex(of: ":"), name.hasPrefix("[") || name.firstIndex(of: ":") == colon,
            let number = Int(name[name.index(after: colon)...])
        {
            port = number
            name = name[..<colon]
        }
        self.port = port
        network = name.contains("/") ? AddressRange(String(name)) : nil
        if name.hasPrefix("*.") { name = name.dropFirst() }
        host = name.trimmingCharacters(in: CharacterSet(charactersIn: "[]."))
    }

    func covers(_ host: String, _ port: Int) -> Bool {
        if let wanted = self.port, wanted != port { return false }
        if let network { return InternetAddress(host).map(network.contains) ?? false }
        return self.host == "*" || host == self.host || (!self.host.isEmpty && host.hasSuffix("." + self.host))
    }
}
