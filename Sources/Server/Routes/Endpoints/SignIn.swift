import API
import Coordinator
import HTTPServer
import NIOHTTP1
import Pages
import Values

/// Signing browsers in and out.
extension Endpoints {
    var signIn: [Route] {
        [
            Route(custom: CreateSession.self) { _, call in
                try await sessions(for: call).settingCookie(for: call.authorization, in: .noContent)
            },
            Route(custom: EndSession.self) { _, call in
                let sessions: Sessions = try await sessions(for: call)
                if let session = call.session { try await call.run(session.spending) }
                return sessions.settingCookie(for: nil, in: .noContent)
            },
            Route(CreateSignInLink.self) { _, call in
                let (text, expiresAt) = try await sessions(for: call).seal(call.authorization ?? "", as: .link)
                return .with {
                    ($0.link, $0.expiresAt) = ("\(environment.address.origin)/signin?link=\(text)", expiresAt.date)
                }
            },
        ]
    }

    /// The form, or with a link the way into the console.
    var signInPage: Route {
        let link: QueryParameter = QueryParameter("link", .text(.length(0...1000)), "from POST /v1/sign-in-links")
        return Route(
            method: .GET, path: "/signin", summary: "Sign in to the console", access: .anyone, query: [link],
            replies: [.text("text/html", "The form"), .text("text/html", "Signed in by the link", status: 303)],
            problems: [.unauthenticated, .conflict, .unavailable, .timeout]
        ) { call in
            // A program that only checks the link must not spend it.
            guard let text = call.query["link"], !call.isHead else { return Dashboard.signIn(status: 200) }
            guard let sessions = Sessions(environment), let ticket = sessions.open(text, as: .link) else {
                throw HTTPProblem.unauthenticated
            }
            try await call.made(by: Caller(authorization: ticket.authorization)).run(ticket.spending)
            let onward: Answer = Answer.text(303, "text/html; charset=utf-8", []).with("Location", "/")
            return sessions.settingCookie(for: ticket.authorization, in: onward)
        }
    }

    private func sessions(for call: Call) async throws -> Sessions {
        try await call.run(AuthenticationCall(as: .operator))
        guard call.authorization != nil, stateVersion >= StateVersion.accounts, let sessions = Sessions(environment)
        else {
            throw Refusal.conflict("signing in needs an operator's token, and all nodes upgraded")
        }
        return sessions
    }
}
