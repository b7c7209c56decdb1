import ArgumentParser
import CommandIO
import Datasets
import LocalCheck
import ShardMessages
import Tables
import Values

/// How a file is read, and what is asked about its accounts.
struct DatasetSource: ParsableArguments {
    @Argument(
        help: """
            CSV, TSV, NDJSON, JSON, .xlsx or a plain list, also gzipped; - for standard input. Or the addresses of \
            up to \(GroupList.mostGroups) groups: followers, follows, lists, starter packs, a post's /liked-by or /reposted-by. Or @name. Default: the followers of --from.
            """, completion: .file())
    var file: String = ""

    @Argument(help: ArgumentHelp("Further groups or accounts.", valueName: "link|@name"))
    var others: [String] = []

    @OptionGroup(title: Asking.title) private var asking: Asking
    @OptionGroup(title: "Reading a file") private var reading: Reading
    @OptionGroup(title: "Accounts on X") private var paying: Paying

    struct Asking: ParsableArguments {
        static let title: String = "The answers"

        @Option(
            help: ArgumentHelp(
                "Who will write: up to \(CommonLimits.senders) accounts, with commas. Adds canWrite, why, via, followsYou and "
                    + "youFollow.", valueName: "accounts"))
        var from: [String] = []

        @Option(
            help: ArgumentHelp(
                "What to find out: dm, followings, followers; separated by commas (default: dm).",
                valueName: "questions"))
        var ask: [String] = []

        @Flag(help: "Add \(ProfileField.names).")
        var details: Bool = false
    }

    struct Reading: ParsableArguments {
        @Option(
            name: .customLong("column"),
            help: ArgumentHelp(
                "The column of accounts; check takes one per platform. For nested JSON, give a path: user.handle.",
                valueName: "heading|number"))
        var columns: [String] = []

        @Option(
            help: ArgumentHelp(
                "The column of the accounts' ids. An id takes priority over a name.", valueName: "heading|number|none"))
        var idColumn: String?

        @Option(help: ArgumentHelp("The file's encoding, such as Windows-1252 (default: UTF-8).", valueName: "name"))
        var encoding: String?

        @Option(help: ArgumentHelp("The sheet of a workbook (default: the first).", valueName: "name"))
        var sheet: String?

        @Option(help: ArgumentHelp("The row that has the headings (default: detected).", valueName: "number|none"))
        var headerRow: String?

        @Option(
            help: ArgumentHelp(
                "Who has refused, besides those marked doNotContact: HEADING for a tick in that column, HEADING=VALUE, "
                    + "HEADING=* for any text, sheet:NAME, all or none. It may be repeated.", valueName: "where"))
        var refused: [String] = []

        @Option(
            help: ArgumentHelp(
                "Who was contacted, besides contactedAt and contacted: HEADING, HEADING=VALUE, HEADING=* or none. It may be "
                    + "repeated.", valueName: "where"))
        var contactedColumn: [String] = []
    }

    struct Paying: ParsableArguments {
        @Option(help: ArgumentHelp("The token for accounts on X.", valueName: "file"), completion: .file())
        var checkerTokenFile: String?

        @Option(help: ArgumentHelp("Pay for at most this many accounts on X in this run.", valueName: "n"))
        var limit: Int?
    }

    var from: String? { asking.from.commaList }
    var ask: String { asking.ask.commaList ?? Question.dm.rawValue }
    var details: Bool { asking.details }
    var columns: [String] { reading.columns }
    var idColumn: String? { reading.idColumn }
    var encoding: String? { reading.encoding }
    var sheet: String? { reading.sheet }
    var checkerTokenFile: String? { paying.checkerTokenFile }
    var limit: Int? { paying.limit }

    var rows: RowSource {
        get throws { do { return try RowSource(file, others) } catch { throw ValidationError(error.message) } }
    }
    var choices: ReadingChoices {
        var choices = ReadingChoices(
            column: columns.last, idColumn: idColumn, sheet: sheet, encoding: encoding, headerRow: reading.headerRow)
        choices.records = RecordPlaces(refused: reading.refused, contacted: reading.contactedColumn)
        return choices
    }
    var questions: [Question] { Question.list(hasSenders ? "dm,\(ask)" : ask) ?? [] }
    var senders: Senders? { from.flatMap { try? Senders(list: $0, isForDataset: false) } }
    var hasSenders: Bool { from != nil && from != InvalidReachOption.none }

    func options() throws -> SourceOptions {
        var options = SourceOptions(try rows, file: file, choices: choices)
        options.columns = columns
        options.questions = questions
        options.senders = hasSenders ? senders : nil
        options.details = details
        options.checkerTokenFile = checkerTokenFile
        options.limit = limit
        return options
    }

