import Foundation

package struct CreateSession: APIOperation {
    package static let endpoint: Endpoint<Done> = Endpoint(
        Self(), .POST, "/v1/sessions", "Sign a browser in: set a cookie that stands for the caller's token",
        access: .operator, answers: .empty("Signed in"), problems: [.conflict])
}

package struct EndSession: APIOperation {
    package static let endpoint: Endpoint<Done> = Endpoint(
        Self(), .DELETE, "/v1/sessions", "Sign the calling browser out", access: .operator,
        answers: .empty("Signed out"),
        problems: [.conflict])
}

package struct CreateSignInLink: APIOperation {
    package static let endpoint: Endpoint<SignInLink> = Endpoint(
        Self(), .POST, "/v1/sign-in-links", "Make a link that signs one browser in as the caller", access: .operator,
        answers: .json(201, "The link"), problems: [.conflict])
}

extension Call {
    /// Creates a link that signs one browser in to the console, as the calling operator.
    public static var signInLink: Call<SignInLink> { .init(CreateSignInLink()) }
}

/// A link to the console that works once.
public struct SignInLink: Model {
    /// Whoever opens it first has the operator's rights.
    public var link: String = ""
    /// The same for sending to a person. It shows a button, so a chat's preview does not spend it. The two links share
    /// their one use.
    @Always public var linkToSend: String? = nil
    /// Until when it can be opened.
    public var expiresAt: Date = Date.distantPast

    package static let schemaNote: String =
        "link: fetching it signs in; linkToSend: shows a button first, for chats and mail. They share one use"
    package init() {}
}
