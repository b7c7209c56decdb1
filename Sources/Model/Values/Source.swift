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
