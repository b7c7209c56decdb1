import Foundation
import NIOCore
import Values

/// Checks a node's ports at start.
enum ListeningPort {
    /// Binds and releases the port, so that an unusable address fails before the data folder is initialized. It does not
    /// listen, so a connection that arrives meanwhile is refused instead of being accepted by nobody.
    static func check(_ address: HostPort, option: String) throws(StartError) {
        // The system chooses one that is free.
        guard address.port != 0 else { return }
        do {
            let place: SocketAddress = try .makeAddressResolvingHost(address.host, port: address.port)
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
        default:
            return StartError(
                "cannot listen on \(address): \(String(cString: strerror(error.errnoCode)).lowercased())",
                remedy: another)
        }
    }
}
