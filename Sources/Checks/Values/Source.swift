import Coding

/// The network of a caller, as limits count it: an IPv4 address, or the /64 of an IPv6 address, because one host
/// usually controls a whole /64.
///
/// It has 64 bits, so it can be stored and sent as a number.
package struct Source: Hashable, Comparable, Sendable, CustomStringConvertible, CodedByProxy {
    /// The first half of an IPv6 address. IPv4 addresses lie in `0000::/8`, which is reserved and has no hosts.
    package let rawValue: UInt64

    /// This machine itself: `::1`, a socket without an address, or a caller inside the process.
    package static let local = Source(rawValue: 0)
    private static let ipv4Prefix: UInt64 = 1 << 32

    package init(rawValue: UInt64) { self.rawValue = rawValue }

    package init(_ address: InternetAddress) {
        rawValue = address.ipv4.map { Self.ipv4Prefix | UInt64($0) } ?? address.high
    }

    /// Parses an IP address without a port. Returns `nil` if it is invalid.
    package init?(_ address: String) {
        guard let address = InternetAddress(address) else { return nil }
        self.init(address)
    }

    /// The /24 of an IPv4 address, or the /64. Clients of one such network do not confirm each other.
    package var network: Source { rawValue >> 32 == 1 ? Source(rawValue: rawValue & ~0xFF) : self }

    /// `192.0.2.7`, or `2001:db8:0:1::/64`.
    package var description: String {
        rawValue >> 32 == 1
            ? InternetAddress(ipv4: UInt32(truncatingIfNeeded: rawValue)).description
            : InternetAddress.groups(rawValue) + "::/64"
    }

    package static func < (left: Source, right: Source) -> Bool { left.rawValue < right.rawValue }

    package var proxy: UInt64 { rawValue }
    package init?(proxy: UInt64) { self.init(rawValue: proxy) }
}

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
        let address = text.prefix { $0 != "%" }
        if let number = Self.ipv4(address) {
            self.init(ipv4: number)
            return
        }
        let halves = address.split(separator: "::", omittingEmptySubsequences: false)
        guard halves.count <= 2, let head = Self.groups(halves[0], endsAddress: halves.count == 1),
            let tail = halves.count == 2 ? Self.groups(halves[1], endsAddress: true) : []
        else { return nil }
        let missing = 8 - head.count - tail.count
        guard halves.count == 2 ? missing > 0 : missing == 0 else { return nil }
        let groups = head + Array(repeating: 0, count: missing) + tail
        self.init(high: groups[..<4].reduce(0) { $0 << 16 | $1 }, low: groups[4...].reduce(0) { $0 << 16 | $1 })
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
    fileprivate static func groups(_ half: UInt64) -> String {
        stride(from: 48, through: 0, by: -16).map { String(half >> UInt64($0) & 0xFFFF, radix: 16) }
            .joined(separator: ":")
    }

    package var isLoopback: Bool { ipv4.map { $0 >> 24 == 127 } ?? (high == 0 && low == 1) }

    private static func groups(_ text: some StringProtocol, endsAddress: Bool) -> [UInt64]? {
        guard !text.isEmpty else { return [] }
        let parts = text.split(separator: ":", omittingEmptySubsequences: false)
        var groups: [UInt64] = []
        for (index, part) in parts.enumerated() {
            if endsAddress, index == parts.count - 1, let number = ipv4(part) {
                groups += [UInt64(number >> 16), UInt64(number & 0xFFFF)]
            } else {
                guard (1...4).contains(part.utf8.count), part.first != "+", let group = UInt64(part, radix: 16) else {
                    return nil
                }
                groups.append(group)
            }
        }
        return groups.count <= 8 ? groups : nil
    }

    private static func ipv4(_ text: some StringProtocol) -> UInt32? {
        let parts = text.split(separator: ".", omittingEmptySubsequences: false)
        guard parts.count == 4 else { return nil }
        var number: UInt32 = 0
        for part in parts {
            guard (1...3).contains(part.utf8.count), part.utf8.allSatisfy({ $0 &- 0x30 < 10 }),
                part.utf8.count == 1 || part.first != "0", let byte = UInt8(part)
            else { return nil }
            number = number << 8 | UInt32(byte)
        }
        return number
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
