import NIOCore

extension SocketAddress {
    /// The prefix of an IPv4-mapped IPv6 address (RFC 4291, section 2.5.5.2).
    private static let mapped = "::ffff:"

    /// Converts the address for a socket of `family`; `nil` if that is impossible. Sending to another family would
    /// cause a socket error.
    func reached(from family: NIOBSDSocket.ProtocolFamily) -> SocketAddress? {
        if self.protocol == family { return self }
        guard case .v4 = self, family == .inet6, let host = ipAddress, let port else { return nil }
        return try? SocketAddress(ipAddress: Self.mapped + host, port: port)
    }

    /// The host and port, with an IPv4-mapped address converted to IPv4.
    var hostPort: HostPort? {
        guard let host = ipAddress, let port else { return nil }
        return HostPort(
            host: host.hasPrefix(Self.mapped) ? String(host.dropFirst(Self.mapped.count)) : host, port: port)
    }
}
