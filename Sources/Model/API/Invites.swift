import Foundation
import Values

package struct CreateInvite: APIOperation {
    package static let endpoint = Endpoint<Invite>(
        Self(), .POST, "/v1/invites", "Make an invite to register", access: .operator, answers: .json(201, "The invite")
    )
    @Field(.range(1...CommonLimits.usesPerInvite)) package var uses = 0
    @Field(.range(1...CommonLimits.tokenSeconds)) package var expiresInSeconds = 0
    @Field(note: "true: its clients are vouched for") package var vouch: Bool? = nil
}

package struct ListInvites: APIOperation {
    package static let endpoint: Endpoint<Page<InviteStatus>> = Endpoint(
        Self(), .GET, "/v1/invites", "The open invites and the latest others, newest first", access: .operator,
        answers: .json(200, "A page of invites"))
}

package struct RevokeInvite: APIOperation {
    package static let endpoint: Endpoint<Done> = Endpoint(
        Self(), .DELETE, "/v1/invites/{id}", "Withdraw an invite; its clients stay", access: .operator,
        answers: .empty("Withdrawn"), problems: [.notFound, .conflict])
    @Path package var id: String = ""
}

extension Call {
    /// Creates an invite for `uses` registrations.
    public static func createInvite(uses: Int, expiresInSeconds: Int) -> Self where Answer == Invite {
        Self(CreateInvite(uses: uses, expiresInSeconds: expiresInSeconds))
    }

    /// Creates an invite whose clients are vouched for.
    public static func createVouchingInvite(uses: Int, expiresInSeconds: Int) -> Self where Answer == Invite {
        Self(CreateInvite(uses: uses, expiresInSeconds: expiresInSeconds, vouch: true))
    }

    /// The open invites, and the latest ones that have ended.
    public static var invites: Call<Page<InviteStatus>> { .init(ListInvites()) }

    /// Withdraws an invite. The clients that have used it stay.
    public static func revokeInvite(_ id: String) -> Self where Answer == Done { Self(RevokeInvite(id: id)) }
}

/// An invitation.
public struct Invite: Model {
    /// Names the invite in the records of its clients.
    @Always public var id: String? = nil
    /// The code to send in a registration's `invite` field.
    public var invite = ""
    /// The addresses, the authority's fingerprint and the invite, for `dmcheck work` or a browser.
    public var link: String = ""
    /// When it ends, RFC 3339.
    @Field(.valid(.time)) public var expiresAt = ""
    /// Whether the link's address is one that only the node's own machine reaches.
    public var localOnly: Bool?
    /// Whether a browser warns about the certificate, because only the cluster's own authority has signed it.
    public var browsersWarn: Bool?
    /// `true` if browsers refuse the link, because the node's public certificate has expired.
    public var certificateExpired: Bool?
    /// What is wrong with the node's public certificate or its proxy, and what to do; `nil` if nothing is.
    public var warnings: [String]?

    package static let schemaNote: String =
        "id: names the invite in the records of its clients; localOnly: other machines cannot use the link; "
        + "browsersWarn: about the certificate; warnings: about the public certificate or the proxy, prose"
    package init() {}
}

/// An invite without its secret.
public struct InviteStatus: Model {
    /// Names the invite in the records of its clients.
    public var id: String = ""
    /// `open`, `usedUp`, `expired` or `revoked`.
    @Field(.oneOf(["open", "usedUp", "expired", "revoked"])) public var state: String = ""
    /// The registrations that it allows.
    public var uses: Int = 0
    /// The registrations so far.
    public var used: Int = 0
    /// When it ends, or has ended.
    public var expiresAt: Date = Date.distantPast
    /// Whether its clients are vouched for.
    public var vouch: Bool = false
    /// Why it is `expired`, although `expiresAt` is still ahead.
    @Field(note: "why it has expired before expiresAt; prose") public var reason: String? = nil

    package init() {}
}
