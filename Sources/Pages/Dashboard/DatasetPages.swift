import API
import Foundation
import HTTPServer
import Values

/// The list of datasets with the form for a new one, and the page of one dataset.
struct DatasetPages {
    let visit: Visit

    /// The section of the overview.
    func summary() async throws -> HTML {
        guard visit.source.isSignedIn else {
            return .section("Datasets", #"<p><a href="/signin">Sign in</a> to see and add datasets.</p>"#)
        }
        let list: HTML = try await visit.ifAvailable {
            let datasets: [Dataset] = try await visit.ask(.datasets.asking("limit", Visit.rows)).items
            return datasets.isEmpty ? .note("There is none yet.") : Self.table(datasets)
        }
        return .section(
            "Datasets", "\(list)<p class=\"links\"><a href=\"/dashboard/datasets\">Add a spreadsheet</a></p>")
    }

    func all() async throws -> DashboardPage {
        guard visit.source.isSignedIn else { throw HTTPProblem.unauthenticated }
        let list: HTML = try await visit.paged("Your datasets", .datasets, cursor: "datasets", table: Self.table)
        return DashboardPage(title: "Datasets", sections: [Self.upload, list])
    }

    func dataset(_ name: DatasetName, bluesky: WebAddress) async throws -> DashboardPage {
        guard visit.source.isSignedIn else { throw HTTPProblem.unauthenticated }
        let dataset: Dataset = try await visit.ask(.dataset(name.text))
        let path: String = "/v1/datasets/\(dataset.name)"
        let ending: [HTML] = [
            .button("Check again", call: "POST \(path)/rechecks", action: "recheck", about: dataset.title),
            .button("Delete", call: "DELETE \(path)", action: "delete", about: dataset.title),
        ]
        return DashboardPage(
            title: dataset.title, labels: dataset.questions.map { .pill(Self.label(of: $0), "") },
            sections: [
                dataset.about.isEmpty ? "" : "<p class=\"lead\">\(dataset.about)</p>", Self.progress(of: dataset),
                Self.curve(since: dataset.createdAt), Self.waiting(dataset), Self.checking(at: bluesky),
                try await InviteSections(visit: visit).form(), Self.answers(of: dataset),
                "<div id=\"ending\" class=\"buttons\">\(ending)</div>",
            ])
    }

    private static let questions: KeyValuePairs<String, String> = [
        "dm": "Accepts messages?", "followings": "Follows whom?", "followers": "Followed by whom?",
    ]

    private static func label(of question: String) -> String {
        questions.first { $0.key == question }?.value ?? question
    }

    private static func table(_ datasets: [Dataset]) -> HTML {
        .table(["dataset", "accounts", "answered", "accept messages", "added"], datasets, id: { "dataset-\($0.name)" })
        {
            [
                "<a href=\"/dashboard/datasets/\($0.name)\">\($0.title.isEmpty ? $0.name : $0.title)</a>",
                "\($0.accounts)",
                "\(HTML.percent($0.done, of: $0.accounts))",
                $0.questions.contains("dm") ? "\($0.byVerdict["dm"] ?? 0)" : "–",
                .time($0.createdAt),
            ]
        }
    }

    // MARK: A new dataset

    /// `upload.js` fills the preview.
    private static var upload: HTML {
        let choices: [HTML] = questions.map { name, label in
            "<label class=\"check\"><input type=\"checkbox\" name=\"ask\" value=\"\(name)\"\(name == "dm" ? " checked" : "")>\(label)</label>"
        }
        return """
            <section id="upload" class="card" data-own><h2>Add a spreadsheet</h2><form id="upload-form">
            <label id="drop" for="file">Drop a file here, or choose one. It needs a column of handles, ids or profile addresses.
            <input id="file" type="file"></label>
            <p id="reading" role="status" class="note">Excel (.xlsx), CSV, TSV or JSON. Only operators see its columns.</p>
            <div id="sheets" hidden><label for="sheet">Sheet, if not the first</label><input id="sheet" type="text"></div>
            <div id="encodings" hidden><label for="encoding">Encoding, such as Windows-1250</label><input id="encoding" type="text"></div>
            <div id="preview" hidden><div class="fields">
            <div><label for="column">Column of accounts</label><select id="column" required></select></div>
            <div><label for="id-column">Column of their ids</label><select id="id-column"></select></div>
            <div><label for="title">Title</label><input id="title" type="text" maxlength="200" required></div></div>
            <ul id="findings" class="note"></ul>
            <div id="first-rows" class="wide" tabindex="0"></div>
            <fieldset><legend>Questions</legend>\(choices)</fieldset>
            <div class="buttons"><button id="start">Start</button></div></div></form></section>
            """
    }

    // MARK: One dataset

    private static func progress(of dataset: Dataset) -> HTML {
        let parts: [(colour: String, count: Int)] = [("done", dataset.done), ("failed", dataset.failed)]
        let others: [(Int, String)] = [
            (dataset.waiting, "waiting"), (dataset.failed, "failed"), (dataset.invalid, "without an account"),
            (dataset.blocked, "blocked"),
        ]
        let notes: String = others.filter { $0.0 > 0 }.map { "\(HTML.number($0)) \($1)" }.joined(separator: ", ")
        let verdicts: HTML = .shares(
            Values.Verdict.allCases.map { ($0.name, dataset.byVerdict[$0.name] ?? 0, "done") },
            of: dataset.byVerdict.values.reduce(0, +))
        return """
            <section id="state" class="card half" data-waiting="\(String(dataset.waiting))" \
            data-seconds="\(dataset.timeLeftSeconds.map { String(Int($0)) } ?? "")"><h2>Progress</h2>
            <p class="share"><b>\(HTML.percent(dataset.done, of: dataset.accounts))</b> \(dataset.done) of \(dataset.accounts) accounts</p>
            \(HTML.bar(parts, of: dataset.accounts))<p class="note">\(notes)</p>\(dataset.byVerdict.isEmpty ? "" : verdicts)\(details(of: dataset))</section>
            """
    }

    /// What is done for each question, and what is old or was not read.
    private static func details(of dataset: Dataset) -> [HTML] {
        var lines: [String] = dataset.questionLines.map { "\(label(of: $0.question)) \($0.text)." }
        if let count = dataset.reused, let oldest = dataset.oldestReusedAt {
            lines.append(
                "Answers from earlier checks: \(count). The oldest is from \(Timestamp(oldest).text.prefix(10)).")
        }
        return (lines + [dataset.skippedListsAdvice].compactMap(\.self)).map { "<p class=\"note\">\($0)</p>" }
    }

    private static func curve(since: Date) -> HTML {
        """
        <section id="history" class="card half" data-own data-since="\(Timestamp(since).text)"><h2>Checks over time</h2>
        <p class="share">Time left: <span id="time-left">–</span></p><p id="no-curve" class="note">The curve begins with the first result.</p>
        <div id="curve" role="img" hidden><div class="axis values"><span id="curve-top"></span><span id="curve-middle"></span><span>0</span></div>
        <svg viewBox="0 0 100 100" preserveAspectRatio="none"><path class="grid" d="M0 0H100M0 50H100M0 100H100"/>\
        <polygon id="curve-area"/><polyline id="curve-line"/></svg>
        <div class="axis times"><span id="curve-start"></span><span id="curve-end"></span></div></div>
        <p class="note">The curve counts all work of the cluster since this dataset was added.</p></section>
        """
    }

    private static func waiting(_ dataset: Dataset) -> HTML {
        let reasons: [HTML] = dataset.waitingFor.map { "<p>\($0)</p>" }
        let hint: HTML = .note(
            "You need no terminal for Bluesky: check in this tab, or invite friends. Vouching and sampling are under Volunteers."
        )
        return reasons.isEmpty
            ? "" : "<section id=\"waiting\" class=\"card\"><h2>Why it waits</h2>\(reasons)\(hint)</section>"
    }

    private static func checking(at bluesky: WebAddress) -> HTML {
        """
        <section id="checking" class="card half" data-own data-bluesky="\(bluesky.base)"><h2>Check in this tab</h2>
        <p>This browser looks Bluesky accounts up, for all datasets, while the page is open. It is vouched for while it works.</p>
        <div class="buttons"><button id="check" type="button">Start checking</button></div>
        <p id="status" role="status" data-state="stopped">Nothing is checked until you start.</p></section>
        """
    }

    /// `answers.js` fills the table.
    private static func answers(of dataset: Dataset) -> HTML {
        let path: String = "/v1/datasets/\(dataset.name)"
        let options: [HTML] = Values.Verdict.allCases.filter { $0 != .listed && $0 != .skipped }.map {
            "<option>\($0.name)</option>"
        }
        let filters: HTML = """
            <div><label for="only">Verdict</label><select id="only"><option value="">any</option>\(options)</select></div>
            <label class="check"><input id="changed" type="checkbox">Only those that have changed</label>
            """
        let graph: HTML = """
            <a href="\(path)/graph?format=graphml" download="\(dataset.name).graphml">Graph (GraphML)</a>
            <a href="\(path)/graph?format=csv" download="\(dataset.name)-follows.csv">Follows (CSV)</a>
            """
        return """
            <section id="answers" class="card" data-own data-path="\(path)"><h2>Answers</h2>
            <form id="filter" class="fields" role="search"><div><label for="search">Search your columns</label>\
            <input id="search" type="search" maxlength="200"></div>\(dataset.questions.contains("dm") ? filters : "")</form>
            <p class="links">Download: <a data-format="xlsx" href="\(path)/export?format=xlsx" download="\(dataset.name)-answers.xlsx">Table (Excel)</a>
            <a data-format="csv" href="\(path)/export?format=csv" download="\(dataset.name)-answers.csv">Table (CSV)</a>
            \(dataset.questions == ["dm"] ? "" : graph)</p>
            <p id="found" role="status" class="note"></p><div id="rows" class="wide" tabindex="0"></div>
            <div class="buttons"><button id="earlier" type="button" class="quiet">Previous</button>\
            <button id="later" type="button" class="quiet">Next</button></div></section>
            """
    }
}
