import API
import HTTPServer

/// What an organiser owes to the people in her lists, and to her own work. `duties.js` carries it out.
struct DutyPages {
    let visit: Visit

    static let removal: HTML = """
        <form id="removal" data-own><label for="person">Remove a person from all datasets: their name, or the link to their profile</label>
        <div class="controls"><input id="person" type="text" required maxlength="400" spellcheck="false">\
        <button class="quiet">See who it is</button></div></form>
        """

    func all() async throws -> DashboardPage {
        guard visit.source.isSignedIn else { throw HTTPProblem.unauthenticated }
        let backup: HTML = """
            <section id="backup" class="card half" data-own><h2>Backup</h2>
            <p>One file with all datasets and answers. Keep it private, and on another computer.</p>
            <div class="buttons"><button id="download-backup" type="button">Download a backup</button></div>
            <p id="backup-state" role="status" class="note"></p></section>
            """
        let organisers: HTML = try await visit.ifAvailable { table(try await visit.items(of: .operators)) }
        return DashboardPage(
            title: "Duties",
            sections: [
                "<section class=\"card half\"><h2>Remove a person</h2>\(Self.removal)</section>", backup,
                "<section id=\"organisers\" class=\"card\"><h2>Organisers</h2>\(organisers)\(Self.newOrganiser)</section>",
            ])
    }

    func doNotContact(_ setup: ConsoleSetup) async throws -> DashboardPage {
        guard visit.source.isSignedIn else { throw HTTPProblem.unauthenticated }
        let about: HTML = """
            <p class="lead">Nobody may write to these people. Every work list leaves them out, in later datasets too. \
            To add somebody, select “Do not contact” in their row of any dataset, or give a file below.</p>
            """
        let list: HTML = try await visit.paged("People", .doNotContact, cursor: "people") { people in
            .table(["account", "since", "by", "actions"], people, id: { "person-\($0.accountID)" }) { person in
                let allow: HTML = .button(
                    "Allow contact", call: "DELETE /v1/do-not-contact/\(person.accountID.replacing("%", with: "%25"))",
                    asking: "Work lists will offer \(person.account) again, in every dataset.", about: person.account)
                return ["\(person.account)", .time(person.markedAt), "\(person.markedBy ?? "")", allow]
            }
        }
        let download: HTML = """
            <p class="links"><a href="/v1/export?what=do-not-contact&amp;format=csv" download="do-not-contact.csv">Download all (CSV)</a></p>
            """
        return DashboardPage(
            title: "Do not contact",
            sections: [about, list, download, StartForm(setup: setup, isOfRefusals: true).html])
    }

    private func table(_ operators: [Operator]) -> HTML {
        .table(["organiser", "added", "last active", "actions"], operators, id: { "organiser-\($0.name)" }) {
            let remove: HTML = .button(
                "Remove", call: "DELETE /v1/operators/\($0.name)",
                asking: "\($0.name) can no longer sign in. Commands that use this key stop working too.", about: $0.name
            )
            let renew: HTML = .button(
                "New link", call: "DELETE /v1/operators/\($0.name)", action: "renew",
                asking: "\($0.name) gets a new link and a new token. The earlier token stops working, "
                    + "also in commands, and its browsers are signed out.", about: $0.name)
            // Her own session would end before the new link is made.
            let buttons: [HTML] = $0.name == visit.source.operatorName ? [remove] : [renew, remove]
            let actions: HTML = "<div class=\"buttons\">\(buttons)</div>"
            // The node's own commands and its volunteer use the first key.
            return [
                "\($0.name)", .time($0.createdAt), $0.lastUsedAt.map(HTML.time) ?? "never",
                operators.count > 1 && $0.node == nil ? actions : "",
            ]
        }
    }

    private static let newOrganiser: HTML = """
        <form id="new-organiser" data-own><label for="organiser">Add an organiser, who can see and do all that you can. Their name, in \
        small letters and digits:</label><div class="controls">
        <input id="organiser" type="text" required pattern="[a-z0-9][a-z0-9\\-]{0,31}"><button>Add</button></div>
        <div id="keys" hidden><label for="organiser-link">A link to send to <b id="invited" translate="no"></b>. Its button signs them in once, within ten minutes</label>
        <div class="controls"><input id="organiser-link" type="text" readonly></div>
        <label for="organiser-token">Their token, for signing in later. It is not shown again.</label>
        <div class="controls"><input id="organiser-token" type="text" readonly></div><p id="reach" class="note"></p></div></form>
        """
}
