import ArgumentParser
import CheckClient
import CommandIO
import Datasets
import Foundation
import Tables

import enum Values.Question

struct UsersAddCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "add", abstract: "Add users from a file of any length, or by name.",
        discussion: """
            FILE is a table (CSV, TSV or .xlsx), JSON, a plain list of names, or the output of "dmcheck export", also \
            gzipped. The column of accounts is found by its heading and its cells; if it is unclear, nothing is added \
            until you give --column. Other columns are ignored, except one with account ids. A row may have \
            only an id. Users are marked for a \
            check only if you give --mark, --ask, --service or --priority.

            With --known, you add users whose verdict you already know. They are mixed into buckets, to measure how \
            reliable the clients are. "--known dm" gives all users of the list that verdict. "--known verdict" reads \
            each user's verdict from the column or field named verdict.
            """.withUnbrokenCommands)

    @Argument(help: "A file of accounts; - for standard input.", completion: .file())
    var file: String?

    @Option(help: ArgumentHelp("A user by name, by DID or as id:ID; may be repeated.", valueName: "name"))
    var user: [String] = []

    @Option(help: "csv or ndjson (detected from the contents).", completion: .list(["csv", "ndjson"]))
    var format: StreamFormat?

    @Option(help: ArgumentHelp("The column of accounts: its heading, or its number from 1.", valueName: "heading"))
    var column: String?

    @Option(help: ArgumentHelp("The column of the accounts' ids.", valueName: "heading|number|none"))
    var idColumn: String?

    @Option(help: ArgumentHelp("The sheet of a workbook (default: the first).", valueName: "name"))
    var sheet: String?

    @Option(help: ArgumentHelp("The row that has the headings (default: detected).", valueName: "number|none"))
    var headerRow: String?

    @Flag(help: "Mark the users for a check: whether they accept direct messages.")
    var mark = false

    @Flag(help: "Correct stored account ids that differ from the list's, and recheck those users.")
    var replaceIds = false

    @Option(
        help: ArgumentHelp(
            "Add known answers instead of users to check: one verdict for all rows, or \"verdict\" to read that column.",
            valueName: "verdict"))
    var known: KnownImport.Source?

    @OptionGroup var questions: UsersCommand.Questions
    @OptionGroup var lane: UsersCommand.Lane
    @OptionGroup var cluster: ClusterOptions

    private var choices: ReadingChoices {
        ReadingChoices(column: column, idColumn: idColumn, sheet: sheet, headerRow: headerRow)
    }

    func validate() throws {
        try choices.validate()
        guard (file == nil) != user.isEmpty else {
            throw ValidationError("Give either a FILE or --user NAME.")
        }
        if file == nil, column != nil || sheet != nil { throw ValidationError("--column and --sheet need a FILE.") }
        if file == nil, idColumn != nil { throw ValidationError("--id-column needs a FILE.") }
        if file == nil, headerRow != nil { throw ValidationError("--header-row needs a FILE.") }
        if known != nil, mark || replaceIds || lane.priority != nil || questions.ask != nil {
            throw ValidationError("--known cannot be combined with --mark, --ask, --priority or --replace-ids.")
        }
        if known == .column, file == nil { throw ValidationError("With --user, give the verdict itself: --known dm.") }
        try questions.validate(with: lane)
    }

    func run() async throws {
        let source = file.map {
            UserFile(path: $0, choices: choices, isNDJSON: format == .ndjson, takesIDs: known == nil)
        }
        if let known {
            let list = if let source { try await KnownImport(source, known) } else { KnownImport(names: user, known) }
            return try await list.send(service: lane.service, cluster)
        }
        // A priority alone marks for `dm`.
        let marking: Mark? = Mark(
            service: lane.service, ask: questions.ask, priority: lane.priority ?? (mark ? "normal" : nil)
        ).unlessEmpty
        let upload = try await cluster.connected { client in
            var upload = UserUpload(client, mark: marking, replacesIDs: replaceIds)
            if let source { try await upload.add(source) } else { try await upload.add(names: user) }
            return upload
        }
        Terminal.output(cluster.json ? try upload.outcome.line : text(upload, isMarking: marking != nil))
        try upload.outcome.requireUsers()
        let warnings = await CrawlWarnings(cluster: cluster).aboutSeedsWithoutName(
            upload.usersWithoutName, service: lane.service, ask: questions.ask)
        for warning in warnings { Terminal.printError("dmcheck: \(warning)") }
        if wereAllChecked(upload.outcome) {
            let question =
                lane.service.map { " --service \($0)" } ?? questions.ask.map { " --ask \($0.shellWord)" } ?? ""
            let mayCrawl: Bool = lane.service != nil || questions.ask?.contains("follow") == true
            let notice =
                "every account was checked before, so nothing will happen; to check again what is older than 20 days, run "
                + cluster.advice("users recheck --older-than 20d\(question)")
                + (mayCrawl
                    ? "; to continue a crawl, run \(cluster.advice("service discover NAME")), and for next month's add --older-than 20d"
                    : "")
            if cluster.json { Terminal.printError("dmcheck: \(notice)") } else { Terminal.output(notice) }
        }
    }

    private func wereAllChecked(_ outcome: ImportOutcome) -> Bool {
        let tasksPerUser = questions.ask.flatMap(Question.list)?.count ?? 1
        return outcome.added == 0
            && outcome.checkedBefore == (outcome.existing - (outcome.unsuitableCount ?? 0)) * tasksPerUser
    }

    private func text(_ upload: UserUpload, isMarking: Bool) -> String {
        let outcome = upload.outcome
        var facts = [
            (name: "added", value: "\(outcome.added)"), (name: "existing", value: "\(outcome.existing)"),
            (name: "marked", value: "\(outcome.marked)"), (name: "invalid", value: "\(outcome.invalidCount)"),
        ]
        if let layout = upload.layout {
            facts += [("column", layout.chosenColumn)] + FileReading(layout.notes).sourceFacts
        }
        if !isMarking, outcome.added > 0 {
            facts.append(("", "only marked users are checked; to mark these, \(repeating(with: "--mark"))"))
        }
        if let count = outcome.unsuitableCount, count > 0 {
            facts.append(("unsuitable", "\(count) of another platform than the service's: stored, but not marked"))
            let advice =
                if lane.service != nil {
                    "to mark them, add the list again with a service of their platform; \"dmcheck service list\" has all"
                } else {
                    "their platform has no service for the question; see \"dmcheck service list\""
                }
            facts.append(("", advice))
        }
        for row in outcome.invalid { facts.append(("line \(row.line)", "\(row.reason): \(row.value ?? "")")) }
        if !replaceIds, outcome.invalid.contains(where: { $0.reason == "accountMismatch" }) {
            facts.append(("", "another account id is stored; if the list is right, add it again with --replace-ids"))
        }
        return TextTable.facts(facts)
    }

    /// Advice to run this command again with another option.
    private func repeating(with option: String) -> String {
        let words: [String] = CommandLine.arguments.dropFirst().map(\.shellWord)
        guard file.map({ UserFile(path: $0).isRegular }) ?? true, !words.contains("--") else {
            return "add the same list again with \(option)"
        }
        return "add them again: dmcheck \(words.joined(separator: " ")) \(option)"
    }
}

extension ImportOutcome {
    /// Fails for a list without valid rows, so that a script does not continue as if users had been added.
    func requireUsers() throws(CommandFailure) {
        guard added + existing == 0 else { return }
        guard let first = invalid.first else { throw CommandFailure("no user was added: the list has none") }
        throw CommandFailure(
            "no user was added: invalid rows: \(invalidCount), the first on line \(first.line) "
                + "(\(first.reason)); correct the list and add it again")
    }
}

extension StreamFormat: ExpressibleByArgument {}
