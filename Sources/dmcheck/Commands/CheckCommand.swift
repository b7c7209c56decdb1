import ArgumentParser
import CommandIO
import Datasets
import LocalCheck
import ShardMessages
import Tables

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
            dmcheck check @eff.org @nature.com --details

            It needs no node and no set-up. Bluesky accounts need nothing. Accounts on X need a token ("dmcheck login \
            x"), and X charges 0.01 USD for each account that is read, also in a list.

            After an interruption, the same command goes on where it stopped. Its work is kept for 7 days in \
            $XDG_STATE_HOME/dmcheck (~/.local/state/dmcheck), and removed when all is answered.

            Exit: 0 every account has its answer; 1 some are flagged notChecked or failed, a group is not whole, or \
            nothing was written; 2 wrong usage.
            """.withUnbrokenCommands)

    @OptionGroup var source: DatasetSource

    @Option(
        name: .shortAndLong,
        help: ArgumentHelp(
            "The answer table: .csv, .tsv, .ndjson or .xlsx (CSV on standard output).", valueName: "file"),
        completion: .file())
    var output: String?

    @Flag(help: "Write a copy of the input file with the answers added. Implied if -o names the input.")
    var likeInput: Bool = false

    @Option(
        help: ArgumentHelp(
            "Read the group again into its earlier answer table, and flag who is new and who has left.",
            valueName: "file"), completion: .file())
    var update: String?

    @Flag(help: "Update the table even if it seems to belong to another group.")
    var force: Bool = false

    @Option(help: ArgumentHelp("Keep earlier answers that are younger than this: 12h, 30d.", valueName: "age"))
    var maxAge: LengthOfTime?

    @OptionGroup var verdicts: VerdictChoice

    @Option(
        help: ArgumentHelp(
            "Who follows whom: .graphml, .html for a picture, or .csv for the edges.", valueName: "file"),
        completion: .file()
    )
    var graph: String?

    @Flag(help: "Keep only the file's own accounts in the graph.")
    var within: Bool = false

    @Option(
        help: ArgumentHelp(
            "For the graph, also read the lists of the accounts found, up to n steps away.", valueName: "n"))
    var depth: Int = 0

    @Option(help: ArgumentHelp("Longer lists are not read, and flagged listSkipped.", valueName: "n"))
    var maxConnections: Int = CommonLimits.datasetMaxConnections

    @Flag(help: "Forget the work of earlier runs on this file or group.")
    var fresh: Bool = false

    @Flag(help: "Print the summary as JSON. Without -o, write the table as NDJSON.")
    var json: Bool = false

    private static let deepest: Int = 100

    private func plan() throws -> CheckPlan {
        var plan = CheckPlan(try source.options())
        plan.output = output
        plan.likeInput = likeInput
        plan.update = update
        plan.force = force
        plan.maxAgeSeconds = maxAge?.seconds
        plan.filter = verdicts.filter
        plan.graph = graph
        plan.within = within
        plan.depth = depth
        plan.maxConnections = maxConnections
        plan.fresh = fresh
        plan.json = json
        // A copy of the input may have any ending that the input has.
        if !plan.isLikeInput { plan.tableFormat = try .chosen(for: output, option: "-o", usual: json ? .ndjson : .csv) }
        plan.graphFormat = try .chosen(for: graph, option: "--graph", usual: .graphml)
        return plan
    }

    func validate() throws {
        let writesOverInput: Bool = try plan().writesOverInput
        if update == nil { try source.requireFileForChoices() }
        let rows: RowSource = try source.rows
        let isUpdate: Bool = update != nil
        let asksForLists: Bool = source.questions.contains { $0 != .dm }
        let faults: [(applies: Bool, message: String)] = [
            (
                isUpdate && (rows.isFile || rows.isNames),
                "--update needs the address of a group, or --from and no file."
            ),
            (isUpdate && verdicts.only != nil, "--only would lose rows of the table; filter it after --update."),
            (
                isUpdate && output != nil || update == "-",
                "--update writes into the file that it names, and takes no -o."
            ),
            (
                isUpdate && source.idColumn != nil,
                "--update matches rows by the column accountID; leave --id-column out."
            ),
            (
                source.columns.count > 1 && (isUpdate || graph != nil || source.idColumn != nil),
                "--update, --graph and --id-column work with one --column only. Check each column in a run of its own."
            ),
            (force && !isUpdate, "--force is for --update."),
            (graph != nil && !asksForLists, "--graph needs followings or followers in --ask."),
            (within && graph == nil, "--within needs --graph."),
            (graph == "-", "--graph needs the name of a file."),
            (!(0...Self.deepest).contains(depth), "--depth is 0 to \(Self.deepest)."),
            (depth > 0 && !asksForLists, "--depth needs followings or followers in --ask."),
            (
                !(1...CommonLimits.longestList).contains(maxConnections),
                "--max-connections is 1 to \(CommonLimits.longestList)."
            ),
            (!rows.isFile && !isUpdate && (likeInput || maxAge != nil), "--like-input and --max-age are for files."),
            (
                verdicts.only != nil && !source.questions.contains(.dm),
                "--only filters by verdict, so it needs dm in --ask."
            ),
            (verdicts.filter.only?.canWrite == true && !source.hasSenders, "--only canWrite needs --from."),
            (verdicts.only != nil && writesOverInput, "--only would lose rows of the input; give -o another file."),
            (verdicts.only != nil && likeInput, "--only leaves rows out, and --like-input keeps them all; give one."),
            (maxAge != nil && graph != nil, "--graph must read every list again; leave --max-age out."),
            (maxAge?.seconds ?? 0 > Int32.max, "--max-age is at most \(Int32.max / 86_400)d."),
            (
                graph.map { graph in [source.file, output, update].contains { OutputFile.isSameFile(graph, $0 ?? "-") }
                }
                    == true,
                "--graph needs a file of its own."
            ),
        ]
        if let fault = faults.first(where: \.applies) { throw ValidationError(fault.message) }
    }

    func run() async throws { try await plan().run() }
}