    mutating func validate() throws {
        try Self.requireQuestions(in: ask)
        try Self.requireSenders(in: from, isForDataset: false)
        if file.isEmpty { file = try ownFollowers() }
        guard limit ?? 1 >= 1 else { throw ValidationError("--limit is at least 1.") }
        try choices.validate()
        _ = try rows
    }

    func requireFileForChoices() throws {
        guard try rows.isFile || choices.records.isEmpty else {
            throw ValidationError("--refused and --contacted-column are for files.")
        }
        guard try rows.isFile || [columns.last, idColumn, encoding, sheet, reading.headerRow].allSatisfy({ $0 == nil })
        else {
            throw ValidationError("--column, --id-column, --header-row, --encoding and --sheet are for files.")
        }
    }

    private func ownFollowers() throws -> String {
        guard let all = senders?.all, all.count == 1, let sender = all.first else {
            throw ValidationError(
                hasSenders
                    ? "With several senders, give a file or the address of a group."
                    : "Missing expected argument '<file>'. For your own followers, give --from and your account.")
        }
        guard sender.platform == .x else { return BlueskyPlatform.address(of: .followers(of: sender.actor)) }
        guard sender.id == nil else { throw ValidationError("For your followers on X, give --from your name.") }
        return "https://x.com/\(sender.actor)/followers"
    }

    static func requireSenders(in from: String?, isForDataset: Bool) throws {
        do { if let from { _ = try Senders(list: from, isForDataset: isForDataset) } } catch {
            throw ValidationError("--from \(error).")
        }
    }

    static func requireQuestions(in ask: String) throws {
        guard Question.list(ask) == nil else { return }
        throw ValidationError("--ask takes some of dm, followings and followers, with commas; not '\(ask)'.")
    }
}

extension ReadingChoices {
    func validate() throws {
        guard isHeaderRowValid else { throw ValidationError("--header-row takes a row's number from 1, or none.") }
        guard !(records.refused + records.contacted).contains("") else {
            throw ValidationError("--refused and --contacted-column take a place in the file, or none.")
        }
    }
}

/// The option `--only`.
struct VerdictChoice: ParsableArguments {
    @Option(
        name: .customLong("only"),
        help: ArgumentHelp(
            "Keep only the rows with these answers: canWrite, or verdicts such as dm,unknown. Add new or left to keep only the accounts that joined or left. "
                + "Rows that are flagged doNotContact, doubtful, demo, disputed or unconfirmed are left out, and so are conditional ones that somebody else has checked.",
            valueName: "answers"))
    private var lists: [String] = []

    var only: String? { lists.commaList }
    var filter: RowFilter { RowFilter(only: only.flatMap(RowFilter.Answers.init)) }

    func validate() throws {
        guard let only, filter.only == nil else { return }
        throw ValidationError("--only takes some of \(RowFilter.Answers.words), with commas; not '\(only)'.")
    }
}

/// The option `--columns` of a graph.
struct GraphColumnChoice: ParsableArguments {
    @Option(
        name: .customLong("columns"),
        help: ArgumentHelp(
            "Your columns that the graph has, with commas (default: none). It never has contactedAt or note.",
            valueName: "headings"))
    private var lists: [String] = []

    var headings: [String] { lists.flatMap { $0.split(separator: ",").map(String.init) } }
}

/// The options of a command that downloads a file.
struct DownloadOptions: ParsableArguments {
    @Option(
        name: .shortAndLong,
        help: ArgumentHelp(
            "The output file; its extension sets the format (default: standard output).", valueName: "file"),
        completion: .file())
    var output: String?

    @Flag(help: "Replace the file even if your work in it is lost.")
    var force: Bool = false
}

/// A format that the ending of a file's name can choose.
protocol FileFormat: RawRepresentable<String>, CaseIterable, ExpressibleByArgument {
    init?(path: String)
}

extension FileFormat {
    /// Chooses the output format: `given`, or else the format of the file's extension, or `usual` for standard output.
    /// Throws if `given` contradicts the extension.
    static func chosen(_ given: Self? = nil, for path: String?, option: String, usual: Self) throws -> Self {
        guard let path, path != "-" else { return given ?? usual }
        let ofEnding: Self? = Self(path: path)
        if let given, let ofEnding, given.rawValue != ofEnding.rawValue {
            throw ValidationError("--format \(given.rawValue) does not fit the ending of '\(path)'; leave it out.")
        }
        guard let format = given ?? ofEnding ?? (OutputFile.isStream(path) ? usual : nil) else {
            let endings: String = allCases.map { ".\($0.rawValue)" }.joined(separator: ", ")
            throw ValidationError("The file of \(option) must end in one of \(endings); not '\(path)'.")
        }
        return format
    }
}

extension TableFormat: FileFormat {}

extension GraphFormat: FileFormat {}
