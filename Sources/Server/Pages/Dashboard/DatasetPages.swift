import API
import Foundation
import HTTPServer
import Values

/// The list of datasets with the form for a new one, and the page of one dataset.
struct DatasetPages {
    /// The query parameters that hold a table's filters and sort order. Only `answers.js` reads them.
    static let viewParameters: [QueryParameter] = [
        "only", "flags", "changed", "q", "cells", "sort", "descending", "by", "page", "worklist", "via", "leftSince",
        "group", "after", "contacted",
    ].map { QueryParameter($0, .text(.length(0...4000)), "a part of the view") }

    let visit: Visit
    let setup: ConsoleSetup

    /// The sections of the first page.
    func summary() async throws -> HTML {
        guard visit.source.isSignedIn else {
            return .section("Datasets", #"<p><a href="/signin">Sign in</a> to see and add datasets.</p>"#)
        }
        let crawls = await CrawlList(for: visit)
        let list: HTML = try await visit.paged("Your datasets", .datasets, cursor: "datasets") {
            $0.isEmpty ? noDatasets(besideCrawls: !crawls.isEmpty) : table($0)
        }
        return "\(list)\(crawls.html)\(StartForm(setup: setup).html)"
    }

    /// The form for a corrected file.
    func correction(of name: String) async throws -> DashboardPage {
        guard DatasetName(name) != nil else { throw HTTPProblem.notFound("There is no such dataset.") }
        let dataset: Dataset = try await visit.ask(.dataset(name))
        return DashboardPage(
            title: dataset.title, sections: [StartForm(setup: setup, replaced: dataset).html], isLive: false)
    }

    func dataset(_ name: DatasetName) async throws -> DashboardPage {
        guard visit.source.isSignedIn else { throw HTTPProblem.unauthenticated }
        async let waits = visit.ask(.datasetWaits(name.text))
        let dataset: Dataset = try await visit.ask(.dataset(name.text))
        // The page is of use without the names.
        let volunteers: Page<Client>? =
            dataset.waiting > 0
            ? try? await visit.ask(Call<Page<Client>>.clients.asking("limit", CommonLimits.pageItems)) : nil
        let progress = ProgressSections(
            dataset: dataset, waits: try await waits, setup: setup, volunteers: volunteers, now: visit.now,
            writable: dataset.countsWritable ? try? await visit.ask(.writable(in: name.text)).writable : nil)
        let invitations: HTML = try await InviteSections(visit: visit).form()
        let tabs: [Tab] = [
            Tab(name: "people", label: "People", content: "\(Self.answers(of: dataset))\(Self.counts)"),
            Tab(name: "graph", label: "Network", content: Self.network(progress)),
            Tab(name: "history", label: "Changes", content: Self.changes(progress)),
            Tab(name: "friends", label: "Invite", content: invitations),
            Tab(name: "corrections", label: "Correct", content: Self.duties(of: dataset)),
        ]
        let about: HTML = dataset.about.isEmpty ? "" : "<p class=\"lead\">\(dataset.about)</p>"
        let head: HTML = """
            <div id="head">\(progress.headline)\(Self.senders(of: dataset))\(lastCheck(progress))\(setup.checking)</div>
            """
        let sections: [HTML] = [about, head, progress.line, progress.advice, Self.unsaved]
        let buttons: [HTML] = tabs.map(\.button)
        return DashboardPage(
            title: dataset.title, labels: ["<div id=\"tabs\" role=\"tablist\" data-own>\(buttons)</div>"],
            sections: sections + tabs.map(\.panel), hasChecking: true)
    }

    /// `tabs.js` chooses one, and `dataset.css` shows its panel.
    private struct Tab {
        let name: String
        let label: String
        let content: HTML

        var button: HTML {
            """
            <button id="tab-\(name)" type="button" role="tab" value="\(name)" aria-controls="panel-\(name)">\(label)</button>
            """
        }

        var panel: HTML {
            "<div id=\"panel-\(name)\" role=\"tabpanel\" aria-labelledby=\"tab-\(name)\">\(content)</div>"
        }
    }

    /// `contacts.js` lists here what it could not save. No other message takes its place.
    private static let unsaved: HTML = #"<p id="unsaved" role="alert" data-own></p>"#

    /// Somebody who has started the node in another folder must not think that their lists are lost.
    private func noDatasets(besideCrawls: Bool) -> HTML {
        guard !besideCrawls, let folder = setup.dataFolder else {
            return #"<p id="no-datasets" class="none">There is none yet.</p>"#
        }
        return """
            <p id="no-datasets" class="none">You have none here: this console is new, or has been emptied. It keeps its data in \
            <code>\(folder)</code>. To see lists that are in another folder, stop dmcheck and start it with <code>--data FOLDER</code>.</p>
            """
    }

    private func table(_ datasets: [Dataset]) -> HTML {
        let heads: [String] = ["dataset", "accounts", "fully answered", "accept messages", "contacted", "last check"]
        return .table(heads, datasets, id: { "dataset-\($0.name)" }) { dataset in
            [
                "<a href=\"/dashboard/datasets/\(dataset.name)\">\(dataset.title.isEmpty ? dataset.name : dataset.title)</a>",
                "\(dataset.accounts)", "\(dataset.shareAnswered)", Self.writable(dataset),
                dataset.contacted.map { "\($0)" } ?? "–", .time(dataset.lastCheckAt),
            ]
        }
    }

    private static func writable(_ dataset: Dataset) -> HTML {
        if let counts = dataset.byCanWrite, counts.yes + counts.no > 0 { return "\(counts.yes)" }
        return dataset.questions.contains("dm") ? "\(dataset.byVerdict["dm"] ?? 0) <small>as a stranger</small>" : "–"
    }

    // MARK: One dataset

    /// What the last check has found about the group, and the button for the next. `answers.js` follows the links.
    private func lastCheck(_ progress: ProgressSections) -> HTML {
        let dataset: Dataset = progress.dataset
        var news: HTML = "Last check on \(day(dataset.lastCheckAt))."
        if let members = dataset.members, let since = members.since {
            news = """
                <a href="?flags=new">\(members.new) new</a>, \
                <a href="?leftSince=\(Timestamp(since).text)">\(members.left) left</a> since \(day(since)).
                """
        }
        let optedOut: Int = dataset.members?.optedOut ?? 0
        let leftOut: HTML =
            optedOut == 0
            ? ""
            : """
            <p id="opted-out" class="note">\(PlainWords.count(optedOut, "member is", "members are")) left out: opted out\
            <span class="detail"> of being shown to logged-out visitors</span>.</p>
            """
        return "<div id=\"last-check\"><p id=\"news\">\(news)</p>\(progress.recheck)\(leftOut)</div>"
    }

    private func day(_ date: Date) -> String { PlainWords.day(Timestamp(date), seenAt: visit.now) }

    /// `senders.js` sends the form.
    private static func senders(of dataset: Dataset) -> HTML {
        let names: [HTML] = (dataset.from ?? []).enumerated().map { "\($0 == 0 ? "" : ", ")\(HTML.handle($1))" }
        let summary: HTML = names.isEmpty ? "Say who will write, to see whom you can write to" : "Writing as \(names)"
        return """
            <details id="writer" data-own><summary>\(summary)</summary><form id="senders-form" data-path="/v1/datasets/\(dataset.name)">\
            \(StartForm.senders(dataset.from ?? [], "<button>Save</button>"))</form></details>
            """
    }

    /// `answers.js` fills the table and the filters.
    private static func answers(of dataset: Dataset) -> HTML {
        let unlessAsked: String = dataset.questions.contains("dm") ? "" : " hidden"
        let unlessSeveralSenders: String = (dataset.from?.count ?? 0) > 1 ? "" : " hidden"
        let path: String = "/v1/datasets/\(dataset.name)"
        func view(_ name: String, _ label: String, _ attributes: String = "") -> HTML {
            """
            <label\(attributes)><input id="view-\(name)" type="radio" name="view" value="\(name)">\(label) \
            <b id="count-\(name)"></b></label>
            """
        }
        let views: [HTML] = [
            view("worklist", "To write", unlessAsked), view("contacted", "Contacted"), view("all", "All"),
        ]
        return """
            <section id="answers" class="card" aria-label="Answers" data-own data-path="\(path)" data-name="\(dataset.name)">
            <form id="filter" role="search">
            <div id="views" role="radiogroup" aria-label="View">\(views)</div>
            <input id="search" type="search" dir="auto" maxlength="200" aria-label="Search" \
            placeholder="Words, &quot;a phrase&quot; or a profile's link">
            <details id="more-filters"><summary>More filters</summary><div class="fields">
            <div\(unlessAsked)><label for="answer">Answer</label><select id="answer"></select></div>
            <div\(unlessSeveralSenders)><label for="via">Sender</label><select id="via"></select></div>
            <div id="group-filter" hidden><label for="in-group">Group</label><select id="in-group"></select></div>
            <div><label for="flag">Remark</label><select id="flag"></select></div><div id="choices"></div></div>
            <label class="check"\(unlessAsked)><input id="changed" type="checkbox">\
            Only \(dataset.from == nil ? "answers" : "settings") that changed at the last check</label></details>
            <details id="more-columns"><summary>Columns</summary><div id="columns"></div></details></form>
            <div id="summary" class="summary"><p id="found" role="status"></p><p id="preparing"></p>\
            <button id="clear" type="button" class="plain" hidden>Clear the filters</button>
            <p id="all-rows" class="links">All rows: \
            <a href="\(path)/export?format=xlsx" download="\(dataset.name)-answers.xlsx">Download for Excel</a>
            <a href="\(path)/export?format=csv" download="\(dataset.name)-answers.csv">CSV</a></p></div>
            <div id="rows" class="wide" tabindex="0"></div>
            <div class="buttons"><button id="earlier" type="button" class="quiet">Previous</button>\
            <button id="later" type="button" class="quiet">Next</button><p id="note-saved" role="status"></p>
            <p class="links"><a data-format="xlsx" hidden></a><a data-format="csv" hidden></a>
            <a href="/dashboard/datasets?replace=\(dataset.name)">Load a corrected file</a></p></div></section>
            """
    }

    private static let counts: HTML = """
        <details id="counts" class="card" data-own hidden><summary>Answers by group</summary>
        <div class="fields"><div><label for="by">Count the matching rows by</label><select id="by"></select></div></div>
        <div id="groups" class="wide" tabindex="0"></div>
        <p id="overlap" class="note" hidden>An account is counted in each of its groups.</p></details>
        """

    /// `network.js` draws the picture.
    private static func network(_ progress: ProgressSections) -> HTML {
        let name: String = progress.dataset.name
        let path: String = "/v1/datasets/\(progress.dataset.name)"
        func downloads(_ query: String, suffix: String = "") -> HTML {
            """
            <a href="\(path)/graph?format=graphml\(query)" download="\(name)\(suffix).graphml">GraphML for Gephi</a>
            <a href="\(path)/graph?format=csv\(query)" download="\(name)-follows\(suffix).csv">CSV</a>
            """
        }
        let boxes: [HTML] = (progress.dataset.graphColumns ?? []).filter { !$0.isEmpty }.map {
            "<label class=\"check\"><input type=\"checkbox\" value=\"\($0)\"><bdi>\($0)</bdi></label>"
        }
        let columns: HTML = """
            <fieldset id="graph-columns" data-own\(boxes.isEmpty ? " hidden" : "")>\
            <legend>Your columns in the picture and the downloads</legend>\(boxes)</fieldset>
            """
        let content: HTML =
            progress.dataset.questions == ["dm"]
            ? "<p>This has not been asked yet.</p>"
            : """
            \(columns)<div id="picture" data-own data-path="\(path)" data-name="\(name)"></div>
            <p id="all-follows" class="links" data-own>Download all follows: \(downloads(""))</p>
            <p id="own-follows" class="links" data-own>Download only these accounts: \(downloads("&within=true", suffix: "-within"))
            <a href="\(path)/graph?format=html" download="\(name)-follows.html">This picture as a web page</a></p>
            \(progress.coverage)
            """
        let more: HTML =
            progress.dataset.questions.contains("followings")
            ? "" : "<div class=\"buttons\">\(progress.askForFollows)</div>"
        return "<section id=\"network\" class=\"card\"><h2>Who follows whom</h2>\(content)\(more)</section>"
    }

    private static let periods: KeyValuePairs<Int, String> = [
        0: "Never", 86_400: "Every day", 7 * 86_400: "Every week", 30 * 86_400: "Every 30 days",
    ]

    /// `changes.js` fills the table.
    private static func changes(_ progress: ProgressSections) -> HTML {
        let dataset: Dataset = progress.dataset
        let path: String = "/v1/datasets/\(dataset.name)"
        let every: Int = dataset.everySeconds ?? 0
        var choices: [(seconds: Int, label: String)] = periods.map { ($0, $1) }
        if !choices.contains(where: { $0.seconds == every }) {
            choices.append((every, "Every \(Wording.duration(seconds: Double(every)))"))
        }
        let options: [HTML] = choices.map {
            "<option value=\"\(String($0))\"\($0 == every ? " selected" : "")>\($1)</option>"
        }
        let last: HTML = "The last check began on \(HTML.time(dataset.lastCheckAt)) UTC."
        let next: HTML =
            dataset.nextRecheckAt.map { " The next begins on \(HTML.time($0)) UTC, if dmcheck is running." } ?? ""
        return """
            <section id="changes" class="card"><h2>What changed at the last check</h2><p id="checks" class="none">\(last)\(next)</p>
            <p class="note">\(progress.remarks)</p>\(groups(of: dataset))
            <div id="changed-rows" data-own data-path="\(path)" data-name="\(dataset.name)"></div>
            <form id="schedule" class="fields" data-own data-path="\(path)"><div><label for="every">Check again by itself</label>\
            <select id="every">\(options)</select></div><div class="buttons"><button class="quiet">Save</button></div></form>
            <p class="note">\(progress.costOfRecheck)</p></section>
            """
    }

    private static func groups(of dataset: Dataset) -> HTML {
        guard let source = dataset.source else { return "" }
        let groups: [Dataset.Group] = dataset.groups ?? []
        let areSeveral: Bool = groups.count > 1
        let read: HTML =
            dataset.sourceReadAt.map { " \(areSeveral ? "They were" : "It was") last read on \(HTML.time($0)) UTC." }
            ?? ""
        let stop: HTML = .button(
            "Stop reading \(areSeveral ? "them" : "it")", call: "PATCH /v1/datasets/\(dataset.name)",
            body: #"{"source":"none"}"#,
            asking: "Later checks will not look for new members, or for those who have left. All rows stay.",
            about: dataset.groupsInWords ?? "")
        func link(_ text: String, to address: String) -> HTML {
            "<a href=\"\(address)\" target=\"_blank\" rel=\"noreferrer\"><bdi>\(text)</bdi></a>"
        }
        let items: [HTML] = groups.map { group in
            let state: HTML =
                switch group.ending.flatMap(PrivateResults.Ending.init) {
                case .refused: .pill("could not be read", "bad")
                case .cutShort: .pill("cut short", "busy")
                case .whole, nil: ""
                }
            return "<li>\(link(group.title ?? group.source, to: group.source)) \(state)</li>"
        }
        let subject: HTML = areSeveral ? "these \(groups.count) groups" : link("the group", to: source)
        let list: HTML = areSeveral ? "<ol id=\"sources\">\(items)</ol>" : ""
        return """
            <p id="group" class="none">Each check reads \(subject) again, \
            and shows who is new and who has left.\(read)</p>\(list)<p>\(stop)</p>
            """
    }

    private static func duties(of dataset: Dataset) -> HTML {
        let delete: HTML = .button(
            "Delete this dataset", call: "DELETE /v1/datasets/\(dataset.name)", action: "delete", about: dataset.title)
        return """
            <section id="duties" class="card"><h2>Correct or remove</h2>\(DutyPages.removal)
            <p class="links"><a href="/dashboard/datasets?replace=\(dataset.name)">Replace the rows with a corrected file</a></p>
            <div class="buttons">\(delete)</div></section>
            """
    }
}
