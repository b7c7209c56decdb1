import ArgumentParser
import CheckClient
import CommandIO
import Datasets
import LocalCheck
import ShardMessages
import Tables
import Values

struct CheckCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "check", abstract: "Check the accounts of a spreadsheet or a link, and get a table of answers.",
        discussion: """
            dmcheck check --from you.bsky.social -o followers.csv
            dmcheck check --from you.bsky.social --update followers.csv
            dmcheck check press.xlsx --from you.bsky.social --only canWrite -o today.xlsx
            dmcheck check people.csv -o answers.csv
            dmcheck check people.csv --column Twitter --column Bluesky -o people.csv
            dmcheck check people.xlsx --ask dm,followings -o all.xlsx --graph net.graphml
            dmcheck check https://bsky.app/starter-pack/NAME/KEY -o people.xlsx
            dmcheck check https://bsky.app/profile/NAME/followers --only dm
            dmcheck check go.bsky.app/CODE bsky.app/profile/NAME/follows --except asked.csv
            dmcheck check @eff.org @nature.com --details

            The verdict is the answer for a stranger: dm if anybody can write to the account, and non_dm if not. With \
            --from, canWrite is the answer for you. Many accounts accept messages only from people they follow, so \
            canWrite can be yes although the verdict is non_dm. If somebody asks you to stop, type doNotContact into \
            the flags column of their row. Later checks of that table keep the flag, and set canWrite to no. To leave \
            them out of another list, name them with --except. When you write to somebody, type the date into a \
            column contactedAt. Then --not-contacted leaves those people out too. If your file has such records \
            under its own headings, name them with --refused and --contacted-column.

            It needs no node and no set-up. Bluesky accounts need nothing. Accounts on X need a token ("dmcheck login \
            x"), and X charges 0.01 USD for each account that it returns, including each entry of a follow list. The \
            app owner's own followers and follows cost 0.001 USD each.

            After an interruption, the same command goes on where it stopped. Its work is kept for 7 days in \
            $XDG_STATE_HOME/dmcheck (~/.local/state/dmcheck), and removed when all is answered.

            Exit: 0 every account has its answer; 1 some are flagged notChecked or failed, a group was read only in \
            part, or no output was written; 2 wrong usage.
            """.withUnbrokenCommands)

    @OptionGroup var source: DatasetSource
    @OptionGroup(title: DatasetSource.Asking.title) var verdicts: VerdictChoice
    @OptionGroup(title: DatasetSource.Asking.title) var writing: Writing
    @OptionGroup(title: "Checking again") var again: Repeating
    @OptionGroup(title: "Who follows whom") var follows: Follows

    struct Writing: ParsableArguments {
        @Option(
            name: .shortAndLong,
            help: ArgumentHelp(
                "The answer table: .csv, .tsv, .ndjson or .xlsx (default: CSV on standard output).", valueName: "file"),
            completion: .file())
        var output: String?

        @Option(
            help: ArgumentHelp(
                "Leave out the accounts of this file or group. It may be repeated.", valueName: "file|link"),
            completion: .file())
        var except: [String] = []

        @Flag(
            help: """
                Leave out those who have a contactedAt or contacted, or are marked doNotContact or contactedElsewhere, \
                and list each account once.
                """)
        var notContacted: Bool = false

        @Flag(help: "Write a copy of the input file with the answers added. Implied if -o names the input.")
        var likeInput: Bool = false

        @Flag(help: "Print the summary as JSON. Without -o, write the table as NDJSON.")
        var json: Bool = false
    }

    struct Repeating: ParsableArguments {
        @Option(
            help: ArgumentHelp(
                "Update this answer table: read its groups again, and flag who is new and who has left.",
                valueName: "file"), completion: .file())
        var update: String?

        @Flag(
            help: """
                Replace the file of -o or --graph even if your work in it is lost. With --update, update the table even \
                if it seems to belong to other groups or senders.
                """)
        var force: Bool = false

        @Option(help: ArgumentHelp("Keep earlier answers that are younger than this: 12h, 30d.", valueName: "age"))
        var maxAge: LengthOfTime?

        @Flag(help: "Forget the work of earlier runs on this file or group.")
        var fresh: Bool = false
    }

    struct Follows: ParsableArguments {
        @Option(
            help: ArgumentHelp(
                "Who follows whom: .graphml, .html for a picture, or .csv for the edges.", valueName: "file"),
            completion: .file()
        )
        var graph: String?

        @OptionGroup var columns: GraphColumnChoice

        @Flag(help: "Keep only the file's own accounts in the graph.")
        var within: Bool = false

        @Option(
            help: ArgumentHelp(
                "For a .graphml or .csv graph, also read the lists of the accounts found, up to n steps away.",
                valueName: "n"))
        var depth: Int = 0

        @Option(help: ArgumentHelp("Skip lists longer than this, and flag them listSkipped.", valueName: "n"))
        var maxConnections: Int = CommonLimits.datasetMaxConnections
    }

    private static let deepest: Int = 100

    private func plan() throws -> CheckPlan {
        var plan = CheckPlan(try source.options())
        do {
            plan.source.exceptions = try writing.except.map { text throws(WrongUsage) in try RowSource(text, []) }
        } catch {
            throw ValidationError("--except: \(error.message)")
        }
        plan.output = writing.output
        plan.likeInput = writing.likeInput
        plan.update = again.update
        plan.force = again.force
        plan.maxAgeSeconds = again.maxAge?.seconds
        plan.filter = verdicts.filter
        plan.filter.notContacted = writing.notContacted
        if plan.filter.leavesRowsOut { plan.source.choices.recordUse = plan.filter.isWorkList ? .workList : .records }
        plan.source.needsContacts = writing.notContacted && writing.except.isEmpty
        plan.graph = follows.graph
        plan.graphColumns = follows.columns.headings
        plan.within = follows.within
        plan.depth = follows.depth
        plan.maxConnections = follows.maxConnections
        plan.fresh = again.fresh
        plan.json = writing.json
        // A copy of the input may have any ending that the input has.
        if !plan.isLikeInput {
            plan.tableFormat = try .chosen(for: writing.output, option: "-o", usual: writing.json ? .ndjson : .csv)
        }
        plan.graphFormat = try .chosen(for: follows.graph, option: "--graph", usual: .graphml)
        return plan
    }

    func validate() throws {
        let plan: CheckPlan = try plan()
        let writesOverInput: Bool = plan.writesOverInput
        if again.update == nil { try source.requireFileForChoices() }
        let rows: RowSource = try source.rows
        let isUpdate: Bool = again.update != nil
        let asksForLists: Bool = source.questions.contains { $0 != .dm }
        let filters: Bool = plan.filter.leavesRowsOut
        let filter: String = verdicts.only == nil ? "--not-contacted" : "--only"
        let faults: [(applies: Bool, message: String)] = [
            (
                isUpdate && (rows.isFile || rows.isNames),
                "--update needs the address of a group, or --from and no file."
            ),
            (isUpdate && filters, "\(filter) would lose rows of the table; filter it after --update."),
            (
                isUpdate && writing.output != nil || again.update == "-",
                "--update writes into the file that it names, and takes no -o."
            ),
            (
                isUpdate && source.idColumn != nil,
                "--update matches rows by the column accountID; leave --id-column out."
            ),
            (
                source.columns.count > 1 && (isUpdate || follows.graph != nil || source.idColumn != nil),
                "--update, --graph and --id-column work with one --column only. Check each column in a run of its own."
            ),
            (
                !writing.except.isEmpty && (isUpdate || plan.isLikeInput),
                "--except leaves rows out, and --update, --like-input and an -o that names the input keep them all; "
                    + "write a new table with -o."
            ),
            (
                writing.except.contains { path in
                    path != "-" && [writing.output, follows.graph].contains { OutputFile.isSameFile(path, $0 ?? "-") }
                }, "A file of --except would be overwritten; give -o and --graph other files."
            ),
            (([source.file] + writing.except).count { $0 == "-" } > 1, "Standard input can be read only once."),
            (
                plan.source.exceptedGroups.contains { $0.platform != rows.groups?.platform ?? $0.platform },
                "--except names a group on another platform, which has none of these accounts."
            ),
            (
                again.force && !isUpdate && writing.output == nil && follows.graph == nil,
                "--force is for -o, --graph and --update."
            ),
            (
                writing.notContacted && !rows.isFile && writing.except.isEmpty,
                "--not-contacted needs the table in which you record your contacts, and a group or names have no "
                    + "records. Give that table as the input: dmcheck check TABLE --from NAME --not-contacted."
            ),
            (
                !plan.graphColumns.isEmpty && follows.graph == nil,
                "--columns needs --graph. For the column of accounts, give --column."
            ),
            (follows.graph != nil && !asksForLists, "--graph needs followings or followers in --ask."),
            (follows.within && follows.graph == nil, "--within needs --graph."),
            (follows.graph == "-", "--graph needs the name of a file."),
            (!(0...Self.deepest).contains(follows.depth), "--depth is 0 to \(Self.deepest)."),
            (follows.depth > 0 && !asksForLists, "--depth needs followings or followers in --ask."),
            (
                !(1...CommonLimits.longestList).contains(follows.maxConnections),
                "--max-connections is 1 to \(CommonLimits.longestList)."
            ),
            (
                !rows.isFile && !isUpdate && (writing.likeInput || again.maxAge != nil),
                "--like-input and --max-age are for files."
            ),
            (
                verdicts.filter.only?.asksForAnswers == true && !source.questions.contains(.dm),
                "--only filters by verdict, so it needs dm in --ask."
            ),
            (verdicts.filter.only?.canWrite == true && !source.hasSenders, "--only canWrite needs --from."),
            (filters && writesOverInput, "\(filter) would lose rows of the input; give -o another file."),
            (
                filters && writing.likeInput,
                "\(filter) leaves rows out, and --like-input keeps them all; give one."
            ),
            (again.maxAge != nil && follows.graph != nil, "--graph must read every list again; leave --max-age out."),
            (again.maxAge?.seconds ?? 0 > Int32.max, "--max-age is at most \(Int32.max / 86_400)d."),
            (
                follows.graph.map { graph in
                    [source.file, writing.output, again.update].contains { OutputFile.isSameFile(graph, $0 ?? "-") }
                }
                    == true,
                "--graph needs a file of its own."
            ),
        ]
        if let fault = faults.first(where: \.applies) { throw ValidationError(fault.message) }
    }

    /// `--except` takes one value, so `--except a.csv b.csv` checks `b.csv`. That is refused if the command would make
    /// sense without it, because its author may have meant to leave it out as well.
    private func requireClearExceptions(in arguments: [String]) throws(WrongUsage) {
        let spare: [String] = (source.senders != nil ? [source.file] : []) + source.others
        for value in writing.except {
            for input in spare
            where arguments.contains(["--except", value, input]) || arguments.contains(["--except=\(value)", input]) {
                throw WrongUsage(
                    "--except takes one value, so \(input) would be checked, and not left out. To leave both out, write "
                        + "--except \(value.shellWord) --except \(input.shellWord). To check it, put it before --except."
                )
            }
        }
    }

    /// Why `--depth` would read lists that reach no output.
    private func warningAboutDepth(in plan: CheckPlan) -> String? {
        guard plan.depth > 0 else { return nil }
        let reason: String
        if plan.graph == nil {
            reason = "the lists of found accounts appear only in a graph; add --graph FILE.graphml"
        } else if plan.within {
            reason = "--within keeps only the follows among your own accounts"
        } else if plan.graphFormat == .html {
            reason = "the picture shows only your own accounts; write the graph as .graphml or .csv"
        } else {
            return nil
        }
        return "--depth can have no effect, and is ignored: \(reason)"
    }

    /// A program parses that stream then, so warnings stand only in the summary.
    var writesJSONToStandardError: Bool { writing.json && [nil, "-"].contains(again.update ?? writing.output) }

    func run() async throws {
        var plan: CheckPlan = try plan()
        try requireClearExceptions(in: CommandLine.arguments)
        if let warning = warningAboutDepth(in: plan) {
            plan.depth = 0
            if writing.json { plan.warnings.append(warning) }
            if !writesJSONToStandardError { Terminal.printError("dmcheck: warning: \(warning)") }
        }
        // Otherwise the finished work would stay, and the next run would repeat its old answers.
        try await Terminal.finishingDespiteClosedPipe(plan.run)
    }
}
