import ArgumentParser
import Checks
import Node
import Tables

/// How a file is read, and what is asked about its accounts.
struct DatasetSource: ParsableArguments {
    @Argument(
        help: """
            CSV, TSV, NDJSON, JSON, .xlsx or a plain list, also gzipped; - for standard input. Or the address of \
            followers, follows, a list or a starter pack. Or @name.
            """, completion: .file())
    var file: String

    @Argument(help: ArgumentHelp("Further accounts.", valueName: "@name"))
    var others: [String] = []

    @Option(
        help: ArgumentHelp(
            "The column of accounts, if the file leaves a doubt. user.handle reaches into JSON.",
            valueName: "heading|number"))
    var column: String?

    @Option(
        help: ArgumentHelp("The column of the accounts' ids, which win over names.", valueName: "heading|number|none"))
    var idColumn: String?

    @Option(help: ArgumentHelp("The code page of a text, such as Windows-1251 (detected).", valueName: "name"))
    var encoding: String?

    @Option(help: ArgumentHelp("The sheet of a workbook (the first).", valueName: "name"))
    var sheet: String?

    @Option(help: ArgumentHelp("Some of dm, followings and followers, with commas.", valueName: "questions"))
    var ask: String = Question.dm.rawValue

    @Flag(help: "Add displayName, bio, followersCount, followingsCount, postsCount and createdAt.")
    var details: Bool = false

    @Option(help: ArgumentHelp("The token for accounts on X.", valueName: "file"), completion: .file())
    var checkerTokenFile: String?

    @Option(help: ArgumentHelp("Pay for at most this many accounts on X in this run.", valueName: "n"))
    var limit: Int?

    var rows: RowSource { get throws { try RowSource(file, others) } }
    var name: String { file == "-" ? "standard input" : file }
    var choices: ReadingChoices { ReadingChoices(column: column, idColumn: idColumn, sheet: sheet, encoding: encoding) }
    var questions: [Question] { Question.list(ask) ?? [] }

    func validate() throws {
        try Self.requireQuestions(in: ask)
        guard limit ?? 1 >= 1 else { throw ValidationError("--limit is at least 1.") }
        guard try rows.isFile || [column, idColumn, encoding, sheet].allSatisfy({ $0 == nil }) else {
            throw ValidationError("--column, --id-column, --encoding and --sheet are for files.")
        }
    }

    static func requireQuestions(in ask: String) throws {
        guard Question.list(ask) == nil else { return }
        throw ValidationError("--ask takes some of dm, followings and followers, with commas; not '\(ask)'.")
    }
}

/// The option `--only`.
struct VerdictChoice: ParsableArguments {
    @Option(help: ArgumentHelp("Keep only the rows with these verdicts, such as dm,unknown.", valueName: "verdicts"))
    var only: String?

    var filter: RowFilter { RowFilter(only: only.flatMap(RowFilter.verdicts(in:))) }

    func validate() throws {
        guard let only, filter.only == nil else { return }
        let words: String = RowFilter.verdicts.map(\.name).joined(separator: ", ")
        throw ValidationError("--only takes some of \(words), with commas; not '\(only)'.")
    }
}

/// A format that the ending of a file's name can choose.
protocol FileFormat: RawRepresentable<String>, CaseIterable, ExpressibleByArgument {
    init?(path: String)
}

extension FileFormat {
    /// The format that is given, else the one of the file's ending, else `usual` for standard output.
    static func chosen(_ given: Self? = nil, for path: String?, option: String, usual: Self) throws -> Self {
        guard let path, path != "-" else { return given ?? usual }
        let ofEnding: Self? = Self(path: path)
        if let given, let ofEnding, given.rawValue != ofEnding.rawValue {
            throw ValidationError("--format \(given.rawValue) does not fit the ending of '\(path)'; leave it out.")
        }
        guard let format = given ?? ofEnding else {
            let endings: String = allCases.map { ".\($0.rawValue)" }.joined(separator: ", ")
            throw ValidationError("The file of \(option) must end in one of \(endings); not '\(path)'.")
        }
        return format
    }
}

extension TableFormat: FileFormat {}

extension GraphFormat: FileFormat {}
