import API
import Foundation
import Values

/// The page sections that show a dataset's progress, with remedies for waits and gaps.
struct ProgressSections {
    let dataset: Dataset
    let waits: DatasetWaits
    let setup: ConsoleSetup
    /// The cluster's first volunteers, if accounts wait.
    let volunteers: Page<Client>?
    let now: Timestamp
    /// See ``DatasetView/writable``; `nil` if it was not counted.
    var writable: Int?

    /// A volunteer holds no lease for a moment between two, so it counts as working for this long after a call.
    private static let presenceSeconds: Int = 15
    private static let namesShown: Int = 3
    private static let startButton: HTML = #"<button type="button" data-starts-checking>Check in this tab</button>"#

    private var path: String { "/v1/datasets/\(dataset.name)" }
    private var accountsOnX: Int { waits.byPlatform[Platform.x.rawValue] ?? 0 }

    /// The answer, and the rows that have none because they cannot be read. `answers.js` follows the link.
    var headline: HTML {
        let rows: String = PlainWords.count(dataset.invalid, "row has", "rows have")
        let unreadable: HTML =
            dataset.invalid == 0 ? "" : " <a id=\"unreadable\" href=\"?flags=invalid\">\(rows) no readable account.</a>"
        return "<p id=\"sentence\">\(sentence)\(unreadable)</p>"
    }

    /// The answer in one sentence. Accounts without a verdict are not counted as if they had refused.
    private var sentence: HTML {
        guard dataset.questions.contains(Question.dm.rawValue) else { return "" }
        // Senders matter only for accounts on Bluesky, so skip this if the dataset has none.
        if let counts = dataset.byCanWrite, accountsOnX < dataset.accounts { return sentence(for: counts) }
        let (open, known): (Int, Int) = (dataset.byVerdict["dm"] ?? 0, dataset.byVerdict.values.reduce(0, +))
        // The table shows an unconfirmed answer, with a remark.
        let isUnconfirmed: Bool = waits.waits.contains {
            [.unconfirmed, .disputed].contains(DatasetWaits.Reason(rawValue: $0.reason))
        }
        let answer: String = isUnconfirmed ? "confirmed answer" : "answer"
        guard known > 0 else { return "No account has its \(answer) yet." }
        let rest: HTML =
            known < dataset.accounts
            ? " <span>\(PlainWords.count(dataset.accounts - known, "more has", "more have")) no \(answer) yet.</span>"
            : ""
        return "<b>\(open) of \(known)</b> accept\(open == 1 ? "s" : "") messages from anybody.\(rest)"
    }

    private func sentence(for counts: Dataset.ByCanWrite) -> HTML {
        let known: Int = counts.yes + counts.no
        let unknown: Int = dataset.accounts - accountsOnX - known
        let yet: String = dataset.waiting > 0 ? " yet" : ""
        let onX: HTML =
            accountsOnX == 0
            ? ""
            : " <span>\(PlainWords.count(accountsOnX, "more is", "more are")) on X, with the answer for a stranger.</span>"
        guard known > 0 else { return "Whom you can write to is not known\(yet).\(onX)" }
        let rest: HTML = unknown > 0 ? " <span>For \(unknown) more it is not known\(yet).</span>" : ""
        let bound: String = writable == nil && counts.yes > 0 ? "at most " : ""
        let yes: Int = min(writable ?? counts.yes, counts.yes)
        let unsure: HTML =
            yes < counts.yes ? " <span>For \(counts.yes - yes) more the answer is not sure enough.</span>" : ""
        return "You can write to <b>\(bound)\(yes) of \(known)</b>.\(unsure)\(rest)\(onX)"
    }

    /// One line, while work runs. The page's scripts read its attributes, so it is also there when it is hidden.
    var line: HTML {
        """
        <section id="state" aria-label="Progress" data-waiting="\(String(dataset.waiting))" data-rows="\(String(dataset.rows))" \
        data-follows="\(String(dataset.coverage?.read ?? 0))" data-questions="\(dataset.questions.joined(separator: " "))" \
        data-senders="\(dataset.from?.joined(separator: " ") ?? "")" \
        data-group-read="\(dataset.sourceReadAt.map { Timestamp($0).text } ?? "")" \
        data-checked="\(Timestamp(dataset.lastCheckAt).text)"\(dataset.waiting > 0 ? "" : " hidden")>\
        \(figures)</section>
        """
    }

