import Synchronization

/// Writes invite links: `https://HOST:PORT/volunteer#invite=CODE,ca=FINGERPRINT,node=HOST:PORT,...`.
///
/// The fields are in the fragment, which browsers do not send. Commas separate them, because `&` would end a shell command.
package final class InviteLinks: Sendable {
    /// Enough to find the cluster. A volunteer learns the other members from any of them.
    private static let otherNodes = 4

    private let own = Mutex<(address: HostPort, certificate: ServedCertificate?)>(
        (HostPort(host: "127.0.0.1", port: 0), nil))

    package init() {}

    /// Sets this node's advertised address, once its port is known. No certificate means plain HTTP.
    package func setAddress(_ address: HostPort, certificate: ServedCertificate?) {
        own.withLock { $0 = (address, certificate) }
    }

    /// - Parameter members: the members' HTTP addresses, as `HOST:PORT`.
    package func link(invite: String, fingerprint: [UInt8], members: [String]) -> String {
        let (address, certificate) = own.withLock { $0 }
        var page = address
        page.host = certificate?.publicCertificate?.name(preferring: address.host) ?? address.host
        // A member that lets the system choose its port has port 0 in the registry.
        let others = members.compactMap { HostPort($0) }.filter { $0 != address && $0.port != 0 }
        var fields = ["invite=\(invite)"]
        if certificate != nil { fields.append("ca=\(fingerprint.hex)") }
        for node in ([address] + others).filter({ $0 != page }).prefix(Self.otherNodes) {
            fields.append("node=" + node.description.replacing("[", with: "%5B").replacing("]", with: "%5D"))
        }
        return "\(certificate == nil ? "http" : "https")://\(page)/volunteer#\(fields.joined(separator: ","))"
    }
}
