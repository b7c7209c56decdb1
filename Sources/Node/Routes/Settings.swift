import API
import Checks
import Coordinator
import Cryptography
import HTTPServer
import Synchronization

/// The cluster's settings and invites.
extension Endpoints {
    var settings: [Route] {
        [
            Route(ShowSettings.self) { _, call in SettingsChange(try await call.run(RegistryReadCall()).settings) },
            Route(ChangeSettings.self) { operation, call in

                SettingsChange(try await call.run(RegistryCall.changeSettings(operation.changes)))
            },
            Route(CreateInvite.self, handler: createInvite),
        ]
    }

    private func createInvite(_ operation: CreateInvite, _ call: Call) async throws -> Invite {
        let issued: IssuedToken<String> = try await call.run(
            TokenCall.invite(
                uses: operation.uses, expiresInSeconds: operation.expiresInSeconds, vouches: operation.vouch == true))
        let invite: String = issued.secret
        let members = environment.registry()?.members.filter { $0.state == .active } ?? []
        return .with {
            $0.id = InviteID(digest: SHA256.hash(Array(invite.utf8))).description
            $0.invite = invite
            $0.link = environment.inviteLinks.link(
                invite: invite, fingerprint: environment.authorityFingerprint(), members: members.map(\.http))
            $0.expiresAt = issued.expiresAt.text
        }
    }
}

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