    private var figures: HTML {
        guard dataset.waiting > 0 else { return "" }
        let questions: [HTML] = dataset.parts.map { question, part in
            "<span>\(PlainWords.question(question)) \(part.done) of \(dataset.accounts)</span>"
        }
        let shown: [HTML] = questions.count > 1 ? questions : []
        let left: String = dataset.timeLeftSeconds.map(Self.roughly) ?? "not known yet"
        return """
            <span><b>\(dataset.shareAnswered)</b> done, \(dataset.waiting) waiting</span>\
            \(HTML.bar([("done", dataset.answered.count)], of: dataset.answered.total))\(shown)\
            <span id="time-left">Time left: \(left)</span>\(workers)\(offersTab ? Self.startButton : "")
            """
    }

    /// Who is at work in the cluster.
    private var workers: HTML {
        guard let volunteers else { return "" }
        // A client that only asks for work does not count while something holds the work back.
        let obstacles: [DatasetWaits.Reason] = [
            .noVolunteer, .noVouchedVolunteer, .paused, .noService, .coolDown, .throttled, .network,
        ]
        let isHeldBack = waits.waits.contains { obstacles.map(\.rawValue).contains($0.reason) }
        let recently: Date = now.adding(seconds: -Self.presenceSeconds).date
        let working: [Client] = volunteers.items.filter {
            let isAsking: Bool = !isHeldBack && $0.lastAccessAt > recently && !$0.isConfirmingNode
            return $0.state == "active" && ($0.statistics.bucketsHeld > 0 || isAsking)
        }
        let names: [String] = Set(working.map(\.name)).sorted()
        guard !names.isEmpty else { return "" }
        let shown: [HTML] = names.prefix(Self.namesShown).enumerated().map { "\($0 == 0 ? "" : ", ")<bdi>\($1)</bdi>" }
        let more: Int = names.count - shown.count
        let rest: String =
            volunteers.nextCursor != nil ? " and perhaps others" : more > 0 ? " and \(HTML.number(more)) more" : ""
        return "<span id=\"workers\">Working in the cluster: <a href=\"/dashboard/clients\">\(shown)\(rest)</a></span>"
    }

    /// Whether the line has the button that starts this tab. Some advice has that button itself.
    private var offersTab: Bool {
        !setup.hasOwnVolunteer && accountsOnX < dataset.accounts
            && !hasWait(for: [.noVolunteer, .noVouchedVolunteer, .unconfirmed, .disputed])
    }

    private func hasWait(for reasons: [DatasetWaits.Reason]) -> Bool {
        waits.waits.contains { $0.platform == Platform.bluesky.rawValue && reasons.map(\.rawValue).contains($0.reason) }
    }

    /// How much of each kind of list has been read.
    var coverage: HTML {
        let sentences: [String] = dataset.parts.compactMap { question, part in
            part.coverage.flatMap(Self.words).map { "\(PlainWords.question(question)) \($0)." }
        }
        return "<p id=\"coverage\" class=\"note\">\(sentences.joined(separator: " "))</p>"
    }

    private static func words(_ coverage: Dataset.Coverage) -> String? {
        guard coverage.expected + coverage.read > 0 else { return nil }
        return "\(HTML.number(coverage.read)) of \(HTML.number(coverage.expected)) follows read"
            + (coverage.hidden > 0 ? ", \(HTML.number(coverage.hidden)) hidden at their owners' wish" : "")
    }

    private static func roughly(_ seconds: Double) -> String {
        switch seconds {
        case ..<60: "under 1 min"
        case ..<7200: "about \(HTML.number(Int((seconds / 60).rounded()))) min"
        case ..<172_800: "about \(HTML.number(Int((seconds / 3600).rounded()))) hours"
        default: "about \(HTML.number(Int((min(seconds, 1e9) / 86_400).rounded()))) days"
        }
    }

