import CommandIO
import Datasets
import ShardMessages
import Tables
import Values

/// Where rows come from, how they are read, and what is asked about their accounts.
package struct SourceOptions: Sendable {
    package let origin: RowSource
    /// The file that is read. `-` is standard input.
    package var file: String
    /// Its `column` is the last of ``columns``.
    package var choices: ReadingChoices
    /// The columns of accounts, one for each platform.
    package var columns: [String] = []
    /// With senders, `dm` is among them, because `canWrite` depends on its verdict.
    package var questions: [Question] = [.dm]
    /// The senders as they were given; `nil` without any.
    package var senders: Senders?
    package var details: Bool = false
    package var checkerTokenFile: String?
    /// The most accounts that may be paid for.
    package var limit: Int?
    /// The accounts of these are left out.
    package var exceptions: [RowSource] = []
    /// Whether the file must have a column of contacts, because `--not-contacted` has nothing else to go by.
    package var needsContacts: Bool = false

    package init(_ origin: RowSource, file: String, choices: ReadingChoices) {
        self.origin = origin
        self.file = file
        self.choices = choices
    }

    package var name: String { file == "-" ? "standard input" : file }
    package var hasSenders: Bool { senders != nil }
    /// Whether the look-ups on X begin with the token's own account, which is paid for too. A limit of 1 goes to a row.
    var readsTokenOwner: Bool { checkerTokenFile != nil && questions.contains(.dm) && limit ?? .max > 1 }
    /// The part of the limit that is left for the rows.
    var limitForRows: Int? { limit.map { readsTokenOwner ? $0 - 1 : $0 } }

    /// Each is there once.
    package var exceptedGroups: [AccountGroup] {
        exceptions.flatMap { $0.groups?.all ?? [] }.reduce(into: []) { if !$0.contains($1) { $0.append($1) } }
    }

    func hasSender(on platform: Platform) -> Bool { senders?.on(platform).isEmpty == false }
}

/// Everything that a run of `dmcheck check` is told. Its properties are the command's options, already validated.
package struct CheckPlan: Sendable {
    package var source: SourceOptions
    package var output: String?
    package var tableFormat: TableFormat = .csv
    package var likeInput: Bool = false
    package var update: String?
    package var force: Bool = false
    package var maxAgeSeconds: Int?
    package var filter: RowFilter = RowFilter()
    package var graph: String?
    package var graphFormat: GraphFormat = .graphml
    /// The own columns that the graph has besides the usual ones.
    package var graphColumns: [String] = []
    package var within: Bool = false
    package var depth: Int = 0
    package var maxConnections: Int = CommonLimits.datasetMaxConnections
    package var fresh: Bool = false
    package var json: Bool = false
    /// Doubts about the command line, with which the summary ends.
    package var warnings: [String] = []

    package init(_ source: SourceOptions) { self.source = source }

    /// Whether the answer table takes the place of the input.
    package var writesOverInput: Bool {
        source.file != "-" && output.map { OutputFile.isSameFile($0, source.file) } == true
    }

    package var isLikeInput: Bool { likeInput || writesOverInput }

    /// Writes the answers, and prints the summary.
    ///
    /// - Throws: also after writing, if answers are missing.
    package func run() async throws {
        // Reading a group can take long and cost money, so first make sure that the output can be written.
        let outputs: CheckFiles = try await CheckFiles(of: self)
        let table: TableUpdate? = if let update { try await TableUpdate(of: update, by: self) } else { nil }
        var plan: CheckPlan = table?.plan ?? self
        var source: SourceOptions = self.source
        source.details = plan.source.details
        // Confirming a sender can cost money, so a file is validated first. A group is read with its senders.
        let platforms = CheckSenders(of: source, isQuiet: json)
        let senders: Senders? = source.origin.isFile ? nil : try await platforms.find()
        try await table?.requireOwn(senders)
        let file = try await SourceFile(
            source, for: table == nil ? .check : .update, senders: senders, isFresh: fresh, isQuiet: json,
            inputs: outputs.inputs
        ) { _ = try table?.renewsGroups($0) }
        var summary: CheckSummary?
        var input: CheckInput?
        defer {
            // The next update reads the group again, unless this one was interrupted or the group costs money.
            let isStale: Bool = table != nil && file.group?.address != nil && (summary != nil || input == nil)
            file.close(isUsed: isStale || summary?.isAnswered == true && file.group?.interruption == nil)
        }
        if table == nil { plan.source = file.source } else { plan.source.limit = file.source.limit }
        input =
            if let table { try await table.merge(file, senders: senders) } else { try await CheckInput(ofGroup: file) }
        let run = try await CheckRun(plan, of: file, groupInput: input, to: outputs) {
            source.origin.isFile ? try await platforms.find() : senders
        }
        summary = try await run.run()
        file.forgetTies()
        try summary?.show(asJSON: json, onStandardOutput: plan.output != nil && plan.output != "-")
    }
}
