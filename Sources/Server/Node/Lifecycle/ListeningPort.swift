import Foundation
import Logging
import NIOCore
import PeerNetwork
import Values

/// Checks a node's ports at start.
package enum ListeningPort {
    /// Returns the address to listen on, as a host without a port.
    ///
    /// It binds and releases the port, so that an unusable address fails before the data folder is initialized. It does not
    /// listen, so a connection that arrives meanwhile is refused instead of being accepted by nobody.
    static func check(_ address: HostPort, option: String, logger: Logger) throws(StartError) -> String {
        let all: [SocketAddress]
        do {
            all = try AddressBook.askSystem(for: address).get()
        } catch {
            throw StartError("cannot listen on \(address): \(error)", remedy: "choose another \(option)")
        }
        let place = choose(among: all, for: address)
        // The system chooses a port that is free.
        if address.port != 0 { try tryBinding(place, of: address, option: option) }
        // As text, a link-local address would lose its interface.
        guard InternetAddress(address.host) == nil, !place.isLinkLocal, let host = place.ipAddress else {
            return address.host
        }
        if place.isLoopback, !address.isLoopback {
            logger.warning(
                """
                \(address.host) is \(host) on this machine, so no other machine can reach \(option); if one must, \
                give \(option) 0.0.0.0:\(address.port)
                """)
        }
        if all.contains(where: {
            $0.protocol != place.protocol && $0.isOnThisMachine && !$0.isLoopback && !$0.isLinkLocal
        }) {
            logger.warning(
                """
                \(address.host) has an IPv4 and an IPv6 address, and \(option) listens only on \(host); to listen on \
                both, give \(option) [::]:\(address.port)
                """)
        }
        return host
    }

    /// Chooses one of a name's addresses, of which there is at least one. Debian gives the machine's own name a loopback
    /// address too, which is only the last choice.
    package static func choose(among addresses: [SocketAddress], for name: HostPort) -> SocketAddress {
        let own: [SocketAddress] = addresses.filter { $0.isOnThisMachine && !$0.isLinkLocal }
        return own.first { $0.isLoopback == name.isLoopback } ?? own.first ?? addresses[0]
    }

    private static func tryBinding(_ place: SocketAddress, of address: HostPort, option: String) throws(StartError) {
        do {
            let descriptor: Int32 = socket(
                place.protocol.rawValue, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
            guard descriptor >= 0 else { throw IOError(errnoCode: errno, reason: "socket") }
            defer { close(descriptor) }
            var isOn: Int32 = 1
            guard setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &isOn, socklen_t(MemoryLayout<Int32>.size)) == 0,
                place.withSockAddr({ bind(descriptor, $0, socklen_t($1)) }) == 0
            else { throw IOError(errnoCode: errno, reason: "bind") }
        } catch {
            throw StartError.listening(on: address, option: option, error)
        }
    }
}

extension SocketAddress {
    var isLoopback: Bool { ipAddress.flatMap { InternetAddress($0) }?.isLoopback ?? false }
    fileprivate var isLinkLocal: Bool { ipAddress?.hasPrefix("fe80:") ?? false }
}

extension StartError {
    /// The error for a failed bind.
    static func listening(on address: HostPort, option: String, _ error: any Error) -> StartError {
        let another = "choose another \(option)"
        guard let error = error as? IOError else {
            return StartError("cannot listen on \(address): there is no host of that name", remedy: another)
        }
        switch error.errnoCode {
        case EADDRINUSE:
            return StartError("the port of \(address) is in use", remedy: "stop what listens there, or \(another)")
        case EADDRNOTAVAIL:
            return StartError("cannot listen on \(address): this machine has no such address", remedy: another)
        case EACCES where address.port < 1024:
            return StartError(
                "cannot listen on \(address): a port below 1024 needs the capability CAP_NET_BIND_SERVICE",
                remedy: "see \"With a domain name\" in Operating.md, or \(another)")
        default:
            return StartError(
                "cannot listen on \(address): \(String(cString: strerror(error.errnoCode)).lowercased())",
                remedy: another)
        }
    }
}