    /// Remarks on the rows that this check has not looked up: reused answers and blocked accounts.
    var remarks: String {
        let notes: [String?] = [
            dataset.oldestReusedAt.map {
                "Answers from earlier checks: \(HTML.number(dataset.reused ?? 0)). The oldest is from \(Timestamp($0).text.prefix(10))."
            },
            dataset.blocked > 0 ? "Rows left out as blocked: \(HTML.number(dataset.blocked))." : nil,
        ]
        return notes.compactMap(\.self).joined(separator: " ")
    }

    // MARK: Advice

    var advice: HTML {
        let failed: HTML =
            dataset.failed == 0
            ? ""
            : Self.advice(
                "failures", "\(PlainWords.count(dataset.failed, "account", "accounts")) could not be checked.", retry)
        let unconfirmed: HTML =
            dataset.leftUnconfirmed.map {
                Self.advice(
                    "left-unconfirmed", Wording.leftUnconfirmed($0),
                    "<a href=\"/dashboard/clients\">Vouch for a volunteer</a>")
            } ?? ""
        return "<div id=\"waiting\">\(waits.waits.map(advice))\(skippedLists)\(unconfirmed)\(failed)</div>"
    }

    private static func advice(_ id: String, _ text: String, _ remedy: HTML = "") -> HTML {
        "<div id=\"\(id)\" class=\"advice\"><p>\(text)</p>\(remedy)</div>"
    }

