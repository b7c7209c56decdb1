import NIOCore

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// A DNS cache for datagram destinations, with the datagrams that wait for a look-up. Only ``resolve(_:_:)`` does I/O;
/// the caller supplies the time.
struct HostCache {
    /// What to do with a datagram.
    enum Route: Equatable {
        case send(SocketAddress)
        /// The cached address has expired: send to it and refresh it.
        case sendAndResolve(SocketAddress)
        /// Start a look-up. The datagram is queued until ``found(_:for:at:)``.
        case resolve
        case wait
        /// The queue or the cache is full.
        case full
    }

    private struct Name {
        var address: SocketAddress?
        var expires = NIODeadline.distantPast
        var isResolving = false
    }

    private var names: [HostPort: Name] = [:]
    private var waiting: [HostPort: [[UInt8]]] = [:]
    private var waitingCount = 0

    /// Where a datagram goes.
    mutating func route(_ bytes: [UInt8], to host: HostPort, at now: NIODeadline) -> Route {
        if let address = try? SocketAddress(ipAddress: host.host, port: host.port) { return .send(address) }
        var name = names[host] ?? Name()
        defer { names[host] = name }
        if let address = name.address {
            if now < name.expires || name.isResolving { return .send(address) }
            name.isResolving = true
            return .sendAndResolve(address)
        }
        guard waitingCount < PeerLimits.queuedDatagrams, names.count < PeerLimits.rememberedNames || names[host] != nil
        else { return .full }
        waiting[host, default: []].append(bytes)
        waitingCount += 1
        defer { name.isResolving = true }
        return name.isResolving ? .wait : .resolve
    }

    /// Records the result of a look-up.
    ///
    /// - Parameter address: `nil` if the look-up failed. A previous address is then kept.
    /// - Returns: the datagrams queued for the host.
    mutating func found(_ address: SocketAddress?, for host: HostPort, at now: NIODeadline) -> [[UInt8]] {
        let waited = waiting.removeValue(forKey: host) ?? []
        waitingCount -= waited.count
        if let address = address ?? names[host]?.address {
            names[host] = Name(address: address, expires: now + PeerLimits.addressLifetime)
        } else {
            names[host] = nil
        }
        return waited
    }

    /// Resolves a name. It can block for seconds, so do not call it on an event loop.
    ///
    /// - Parameter family: the address family of the sending socket.
    static func resolve(_ host: HostPort, _ family: NIOBSDSocket.ProtocolFamily) -> SocketAddress? {
        var hints = addrinfo()
        hints.ai_family = CInt(family.rawValue)
        hints.ai_flags = family == .inet6 ? AI_V4MAPPED : 0
        var found: UnsafeMutablePointer<addrinfo>?
        guard getaddrinfo(host.host, nil, &hints, &found) == 0, let first = found else { return nil }
        defer { freeaddrinfo(first) }
        guard let raw = first.pointee.ai_addr else { return nil }
        switch CInt(first.pointee.ai_family) {
        case AF_INET:
            var address = raw.withMemoryRebound(to: sockaddr_in.self, capacity: 1) { SocketAddress($0.pointee) }
            address.port = host.port
            return address
        case AF_INET6:
            var address = raw.withMemoryRebound(to: sockaddr_in6.self, capacity: 1) { SocketAddress($0.pointee) }
            address.port = host.port
            return address
        default: return nil
        }
    }
}
