import API
import HTTPServer

/// What a browser gets instead of a problem in JSON.
extension Dashboard {
    package static func signIn(status: Int, after fault: String? = nil) -> Answer {
        // The field has no name, so that a browser without scripts sends the token nowhere.
        let form: HTML = """
            <section class="card narrow">\(fault.map { "<p data-state=\"failed\">\($0)</p>" as HTML } ?? "")
            <p id="ask">If an organiser has added you, ask them for a new link. They make it under “Duties”.</p>
            <form id="sign-in"><label for="token">Or paste your token</label><div class="controls">
            <input id="token" type="password" required autocomplete="current-password" placeholder="op-…" \
            aria-describedby="token-hint"><button>Sign in</button></div></form>
            <p id="token-hint" class="note">If you run dmcheck yourself, <code>dmcheck open</code> gives you a link. Your \
            token is in the file <code>operator.token</code> of the node's data folder.</p>
            <noscript><p>This form needs JavaScript.</p></noscript></section>
            """
        return DashboardPage(title: "Sign in", sections: [form], isLive: false).answer(status)
    }

    /// The page behind a link that was sent to a colleague. Only its button spends the link.
    package static func signIn(as name: String, byOffer offer: String) -> Answer {
        let form: HTML = """
            <script src="/assets/offer.js"></script><section class="card narrow"><form method="post" action="/signin?offer=\(offer)">
            <p>This link signs you in as the organiser <b translate="no">\(name)</b>. It works once.</p>
            <div class="buttons"><button>Sign in</button></div></form></section>
            """
        return DashboardPage(title: "Sign in", sections: [form], isLive: false).answer(200)
    }

    /// The same answer as a page, if it is a problem.
    package static func page(for answer: Answer, to target: String) -> Answer {
        guard answer.status >= 400, let problem = try? JSONCoding.decode(Problem.self, from: answer.bytes) else {
            return answer
        }
        var page: Answer
        if answer.status == 401 {
            let isLink: Bool = target.hasPrefix("/signin?")
            page = signIn(
                status: 401, after: isLink ? "This link was used already, or is more than ten minutes old." : nil)
        } else {
            let text: HTML = "<section class=\"card narrow\"><p>\(problem.detail ?? "")</p></section>"
            let title: String = answer.status == 404 ? "There is no such page" : "This page is not available now"
            page = DashboardPage(title: title, sections: [text], isLive: false).answer(answer.status)
        }
        page.headers += answer.headers
        return page
    }
}
