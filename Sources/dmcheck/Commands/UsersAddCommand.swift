import ArgumentParser
import CheckClient
import Foundation

struct UsersAddCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "add", abstract: "Add users from a file of any length, or by name.",
        discussion: """
            FILE is a CSV with the columns screenName and accountID, a plain list of names, NDJSON, or the output of \
            "dmcheck export". Common other headings are recognized, and other columns are ignored. Separator and \
            encoding are detected. Users are marked only with --mark, --service or --priority.

            Known users are mixed into buckets to measure the clients. "--known dm" gives all users of the list that \
            verdict. "--known verdict" reads each user's verdict from the column or field named verdict.
            """)

    @Argument(help: "A CSV or NDJSON file; - for standard input.", completion: .file())
    var file: String?

    @Option(help: ArgumentHelp("A user by name; may be repeated.", valueName: "name"))
    var user: [String] = []

    @Option(help: "csv or ndjson (detected from the contents).", completion: .list(["csv", "ndjson"]))
    var format: StreamFormat?

    @Flag(help: "Mark the users for a check.")
    var mark = false

    @Flag(help: "Correct stored account ids that differ from the list's, and recheck those users.")
    var replaceIds = false

    @Option(help: ArgumentHelp("Add known answers instead of users to check.", valueName: "verdict"))
    var known: KnownImport.Source?

    @OptionGroup var lane: UsersCommand.Lane
    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
        guard (file == nil) != user.isEmpty else {
            throw ValidationError("Give either a FILE or --user NAME.")
        }
        if known != nil, mark || replaceIds || lane.priority != nil {
            throw ValidationError("--known cannot be combined with --mark, --priority or --replace-ids.")
        }
        if known == .column, file == nil { throw ValidationError("With --user, give the verdict itself: --known dm.") }
    }

    func run() async throws {
        if let known {
            let list =
                if let file { try await KnownImport(file: file, format: format, known) } else {
                    KnownImport(names: user, known)
                }
            return try await list.send(service: lane.service, cluster)
        }
        let marks = mark || lane.service != nil || lane.priority != nil
        let marking = marks ? Mark(service: lane.service ?? "dmcheck", priority: lane.priority) : nil
        let outcome = try await cluster.connected { (client) -> Verbatim<ImportOutcome> in
            guard let file else {
                let call = Call.addUsers(
                    user.map { UserReference(screenName: $0) }, mark: marking, replaceAccountIDs: replaceIds)
                return try await client.send(call.verbatim)
            }
            let pieces = try FilePieces(path: file, progress: { Terminal.progress("sent \($0 >> 20) MiB") })
            defer { Terminal.endProgress() }
            let format = try format ?? StreamFormat(beginning: pieces.beginning)
            return try await client.importUsers(pieces, format: format, mark: marking, replaceAccountIDs: replaceIds)
        }
        Terminal.output(cluster.json ? try outcome.json.line : Self.text(outcome.value, isMarking: marks))
        if outcome.value.added + outcome.value.existing == 0 { throw Self.failure(outcome.value) }
    }

    /// The error for a list without valid rows, so that a script does not continue as if users had been added.
    private static func failure(_ outcome: ImportOutcome) -> CommandFailure {
        guard let first = outcome.invalid.first else {
            return CommandFailure("no user was added: the list has none")
        }
        return CommandFailure(
            "no user was added: invalid rows: \(outcome.invalidCount), the first on line \(first.line) "
                + "(\(first.reason)); correct the list and add it again")
    }

    private static func text(_ outcome: ImportOutcome, isMarking: Bool) -> String {
        var facts = [
            (name: "added", value: "\(outcome.added)"), (name: "existing", value: "\(outcome.existing)"),
            (name: "marked", value: "\(outcome.marked)"), (name: "invalid", value: "\(outcome.invalidCount)"),
        ]
        if !isMarking, outcome.added > 0 {
            facts.append(("", "only marked users are checked: dmcheck users mark --unmarked"))
        }
        if let count = outcome.unsuitableCount, count > 0 {
            facts.append(("unsuitable", "\(count) of another platform than the service's: stored, but not marked"))
            facts.append(("", "mark them: dmcheck users mark --unmarked --service dmcheck-bluesky (for X: dmcheck)"))
        }
        for row in outcome.invalid { facts.append(("line \(row.line)", "\(row.reason): \(row.value ?? "")")) }
        if outcome.invalid.contains(where: { $0.reason == "accountMismatch" }) {
            facts.append(("", "another account id is stored; if the list is right, add it again with --replace-ids"))
        }
        return TextTable.facts(facts)
    }
}

extension StreamFormat: ExpressibleByArgument {}

extension StreamFormat {
    /// Detects the format from the first bytes. A leading `{` means NDJSON, in any encoding.
    package init(beginning: [UInt8]) throws(CommandFailure) {
        switch beginning.first(where: { (0x21..<0x7F).contains($0) }) {
        case UInt8(ascii: "{"): self = .ndjson
        case UInt8(ascii: "["):
            throw CommandFailure("the list is one JSON array; write one object on each line, as \"jq -c '.[]'\" does")
        default: self = .csv
        }
    }
}