    private func advice(for wait: DatasetWaits.Wait) -> HTML {
        let platform: Platform = Platform(rawValue: wait.platform) ?? .bluesky
        let id: String = "\(wait.reason)-\(wait.service ?? wait.platform)"
        let who: String =
            "\(PlainWords.count(wait.accounts, "account", "accounts")) on \(platform.definition.title) "
            + (wait.accounts == 1 ? "waits" : "wait")
        let question: String = PlainWords.service(wait.service ?? "")
        let client: String = wait.client ?? ""
        let end: String =
            wait.until.map { String(Timestamp($0).text.prefix(19)).replacing("T", with: " ") + " UTC" } ?? ""
        switch DatasetWaits.Reason(rawValue: wait.reason) {
        case .coolDown:
            let givenBack: String =
                "A volunteer has given accounts back. During a cool-down, it cannot take them again until \(end). "
                + "To go on now, start another volunteer, or vouch for this one if it is still running and you trust it."
            return Self.advice(
                id, "\(who). \(wait.text ?? givenBack)",
                "<a href=\"/dashboard/clients/\(client)\">Show the volunteer</a>")
        case .throttled:
            return Self.advice(
                id, "\(who). A volunteer is throttled, and gets no work until \(end). To end that now, reinstate it.",
                .button("Reinstate", call: "POST /v1/clients/\(client)/reinstate", about: "volunteer \(client)"))
        case .network: return Self.advice(id, "\(who). \(wait.text ?? "")")
        case .noVolunteer where platform == .x:
            // Reading lists costs more than looking up their owners, but `--limit` still bounds the total cost.
            return """
                <div id="\(id)" class="advice"><p>\(who). X charges \(PlainWords.price(of: 1, on: .x)) for each account that is \
                read, also in a list. These commands read at most \(wait.accounts), for at most \
                \(PlainWords.price(of: wait.accounts, on: .x))\(dataset.questions == ["dm"] ? "" : "; lists need a higher limit"). \
                Run them on the computer where dmcheck runs:</p>
                \(commandsForX(limit: wait.accounts))</div>
                """
        case .noVolunteer where setup.hasOwnVolunteer:
            return Self.advice(
                id, "\(who) for this computer. If that lasts, it cannot reach Bluesky.", Self.startButton)
        case .noVolunteer: return Self.advice(id, "\(who), and nobody is checking them now.", Self.startButton)
        case .paused:
            let resume: HTML = .button(
                "Resume", call: "POST /v1/services/\(wait.service ?? "")/resume", about: question)
            return Self.advice(id, "\(who), because “\(question)” is paused.", resume)
        case .noService: return Self.advice(id, "\(who), but “\(question)” has been turned off permanently.")
        case .unconfirmed, .disputed: return confirmationAdvice(id, who, for: wait, on: platform)
        case .quarantined:
            return Self.advice(
                id, "Some volunteers were quarantined, and get no work.",
                "<a href=\"/dashboard/clients?state=quarantined\">Show them</a>")
        case .behind: return Self.advice(id, "\(who), while other lists are being checked too.")
        case .noVouchedVolunteer where setup.hasOwnVolunteer:
            return Self.advice(
                id, "This computer has yet to read \(privateWork). If that lasts, it cannot reach Bluesky.",
                Self.startButton)
        case .noVouchedVolunteer:
            return Self.advice(
                id, "Only this tab, or a volunteer that you vouch for, may read \(privateWork). None is at work now.",
                Self.startButton)
        case .sender:
            // Keep only the cause. The rest of the node's text is advice for the command line.
            let fault: Substring = (wait.text ?? "").split(separator: " Name other senders").first ?? ""
            return Self.advice(
                id, String(fault), #"<button type="button" data-changes-senders>Change who will write</button>"#)
        // Each of several groups can have one, so it has no id.
        case .source: return "<div class=\"advice\"><p>\(wait.text ?? "")</p></div>"
        case nil: return ""
        }
    }

    private func commandsForX(limit: Int) -> HTML {
        let folder: String = setup.dataFolder.map { " --data \($0.shellWord)" } ?? ""
        return """
            <pre>dmcheck login x --client-id ID --checker-token-file x.token
            dmcheck work --checker x --checker-token-file x.token --limit \(String(limit))\(folder)</pre>\(StartForm.termsOfX)
            """
    }

    private func confirmationAdvice(_ id: String, _ who: String, for wait: DatasetWaits.Wait, on platform: Platform)
        -> HTML
    {
        let isDisputed: Bool = wait.reason == DatasetWaits.Reason.disputed.rawValue
        let hasNode: Bool = volunteers?.items.contains { $0.isConfirmingNode && $0.state == "active" } == true
        if platform == .bluesky, hasNode, wait.needsOperator != true, wait.text == nil {
            let task: String =
                isDisputed ? "decides where volunteers disagree" : "repeats a new volunteer's first look-ups"
            return Self.advice(id, "\(who) for the node, which \(task). You need not do anything.")
        }

        let cause: String =
            isDisputed
            ? "\(who) for a third volunteer, because two disagree."
            : "\(who) for a second volunteer to confirm an answer. “All” shows it meanwhile."
        var sentences: [String] = [cause] + [wait.text].compactMap(\.self)
        let tab: HTML = platform == .bluesky ? Self.startButton : ""
        guard let client = wait.client else {
            guard platform == .x, wait.needsOperator == true else {
                return Self.advice(id, sentences.joined(separator: " "), tab)
            }
            let accounts: Int = waits.waits.filter { $0.needsOperator == true && $0.platform == wait.platform }.reduce(
                0
            ) { $0 + $1.accounts }
            sentences.append(
                "Invite another volunteer, or decide them yourself with these commands, for at most \(PlainWords.price(of: accounts, on: .x))."
            )
            let invite: HTML = "<a href=\"/dashboard/clients#inviting\">Invite a volunteer</a>"
            return Self.advice(id, sentences.joined(separator: " "), "\(invite)\(commandsForX(limit: accounts))")
        }

        let name: String = volunteers?.items.first { $0.id == client }?.name ?? "volunteer \(client)"
        sentences.append(
            "If you trust “\(name)”, press Vouch (or run dmcheck client vouch \(client)). The answers then count, without "
                + "another look-up.")
        let vouch: HTML = .button(
            "Vouch", call: "POST /v1/clients/\(client)/vouch",
            asking:
                "All answers of “\(name)” will count at once, and that volunteer may read who follows or blocks you.",
            about: name)
        return Self.advice(id, sentences.joined(separator: " "), "\(vouch)\(tab)")
    }

    private var privateWork: String {
        let parts: [String?] = [
            dataset.from.map { _ in "who follows or blocks you" }, dataset.groupsInWords,
        ]
        return parts.compactMap(\.self).joined(separator: " and ")
    }

    private var skippedLists: HTML {
        guard let coverage = dataset.coverage, coverage.skippedLists > 0 else { return "" }
        let limit: Int = dataset.maxConnections ?? 0
        let missing: Int = max(0, coverage.expected - coverage.read - coverage.hidden)
        let cost: String =
            accountsOnX > 0 ? " On X that can cost \(PlainWords.price(of: missing, on: .x))." : " That is free."
        // Lists that are still waiting may be too long as well, so no upper bound for the price can be given yet.
        let isCostOpen: Bool = accountsOnX > 0 && dataset.waiting > 0
        let button: HTML = .button(
            "Read the skipped lists", call: "PATCH \(path)", body: #"{"maxConnections":\#(CommonLimits.longestList)}"#,
            asking:
                "Up to \(HTML.number(missing)) more follows are read.\(cost) Later checks read such long lists too.",
            about: dataset.title)
        return Self.advice(
            "skipped",
            "\(PlainWords.count(coverage.skippedLists, "list was", "lists were")) skipped as longer than \(HTML.number(limit)), "
                + "so follows are missing.", limit < CommonLimits.longestList && !isCostOpen ? button : "")
    }

    // MARK: More work

    var recheck: HTML {
        .button(
            "Check again", call: "POST \(path)/rechecks", action: "recheck", asking: recheckQuestion,
            about: dataset.title)
    }

    /// The button that retries failed accounts. It sets the dataset's questions again, which queues only accounts
    /// without an answer.
    private var retry: HTML {
        .button(
            "Try them again", call: "PATCH \(path)", body: #"{"ask":"\#(dataset.questions.joined(separator: ","))"}"#,
            about: dataset.title)
    }

    private var recheckQuestion: String {
        "Every account of “\(dataset.title)” is looked up again. The answers stay until new ones come.\(costOfRecheck)"
    }

    var costOfRecheck: String {
        guard accountsOnX > 0 else { return "" }
        return " X charges \(PlainWords.price(of: accountsOnX, on: .x)) for each check"
            + (dataset.questions == ["dm"] ? "." : ", and more for the lists.")
    }

    var askForFollows: HTML {
        let cost: String =
            accountsOnX > 0 ? "X charges \(PlainWords.price(of: 1, on: .x)) for each follow." : "That is free."
        return .button(
            "Find out whom they follow", call: "PATCH \(path)", body: #"{"ask":"followings"}"#,
            asking: "The follows of every account are read, which takes longer than the first check. \(cost)",
            about: dataset.title)
    }
}

extension Dataset {
    /// The progress of each question. During an upgrade the cluster has no counts by question, so the dataset's totals
    /// are used for each.
    fileprivate var parts: [(question: String, part: QuestionProgress)] {
        questions.map { name in (name, Question(rawValue: name).flatMap { byQuestion?[$0] } ?? whole) }
    }

    /// With senders, an account is not done without its ties, which the counts by question leave out.
    fileprivate var whole: QuestionProgress { .with { ($0.done, $0.failed, $0.waiting) = (done, failed, waiting) } }

    /// A corrected file begins a check too.
    var lastCheckAt: Date { recheckedAt ?? createdAt }

    /// `nil` if the dataset has no source.
    var groupsInWords: String? { source.map { _ in (sources?.count ?? 1) > 1 ? "the groups" : "the group" } }

    /// Without senders, the answer to each question counts by itself.
    fileprivate var answered: (count: Int, total: Int) {
        guard from == nil else { return (done, accounts) }
        return (parts.reduce(0) { $0 + $1.part.done }, accounts * questions.count)
    }

    var shareAnswered: String { HTML.percent(answered.count, of: answered.total) }
}
