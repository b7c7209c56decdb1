import API
import Values

/// The forms with which an organiser lets volunteers in.
struct InviteSections {
    let visit: Visit

    /// `actions.js` shows the link, and what its reader should know.
    func form() async throws -> HTML {
        let settings: Settings? = try? await visit.ask(.settings)
        let turnsOn: HTML =
            settings?.publicPage == false ? "<p class=\"note\">This turns the page for volunteers on.</p>" : ""
        return """
            <section id="inviting" class="card half" data-own><h2>Invite friends</h2><form id="invite-form">
            <label for="asker">Who is asking? Your friends read this first.</label>
            <input id="asker" type="text" maxlength="200" required value="\(settings?.publicTitle ?? "")"><div class="fields">
            <div><label for="uses">People</label><input id="uses" type="number" min="1" max="\(String(CommonLimits.usesPerInvite))" value="20" required></div>
            <div><label for="days">Days</label><input id="days" type="number" min="1" max="\(String(CommonLimits.tokenSeconds / 86_400))" value="7" required></div></div>
            <label class="check"><input id="vouch" type="checkbox">I vouch for them: their answers count at once, and they may read who follows or blocks me</label>
            <div class="buttons"><button>Make a link</button></div>\(turnsOn)</form>
            <div id="invite" hidden><label for="link">The link to send</label><div class="controls">
            <input id="link" type="text" readonly><button id="copy" type="button" class="quiet">Copy</button></div>
            <ul id="invite-notes" class="note"></ul></div></section>
            """
    }

    func all() async throws -> [HTML] {
        guard visit.source.isSignedIn else {
            return [
                .section("Invites", #"<p><a href="/signin">Sign in</a> to invite, vouch, quarantine and revert.</p>"#)
            ]
        }
        let list: HTML = try await visit.paged("Invites", .invites, cursor: "invites") { invites in
            .table(["invite", "state", "used", "ends", "vouches", "actions"], invites, id: { "invite-\($0.id)" }) {
                let state: String = [$0.state, $0.reason].compactMap(\.self).joined(separator: ": ")
                return [
                    "\($0.id)", .pill($0.state == "usedUp" ? "used up" : state, $0.state == "open" ? "good" : ""),
                    "\($0.used) of \($0.uses)", .time($0.expiresAt), $0.vouch ? "yes" : "no",
                    $0.state == "open"
                        ? .button(
                            "Withdraw", call: "DELETE /v1/invites/\($0.id)", action: "withdraw",
                            about: "invite \($0.id)") : "",
                ]
            }
        }
        return try await [form(), visit.ifAvailable(rules), list]
    }

    private func rules() async throws -> HTML {
        let settings: Settings = try await visit.ask(.settings)
        let builtIn: [String] = Platform.allCases.flatMap { platform in
            Question.allCases.map { $0.service(on: platform).text }
        }
        let services: [API.Service] = try await visit.items(of: .services).filter {
            builtIn.contains($0.name) && $0.state != "revoked"
        }
        func box(_ id: String, _ label: String, _ isOn: Bool) -> HTML {
            "<label class=\"check\"><input id=\"\(id)\" type=\"checkbox\"\(isOn ? " checked" : "")>\(label)</label>"
        }
        let lines: [HTML] = (settings.publicAbout ?? "").split(
            omittingEmptySubsequences: false, whereSeparator: \.isNewline
        ).enumerated().map { "\($0 == 0 ? "" : "&#10;" as HTML)\(String($1))" }
        return """
            <section id="rules" class="card half" data-own><h2>The page for volunteers</h2>
            <form id="rules-form" data-services="\(services.map(\.name).joined(separator: " "))">
            <label for="public-title">Who asks</label><input id="public-title" type="text" maxlength="200" value="\(settings.publicTitle ?? "")">
            <label for="public-about">Why</label><textarea id="public-about" translate="no" rows="3" maxlength="2000">\(lines)</textarea>
            \(box("public-page", "The page is on", settings.publicPage == true))
            \(box("by-invite", "Only people with a valid invite may join", settings.enrollment == "invite"))
            \(box("sampling", "Check a sample of everybody's results", services.contains { $0.settings["trust"] == .string("sampled") }))
            <div class="buttons"><button>Save</button><span id="saved" role="status"></span></div></form></section>
            """
    }
}
