import API
import Coordinator
import Cryptography
import HTTPServer
import ShardMessages
import Values

/// Making, listing and withdrawing invites.
extension Endpoints {
    var invites: [Route] {
        [
            Route(CreateInvite.self, handler: createInvite),
            Route(ListInvites.self) { _, call in
                let all: [Registry.Invite] = try await call.run(RegistryReadCall()).invites.reversed()
                return try Page(call.page, of: all) { InviteStatus($0, at: environment.now()) }
            },
            Route(RevokeInvite.self) { operation, call in
                guard let id = InviteID(operation.id) else {
                    throw MalformedCall.invalidPath("an invite's id is 8 hexadecimal digits")
                }
                try await call.run(RegistryCall(.revokeInvite(id)))
                return Done()
            },
        ]
    }

    private func createInvite(_ operation: CreateInvite, _ call: Call) async throws -> Invite {
        let issued: IssuedToken<String> = try await call.run(
            TokenCall.invite(
                uses: operation.uses, expiresInSeconds: operation.expiresInSeconds, vouches: operation.vouch == true))
        let invite: String = issued.secret
        let members = environment.registry()?.members.filter { $0.state == .active } ?? []
        let warnings: [String] = [environment.certificateWarning, environment.proxyWarning].compactMap(\.self)
        return .with {
            $0.id = InviteID(digest: SHA256.hash(Array(invite.utf8))).description
            $0.invite = invite
            $0.link = environment.address.link(
                invite: invite, fingerprint: environment.authorityFingerprint(), members: members.map(\.http))
            ($0.localOnly, $0.browsersWarn) = (environment.address.isLocal, environment.address.makesBrowsersWarn)
            $0.certificateExpired = environment.warnings.isCertificateExpired ? true : nil
            $0.warnings = warnings.isEmpty ? nil : warnings
            $0.expiresAt = issued.expiresAt.text
        }
    }
}

extension InviteStatus {
    fileprivate init(_ invite: Registry.Invite, at now: Timestamp) {
        self.init()
        id = InviteID(digest: invite.digest).description
        (uses, used, expiresAt, vouch) = (invite.uses, invite.clients.count, invite.expiresAt.date, invite.vouches)
        state = invite.isRevoked ? "revoked" : used >= uses ? "usedUp" : invite.expiresAt <= now ? "expired" : "open"
        // The registry refuses every invite of an earlier era, and its rule is part of the log.
        if state == "expired", invite.expiresAt.onCalendar > now.onCalendar { reason = "the clocks were set back" }
    }
}
