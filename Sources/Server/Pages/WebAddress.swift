import Values

/// The base address of a site, as a browser calls it: a platform's API, or the proxy in front of this node.
///
/// It contains no character that has a meaning in HTML or in a content security policy.
package struct WebAddress: Hashable, Sendable {
    /// Scheme, host and port.
    package let origin: String
    /// The origin and the path, without a final slash.
    package let base: String

    package var host: String { String(origin.split { $0 == "/" || $0 == ":" }.dropFirst().first ?? "") }

    package static let bluesky = WebAddress(origin: BlueskyPlatform.terms.address, path: [])
    package static let blueskyLinks = WebAddress(origin: BlueskyPlatform.linkAddress, path: [])

    /// A content security policy cannot name an IPv6 address.
    package static let rule = "http(s)://HOST[:PORT][/PATH], where HOST is a name or an IPv4 address"

    private init(origin: String, path: ArraySlice<Substring>) {
        self.origin = origin
        base = origin + path.map { "/\($0)" }.joined()
    }

    /// Returns `nil` if `text` does not follow ``rule``.
    package init?(_ text: String) {
        guard let scheme = ["https://", "http://"].first(where: { text.hasPrefix($0) }) else { return nil }
        let parts = text.dropFirst(scheme.count).split(separator: "/")
        guard let authority = parts.first, parts.dropFirst().allSatisfy({ Self.isWord($0, allowing: ".-_~") })
        else { return nil }
        let hostAndPort = authority.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
        guard Self.isWord(hostAndPort[0], allowing: ".-"),
            hostAndPort.dropFirst().allSatisfy({ Self.isWord($0, allowing: "") && UInt16($0) != nil })
        else { return nil }
        self.init(origin: "\(scheme)\(authority)", path: parts.dropFirst())
    }

    private static func isWord(_ text: Substring, allowing marks: String) -> Bool {
        !text.isEmpty && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || marks.contains($0)) }
    }
}
