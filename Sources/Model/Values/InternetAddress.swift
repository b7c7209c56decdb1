import Glibc

/// An IPv4 or IPv6 address. IPv4 is kept as IPv6 maps it (`::ffff:192.0.2.7`), so that both spellings are one address.
package struct InternetAddress: Hashable, Sendable, CustomStringConvertible {
    package let high: UInt64
    package let low: UInt64

    /// The longest spelling, `ffff:...:255.255.255.255`, and the name of an interface after it.
    private static let longestText = 64
    private static let mappedPrefix: UInt64 = 0xFFFF << 32
    /// `64:ff9b::/96`, behind which a translator puts IPv4 hosts that reach an IPv6 server (RFC 6052).
    private static let translatedPrefix: UInt64 = 0x0064_FF9B << 32

    /// An IPv6 address from its first and last eight bytes.
    package init(high: UInt64, low: UInt64) { (self.high, self.low) = (high, low) }

    package init(ipv4: UInt32) { self.init(high: 0, low: Self.mappedPrefix | UInt64(ipv4)) }

    /// Parses `192.0.2.7`, `2001:db8::7` or `fe80::7%eth0`. Returns `nil` if the text is not an address.
    package init?(_ text: some StringProtocol) {
        guard text.utf8.count <= Self.longestText else { return nil }
        let address: String = String(text.prefix { $0 != "%" })
        // A C string would end at a zero byte.
        guard !address.utf8.contains(0) else { return nil }
        var words: (UInt64, UInt64) = (0, 0)
        var number: UInt32 = 0
        if inet_pton(AF_INET, address, &number) == 1 {
            self.init(ipv4: UInt32(bigEndian: number))
        } else if inet_pton(AF_INET6, address, &words) == 1 {
            self.init(high: UInt64(bigEndian: words.0), low: UInt64(bigEndian: words.1))
        } else {
            return nil
        }
    }

    /// The IPv4 address, if this is a mapped or translated one.
    package var ipv4: UInt32? {
        let isMapped = high == 0 && low >> 32 == Self.mappedPrefix >> 32
        let isTranslated = high == Self.translatedPrefix && low >> 32 == 0
        return isMapped || isTranslated ? UInt32(truncatingIfNeeded: low) : nil
    }

    /// `192.0.2.7`, or eight groups of an IPv6 address.
    package var description: String {
        guard let ipv4 else { return Self.groups(high) + ":" + Self.groups(low) }
        return stride(from: 24, through: 0, by: -8).map { String(ipv4 >> UInt32($0) & 0xFF) }.joined(separator: ".")
    }

    /// Four groups of an IPv6 address.
    static func groups(_ half: UInt64) -> String {
        stride(from: 48, through: 0, by: -16).map { String(half >> UInt64($0) & 0xFFFF, radix: 16) }
            .joined(separator: ":")
    }

    /// A translated address never is: packets to it leave the machine.
    package var isLoopback: Bool { high == 0 && (ipv4.map { $0 >> 24 == 127 } ?? (low == 1)) }

    /// Whether the host of a URL or of an option is this machine: `localhost`, or a loopback address, with or without
    /// brackets. Any other name can resolve to anything.
    package static func isLoopback(host: some StringProtocol) -> Bool {
        let bare: String =
            host.hasPrefix("[") && host.hasSuffix("]") ? String(host.dropFirst().dropLast()) : String(host)
        // Only an IPv6 address has a zone. In any other host, `%` begins an escape.
        guard bare.contains(":") || !bare.contains("%") else { return false }
        return bare.lowercased() == "localhost" || InternetAddress(bare)?.isLoopback == true
    }
}

/// A range of addresses in CIDR notation: `10.0.0.0/8`, `2001:db8::/32`, or one address.
package struct AddressRange: Hashable, Sendable {
    private let first: InternetAddress
    /// The prefix length, out of 128 bits.
    private let length: Int

    /// Returns `nil` if the text is not a valid range.
    package init?(_ text: String) {
        let parts = text.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
        guard let first = InternetAddress(parts[0]) else { return nil }
        let isIPv4 = !parts[0].contains(":")
        var length = 128
        if parts.count == 2 {
            guard parts[1].utf8.allSatisfy({ $0 &- 0x30 < 10 }), let given = Int(parts[1]),
                given <= (isIPv4 ? 32 : 128)
            else { return nil }
            length = isIPv4 ? 96 + given : given
        }
        self.first = first
        self.length = length
    }

    package func contains(_ address: InternetAddress) -> Bool {
        // Shifting by the whole width gives 0: a mask without bits.
        let high = ~UInt64(0) << UInt64(max(0, 64 - length))
        let low = ~UInt64(0) << UInt64(min(64, 128 - length))
        return (address.high ^ first.high) & high == 0 && (address.low ^ first.low) & low == 0
    }
}

/// A host and a port, written `HOST:PORT` (`[HOST]:PORT` for IPv6).
package struct HostPort: Hashable, Sendable, CustomStringConvertible {
    /// A name or an address, without brackets.
    package var host: String
    /// 0 lets the system choose.
    package var port: Int

    /// Creates an address.
    package init(host: String, port: Int) {
        self.host = host
        self.port = port
    }

    /// Maximum text length: a DNS name, brackets, a colon and a port.
    private static let longestText = 253 + 2 + 6

    /// `nil` when it is not `HOST:PORT` with a port of 0 to 65535.
    package init?(_ text: String) {
        guard text.utf8.count <= Self.longestText, let colon = text.lastIndex(of: ":"),
            let port = Int(text[text.index(after: colon)...]),
            (0...65535).contains(port)
        else { return nil }
        var host = String(text[..<colon])
        if host.hasPrefix("["), host.hasSuffix("]") {
            host = String(host.dropFirst().dropLast())
        } else if host.contains(":") {
            return nil
        }
        guard !host.isEmpty else { return nil }
        self.init(host: host, port: port)
    }

    /// The `HOST:PORT` form.
    package var description: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }
}
