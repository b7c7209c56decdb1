import Cryptography
import HTTPServer
import Pages
import ShardMessages
import Synchronization
import Values

/// Where people reach this node. It writes invite links: `https://HOST:PORT/volunteer#invite=CODE,ca=FINGERPRINT,node=HOST:PORT,...`.
///
/// The fields are in the fragment, which browsers do not send. Commas separate them, because `&` would end a shell command.
/// Behind a proxy, the link has only the proxy's address, and `ca=public`: its certificate is verified like any site's.
package final class PublicAddress: Sendable {
    /// Enough to find the cluster. A volunteer learns the other members from any of them.
    private static let otherNodes = 4

    private let own = Mutex<(address: HostPort, certificate: ServedCertificate?)>(
        (HostPort(host: "127.0.0.1", port: 0), nil))
    private let front: Mutex<WebAddress?> = Mutex(nil)

    package init() {}

    /// The address of `--public-url`.
    package var proxy: WebAddress? {
        get { front.withLock { $0 } }
        set { front.withLock { $0 = newValue } }
    }

    /// Scheme, host and port of the node's pages.
    var origin: String { proxy?.origin ?? ownOrigin }

    /// The same without the proxy.
    var ownOrigin: String { "\(own.withLock { $0.certificate == nil } ? "http" : "https")://\(page)" }

    var isLocal: Bool { InternetAddress.isLoopback(host: (proxy?.host ?? page.host)[...]) }

    var makesBrowsersWarn: Bool {
        proxy == nil && own.withLock { $0.certificate.map { $0.publicCertificate == nil } ?? false }
    }

    private var page: HostPort {
        let (address, certificate) = own.withLock { $0 }
        return HostPort(
            host: certificate?.publicCertificate?.name(preferring: address.host) ?? address.host, port: address.port)
    }

    /// Sets this node's advertised address, once its port is known. No certificate means plain HTTP.
    package func setAddress(_ address: HostPort, certificate: ServedCertificate?) {
        own.withLock { $0 = (address, certificate) }
    }

    /// The invite in a link. Any other text is taken as the invite itself.
    static func invite(in text: String) -> String {
        let fields = text.utf8.drop { $0 != UInt8(ascii: "#") }.dropFirst().split {
            $0 == UInt8(ascii: ",") || $0 <= 0x20
        }
        let name = "invite=".utf8
        return fields.first { $0.starts(with: name) }.map { String(decoding: $0.dropFirst(name.count), as: UTF8.self) }
            ?? text
    }

    /// - Parameter members: the members' HTTP addresses, as `HOST:PORT`.
    package func link(invite: String, fingerprint: [UInt8], members: [String]) -> String {
        guard proxy == nil else {
            return "\(origin)/volunteer#invite=\(invite)" + (origin.hasPrefix("https:") ? ",ca=public" : "")
        }
        let (address, certificate) = own.withLock { $0 }
        // A member that lets the system choose its port has port 0 in the registry.
        let others = members.compactMap { HostPort($0) }.filter { $0 != address && $0.port != 0 }
        var fields = ["invite=\(invite)"]
        if certificate != nil { fields.append("ca=\(fingerprint.hex)") }
        for node in ([address] + others).filter({ $0 != page }).prefix(Self.otherNodes) {
            fields.append("node=" + node.description.replacing("[", with: "%5B").replacing("]", with: "%5D"))
        }
        return "\(origin)/volunteer#\(fields.joined(separator: ","))"
    }
}
