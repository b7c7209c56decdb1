import Foundation
import Values

/// The base URL of a node, `https://HOST:PORT`.
public struct NodeAddress: Hashable, Sendable, CustomStringConvertible {
    /// The URL without a slash at its end.
    public let description: String

    /// Parses a base URL.
    ///
    /// - Throws: ``ClientError/badInput(_:)`` unless it is an `http` or `https` URL with only a host and optional port.
    public init(_ text: String) throws(ClientError) {
        var text = text.trimmingCharacters(in: .whitespaces)
        while text.hasSuffix("/") { text.removeLast() }
        guard let parts = URLComponents(string: text), let scheme = parts.scheme?.lowercased(),
            scheme == "https" || scheme == "http", let host = parts.host, !host.isEmpty,
            parts.path.isEmpty, parts.query == nil, parts.fragment == nil, parts.user == nil
        else { throw .badInput("'\(text)' is not a base URL; write it as https://HOST:PORT") }
        description = text
    }

    /// The node behind a Unix socket on this machine.
    package init(socket path: String) { description = Self.socketScheme + path.percentEncoded }

    private static let socketScheme = "http+unix://"
    var isSocket: Bool { description.hasPrefix(Self.socketScheme) }
    /// The `Host` header for a Unix socket, whose URL has no host.
    var host: String? { isSocket ? "localhost" : nil }

    /// The host in lower case, without the brackets of an IPv6 address.
    private var bareHost: String {
        (URLComponents(string: description)?.host ?? "").lowercased().filter { $0 != "[" && $0 != "]" }
    }

    /// The host, unless it is an IP address.
    var hostName: String? { InternetAddress(bareHost) == nil ? bareHost : nil }

    /// Whether the node is on this machine.
    package var isLoopback: Bool { InternetAddress.isLoopback(host: bareHost) }

    /// Reads several, each of which may itself be a list separated by commas.
    ///
    /// - Throws: ``ClientError/badInput(_:)`` for an invalid URL, an empty list or too many URLs.
    public static func list(_ texts: [String]) throws(ClientError) -> [NodeAddress] {
        var addresses: [NodeAddress] = []
        for text in texts {
            for part in text.split(separator: ",") {
                let address = try NodeAddress(String(part))
                if !addresses.contains(address) { addresses.append(address) }
            }
        }
        guard !addresses.isEmpty else { throw .badInput("no URL of a node is given; write --url https://HOST:PORT") }
        guard addresses.count <= Limits.nodes else {
            throw .badInput("\(addresses.count) URLs are too many; the maximum is \(Limits.nodes)")
        }
        return addresses
    }
}
