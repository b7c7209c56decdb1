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
                    $0.link = "\(environment.address.origin)/signin?link=\(text)"
                    $0.linkToSend = "\(environment.address.origin)/signin?offer=\(text)"
                    $0.expiresAt = expiresAt.date
                }
            },
        ]
    }

    /// The form for a token, and the two ways in by a link. Chats and mail scanners fetch every link that they see, so one
    /// that is sent to a person only shows a button.
    var signInPages: [Route] {
        let link = QueryParameter("link", .text(.length(0...1000)), "from the link of POST /v1/sign-in-links")
        let offer = QueryParameter("offer", .text(.length(0...1000)), "from its linkToSend")
        let local = QueryParameter(
            "local", .text(.length(0...1000)), "the same as link, for plain HTTP on loopback beside --public-url")
        let signedIn: Success = .text("text/html", "Signed in by the link", status: 303)
        let problems: [ProblemKind] = [.unauthenticated, .conflict, .unavailable, .timeout]
        let page = Route(
            method: .GET, path: "/signin", summary: "Sign in to the console", access: .anyone,
            query: [link, offer, local],
            replies: [.text("text/html", "The form, or the button for an offer"), signedIn], problems: problems
        ) { call in
            // A program that only checks the link must not spend it.
            if call.isHead { return Dashboard.signIn(status: 200) }
            if let text = call.query["link"] { return try await signIn(byLink: text, call) }
            if let text = call.query["local"] { return try await signIn(byLink: text, call, isLocal: true) }
            guard let text = call.query["offer"] else { return Dashboard.signIn(status: 200) }
            guard let ticket = Sessions(environment)?.open(text, as: .link),
                case .operator(let name, _) = Caller(authorization: ticket.authorization)
            else {
                // A colleague opens the link in her chat again. She needs no new one while her session lasts.
                guard call.session != nil else { throw HTTPProblem.unauthenticated }
                try await call.run(AuthenticationCall(as: .operator))
                return Self.toConsole
            }
            return Dashboard.signIn(as: name, byOffer: text)
        }
        let button = Route(
            method: .POST, path: "/signin", summary: "Accept an offer to sign in", access: .anyone, query: [offer],
            replies: [signedIn], problems: problems
        ) { try await signIn(byLink: $0.query["offer"] ?? "", $0) }
        return [page, button]
    }

    private static var toConsole: Answer { Answer.text(303, "text/html; charset=utf-8", []).with("Location", "/") }

    private func signIn(byLink text: String, _ call: Call, isLocal: Bool = false) async throws -> Answer {
        guard let sessions = Sessions(environment), let ticket = sessions.open(text, as: .link) else {
            throw HTTPProblem.unauthenticated
        }
        try await call.made(by: Caller(authorization: ticket.authorization)).run(ticket.spending)
        return sessions.settingCookie(for: ticket.authorization, in: Self.toConsole, isLocal: isLocal)
    }

    private func sessions(for call: Call) async throws -> Sessions {
        try await call.run(AuthenticationCall(as: .operator))
        guard call.authorization != nil, let sessions = Sessions(environment) else {
            throw Refusal.conflict("signing in needs an operator's token")
        }
        return sessions
    }
}
