import Foundation
import Values

package struct AddDataset: APIOperation {
    private static let titlesNote: String =
        "a title for each address in source, written as in the file's column groups; if not given, a volunteer finds them"

    package static let endpoint: Endpoint<Dataset> = Endpoint(
        Self(), .PUT, "/v1/datasets/{name}", "Add a table of accounts, and mark those that have no answer",
        access: .operator, body: .file, answers: .json(201, "The new dataset"), .json(200, "It replaced another"),
        problems: [.conflict])
    @Path package var name: String = ""
    @QueryItem(note: "of dm, followings, followers, with commas; dm if not given") package var ask: String? = nil
    @QueryItem(.length(1...1000), note: FileReading.columnNote) package var column: String? = nil
    @QueryItem(.length(1...1000), note: FileReading.idColumnNote) package var idColumn: String? = nil
    @QueryItem(.length(1...100), note: FileReading.encodingNote) package var encoding: String? = nil
    @QueryItem(.length(1...200), note: "the first if not given") package var sheet: String? = nil
    @QueryItem(.length(1...10), note: FileReading.headerRowNote) package var headerRow: String? = nil
    @QueryItem(note: "normal if not given") package var priority: Lane? = nil
    @QueryItem(.length(0...200), note: "the name if not given") package var title: String? = nil
    @QueryItem(.length(0...2000)) package var about: String? = nil
    @QueryItem(
        note:
            "a dataset of this name is replaced; it keeps source, refused and contactedColumn unless they are given, and "
            + "its encoding for a text that is not UTF-8")
    package var replace: Bool = false
    @QueryItem(.range(1...CommonLimits.longestList), note: ChangeDataset.maxConnectionsNote)
    package var maxConnections: Int? = nil
    @QueryItem(.range(0...Int(Int32.max)), note: ChangeDataset.maxAgeNote) package var maxAgeSeconds: Int? = nil
    @QueryItem(.range(0...Int(Int32.max)), note: ChangeDataset.everyNote) package var everySeconds: Int? = nil
    @QueryItem(note: ChangeDataset.detailsNote) package var details: Bool = false
    @QueryItem(.length(1...4000), note: ChangeDataset.fromNote) package var from: String? = nil
    @QueryItem(.length(1...GroupList.longestText), note: ChangeDataset.sourceNote) package var source: String? = nil
    @QueryItem(.length(1...GroupList.longestText), note: AddDataset.titlesNote) package var sourceTitles: String? = nil
    @QueryItem(.range(0...Int(Int32.max)), note: "members of source that the file lacks because they have opted out")
    package var optedOut: Int? = nil
    @QueryItem(.length(1...4000), note: FileReading.refusedNote) package var refused: String? = nil
    @QueryItem(.length(1...4000), note: FileReading.contactedNote) package var contactedColumn: String? = nil

    package init(name: String = "") { self.name = name }
}

package struct ChangeDataset: APIOperation {
    static let maxConnectionsNote: String =
        "longer lists are skipped; by default \(CommonLimits.datasetMaxConnections) on Bluesky, and the service's on X or if it was changed"
    static let maxAgeNote: String = "older answers are asked again; by default 7 days on Bluesky, and 30 on X"
    static let everyNote: String = "the cluster rechecks it once in each such period; 0, the default, is never"
    static let detailsNote: String = "keep each account's \(ProfileField.names); false erases them"
    static let fromNote: String =
        "who will write: up to \(CommonLimits.senders) accounts on Bluesky, with commas; none removes them"
    static let sourceNote: String =
        "up to \(GroupList.mostGroups) addresses of groups on Bluesky, with spaces, which each recheck reads again; none removes them"

    package static let endpoint: Endpoint<Dataset> = Endpoint(
        Self(), .PATCH, "/v1/datasets/{name}", "Change a dataset's terms, and queue what they want",
        access: .operator, answers: .json(200, "The dataset"), problems: [.notFound, .conflict])
    @Path package var name: DatasetName = .blank
    @Field(note: "questions to add: of dm, followings, followers, with commas") package var ask: String? = nil
    @Field(.range(1...CommonLimits.longestList), note: ChangeDataset.maxConnectionsNote)
    package var maxConnections: Int? = nil
    @Field(.range(0...Int(Int32.max)), note: ChangeDataset.maxAgeNote) package var maxAgeSeconds: Int? = nil
    @Field(.range(0...Int(Int32.max)), note: ChangeDataset.everyNote) package var everySeconds: Int? = nil
    @Field(note: ChangeDataset.detailsNote) package var details: Bool? = nil
    @Field(.length(1...4000), note: ChangeDataset.fromNote) package var from: String? = nil
    @Field(.length(1...GroupList.longestText), note: ChangeDataset.sourceNote) package var source: String? = nil

    /// A change with no field set.
    package static var empty: ChangeDataset { ChangeDataset() }
}

package struct ExportDatasetChanges: APIOperation {
    package static let endpoint: Endpoint<Done> = Endpoint(
        Self(), .GET, "/v1/datasets/{name}/changes", "What has changed about the dataset's accounts, streamed",
        access: .operator,
        answers: .text("text/csv", "at,account,change,from,to,accountID: verdict, name, follow or unfollow"),
        .text("text/tab-separated-values", "Quoted like CSV"), .text("application/x-ndjson", "An object for each row"),
        .text("application/vnd.openxmlformats-officedocument.spreadsheetml.sheet", "A workbook"),
        problems: [.notFound, .conflict])
    @Path package var name: DatasetName = .blank
    @QueryItem(note: "csv if not given") package var format: TableFormat? = nil
    @QueryItem(note: "if not given, all between the dataset's last two checks") package var since: Timestamp? = nil
}

package struct PreviewDataset: APIOperation {
    package static let endpoint: Endpoint<DatasetPreview> = Endpoint(
        Self(), .POST, "/v1/dataset-previews", "Show how a file, or its beginning, would be read; nothing is stored",
        access: .operator, body: .file, answers: .json(200, "The first rows"), problems: [.notFound, .conflict])
    @QueryItem(.length(1...1000), note: FileReading.columnNote) package var column: String? = nil
    @QueryItem(.length(1...1000), note: FileReading.idColumnNote) package var idColumn: String? = nil
    @QueryItem(.length(1...100), note: FileReading.encodingNote) package var encoding: String? = nil
    @QueryItem(.length(1...200), note: "the first if not given") package var sheet: String? = nil
    @QueryItem(.length(1...10), note: FileReading.headerRowNote) package var headerRow: String? = nil
    @QueryItem(.length(1...32), note: "the dataset that this whole file would replace; it gives removedRows")
    package var replaces: String? = nil
    @QueryItem(.length(1...4000), note: FileReading.refusedNote) package var refused: String? = nil
    @QueryItem(.length(1...4000), note: FileReading.contactedNote) package var contactedColumn: String? = nil
}

package struct ListDatasets: APIOperation {
    package static let endpoint: Endpoint<Page<Dataset>> = Endpoint(
        Self(), .GET, "/v1/datasets", "All datasets, by name", access: .operator,
        answers: .json(200, "A page of datasets"), problems: [.conflict])
}

package struct ShowDataset: APIOperation {
    package static let endpoint: Endpoint<Dataset> = Endpoint(
        Self(), .GET, "/v1/datasets/{name}", "One dataset with its progress", access: .operator,
        answers: .json(200, "The dataset"), problems: [.notFound, .conflict])
    @Path package var name: DatasetName = .blank
}

package struct ExportDataset: APIOperation {
    static let onlyNote: String =
        "only the rows with these verdicts or canWrite, with commas; new and left narrow that; never one marked doNotContact. "
        + "Verdicts and canWrite make a work list, which has no row flagged doubtful, demo, disputed, unconfirmed or "
        + "conditional"
    static let notContactedNote: String =
        "true: a work list without those who are ticked in any dataset, or marked doNotContact, and with each account once"

    package static let endpoint: Endpoint<Done> = Endpoint(
        Self(), .GET, "/v1/datasets/{name}/export", "The answer table, streamed", access: .operator,
        answers: .text("text/csv", "The dataset's rows in their order, with the answers beside them"),
        .text("text/tab-separated-values", "Quoted like CSV"), .text("application/x-ndjson", "An object for each row"),
        .text("application/vnd.openxmlformats-officedocument.spreadsheetml.sheet", "A workbook"),
        problems: [.notFound, .conflict])
    @Path package var name: DatasetName = .blank
    @QueryItem(note: "csv if not given") package var format: TableFormat? = nil
    @QueryItem(note: ExportDataset.onlyNote) package var only: String? = nil
    @QueryItem(note: "only the rows whose verdict has changed since") package var changedSince: Timestamp? = nil
    @QueryItem(note: ExportDataset.notContactedNote) package var notContacted: Bool = false
    @QueryItem(note: ExportCounts.note) package var counts: Bool = false
}

package struct ListDatasetRows: APIOperation {
    package static let endpoint: Endpoint<Page<DatasetItem>> = Endpoint(
        Self(), .GET, "/v1/datasets/{name}/rows", "The rows of the answer table", access: .operator,
        answers: .json(200, "A page of rows, which can be short"), problems: [.notFound, .conflict])
    @Path package var name: DatasetName = .blank
    @QueryItem(note: ExportDataset.onlyNote) package var only: String? = nil
    @QueryItem(note: "only the rows whose verdict has changed since") package var changedSince: Timestamp? = nil
    @QueryItem(note: "only the rows with this text in an own cell, in any letter case") package var q: String? = nil
    @QueryItem(note: ExportDataset.notContactedNote) package var notContacted: Bool = false
}

package struct ExportDatasetGraph: APIOperation {
    static let columnsNote: String = "the own columns that it has: some of the dataset's graphColumns, with commas"

    package static let endpoint: Endpoint<Done> = Endpoint(
        Self(), .GET, "/v1/datasets/{name}/graph", "Who follows whom, by the lists of the dataset's accounts",
        access: .operator, answers: .text("application/graphml+xml", "An edge goes from the follower to the followed"),
        .text("text/csv", "The edges, under Source,Target"), .text("application/x-ndjson", "{source, target}"),
        .text("text/html", "A picture of the follows among the dataset's accounts, in one file"),
        problems: [.notFound, .conflict])
    @Path package var name: DatasetName = .blank
    @QueryItem(note: "graphml if not given") package var format: GraphFormat? = nil
    @QueryItem(note: "now if not given") package var asOf: Timestamp? = nil
    @QueryItem(note: "true: only the dataset's own accounts") package var within: Bool = false
    @QueryItem(.length(1...4000), note: ExportDatasetGraph.columnsNote) package var columns: String? = nil
    @QueryItem(note: ExportCounts.note) package var counts: Bool = false
}

package struct RecheckDataset: APIOperation {
    package static let endpoint: Endpoint<RecheckOutcome> = Endpoint(
        Self(), .POST, "/v1/datasets/{name}/rechecks", "Check the dataset's accounts again", access: .operator,
        answers: .json(200, "How many accounts were queued again"), problems: [.notFound, .conflict])
    @Path package var name: DatasetName = .blank
    @Field(.range(0...Int(Int32.max)), note: "keep the answers that are younger than this")
    package var olderThanSeconds: Int? = nil
}

package struct DeleteDataset: APIOperation {
    package static let endpoint: Endpoint<Done> = Endpoint(
        Self(), .DELETE, "/v1/datasets/{name}", "Erase a dataset's rows; its accounts and their results stay",
        access: .operator, answers: .empty("Erased"), problems: [.notFound, .conflict])
    @Path package var name: DatasetName = .blank
    @QueryItem(note: "true: also if it has contacts or notes, which are lost; without it, the answer is then 409")
    package var force: Bool = false
}

extension Call {
    /// A call that goes through all rows of a dataset may take this much longer than others, in seconds.
    static var secondsForAllRows: Int { 3600 }

    /// All datasets.
    public static var datasets: Call<Page<Dataset>> { .init(ListDatasets()) }

    /// A dataset with its progress.
    public static func dataset(_ name: String) -> Self where Answer == Dataset {
        Self(ShowDataset()) { $0.$name = name }
    }

    /// The rows of a dataset's answer table.
    ///
    /// - Parameters:
    ///   - only: Keeps the rows with these verdicts. `canWrite` keeps those that a sender can write to.
    ///   - changedSince: Keeps the rows whose verdict has changed since this time (RFC 3339).
    ///   - containing: Keeps the rows with this text in one of the dataset's own cells.
    public static func datasetRows(
        _ name: String, only: [String]? = nil, changedSince: String? = nil, containing: String? = nil
    ) -> Self where Answer == Page<DatasetItem> {
        Self(ListDatasetRows(only: only?.joined(separator: ","), q: containing)) {
            ($0.$name, $0.$changedSince) = (name, changedSince)
        }
    }

    /// A row for each account that is not ticked in any dataset, not marked `doNotContact`, and has no unsure answer.
    ///
    /// - Parameter only: Keeps the rows with these verdicts. `canWrite` keeps those that a sender can write to.
    public static func notContactedRows(_ name: String, only: [String]? = nil) -> Self
    where Answer == Page<DatasetItem> {
        Self(ListDatasetRows(only: only?.joined(separator: ","), notContacted: true)) { $0.$name = name }
    }

    /// Queues a dataset's accounts to be checked again: all, or those whose answers are older than an age.
    public static func recheckDataset(_ name: String, olderThanSeconds: Int? = nil) -> Self
    where Answer == RecheckOutcome {
        var call = Self(RecheckDataset(olderThanSeconds: olderThanSeconds), waitSeconds: secondsForAllRows) {
            $0.$name = name
        }
        call.body = call.body ?? [String: Int]()
        return call
    }

    /// Changes a dataset's options, and queues the checks that the new options need. Omitted options stay as they are.
    ///
    /// - Parameters:
    ///   - ask: Questions to add.
    ///   - maxConnections: Longer lists are skipped. Raising it queues the lists that were.
    ///   - maxAgeSeconds: Older answers are asked again.
    ///   - everySeconds: The cluster rechecks the dataset once in each such period. 0 is never.
    ///   - details: Whether to keep each account's name, bio and counts. `false` erases them.
    public static func setDataset(
        _ name: String, ask: [String]? = nil, maxConnections: Int? = nil, maxAgeSeconds: Int? = nil,
        everySeconds: Int? = nil, details: Bool? = nil
    ) -> Self where Answer == Dataset {
        let change = ChangeDataset(
            ask: ask?.joined(separator: ","), maxConnections: maxConnections, maxAgeSeconds: maxAgeSeconds,
            everySeconds: everySeconds, details: details)
        return changeDataset(name, change)
    }

    /// Says who will write, so that the dataset's table gets `canWrite`. An empty list removes the senders.
    ///
    /// - Parameter senders: Up to ten accounts on Bluesky.
    public static func setSenders(_ senders: [String], of dataset: String) -> Self where Answer == Dataset {
        changeDataset(dataset, ChangeDataset(from: senders.isEmpty ? "none" : senders.joined(separator: ",")))
    }

    /// Sets the address of the group on Bluesky that each recheck reads again. `nil` removes it.
    public static func setSource(_ link: String?, of dataset: String) -> Self where Answer == Dataset {
        changeDataset(dataset, ChangeDataset(source: link ?? "none"))
    }

    package static func changeDataset(_ name: String, _ change: ChangeDataset) -> Self where Answer == Dataset {
        var call = Self(change, waitSeconds: secondsForAllRows) { $0.$name = name }
        call.body = call.body ?? [String: Int]()
        return call
    }

    /// Erases a dataset's rows, and withdraws the tasks that nothing else asks for. Its accounts and their results stay.
    ///
    /// - Parameter force: Whether to erase contacts and notes too, so that other datasets offer those people again.
    ///   Without it, the node answers `409` if the dataset has any.
    public static func deleteDataset(_ name: String, force: Bool = false) -> Self where Answer == Done {
        Self(DeleteDataset(force: force), waitSeconds: secondsForAllRows) { $0.$name = name }
    }

    /// The head of an upload, whose body is a file.
    package static func addDataset(_ operation: AddDataset) -> Self where Answer == Dataset { Self(operation) }

    /// The head of an export, whose answer is a stream.
    package static func exportDataset(
        _ name: String, format: String, only: String?, changedSince: String?, notContacted: Bool = false
    ) -> Self where Answer == Done {
        Self(ExportDataset(only: only, notContacted: notContacted)) {
            ($0.$name, $0.$format, $0.$changedSince) = (name, format, changedSince)
        }
    }

    package static func datasetGraph(
        _ name: String, format: String, asOf: String?, within: Bool = false, columns: String? = nil
    ) -> Self where Answer == Done {
        Self(ExportDatasetGraph(within: within, columns: columns)) {
            ($0.$name, $0.$format, $0.$asOf) = (name, format, asOf)
        }
    }

    package static func datasetChanges(_ name: String, format: String, since: String?) -> Self where Answer == Done {
        Self(ExportDatasetChanges()) { ($0.$name, $0.$format, $0.$since) = (name, format, since) }
    }
}

/// A table of accounts that an organiser brought, with the questions asked of it.
public struct Dataset: Model {
    /// `[a-z][a-z0-9-]{0,31}`.
    public var name: String = ""
    /// A title for people.
    public var title: String = ""
    /// A description for people.
    public var about: String = ""
    /// Some of `dm`, `followings` and `followers`.
    public var questions: [String] = []
    /// The dataset's own headings.
    public var columns: [String] = []
    /// The heading above the accounts.
    public var accountColumn: String = ""
    /// The own columns that a graph has if they are named; `nil` if there are none.
    public var graphColumns: [String]?
    /// Where its file has refusals, as its upload has named them; `nil` if that has not.
    public var refused: [String]?
    /// The same for contacts.
    public var contactedColumn: [String]?
    /// The encoding that was named for its file; `nil` if none was.
    public var encoding: String?
    /// When it was added or replaced.
    public var createdAt: Date = Date.distantPast
    /// All rows, the invalid ones included.
    public var rows: Int = 0
    /// Rows that name no account.
    public var invalid: Int = 0
    /// Rows of the file that were left out because their accounts are blocked.
    public var blocked: Int = 0
    /// Distinct accounts: `done + failed + waiting`.
    public var accounts: Int = 0
    /// Accounts for which all questions are answered.
    public var done: Int = 0
    /// Accounts for which nothing waits, and a question has no answer.
    public var failed: Int = 0
    /// Accounts for which a question waits or is being checked.
    public var waiting: Int = 0
    /// Accounts by their current verdict.
    @Field(.valid(.verdict)) public var byVerdict: [String: Int] = [:]
    /// The senders by their present names; `nil` if it has none.
    public var from: [String]?
    /// The ids of the senders, as far as they are known; `nil` if it has none.
    public var fromIDs: [String]?
    /// Accounts by whether a sender can write to them; `nil` if it has no senders. Those that are marked `doNotContact`
    /// count as `no`.
    public var byCanWrite: ByCanWrite?
    /// The first of ``sources``.
    public var source: String?
    /// The addresses of the groups that each recheck reads again; `nil` if it has none.
    public var sources: [String]?
    /// The state of each of ``sources``.
    public var groups: [Group]?
    /// When those groups were last read.
    public var sourceReadAt: Date?
    /// What the last reading of those groups has found.
    public var members: Members?
    /// Accounts that are ticked as contacted in this dataset.
    public var contacted: Int?
    /// Accounts that have a note with a text in this dataset; `nil` like ``contacted``.
    public var notes: Int?
    /// Sentences that say why work does not move, and what to do.
    public var waitingFor: [String] = []
    /// The failed accounts that have a result which nobody has confirmed; `nil` if there are none.
    public var leftUnconfirmed: Int?
    /// The waiting and failed accounts about which volunteers disagree; `nil` if there are none.
    public var disputed: Int?
    /// Longer lists are skipped.
    public var maxConnections: Int?
    /// Answers that were older when their question was asked are asked again; `nil` if none is too old.
    public var maxAgeSeconds: Int?
    /// The cluster rechecks the dataset once in each such period; 0 is never.
    @Always public var everySeconds: Int? = nil
    /// Whether its table has each account's name, bio and counts.
    @Always public var details: Bool? = nil
    /// Accounts whose details are missing, because their volunteer's program sends none.
    public var withoutDetails: Int?
    /// When the next of these rechecks begins.
    public var nextRecheckAt: Date?
    /// When the last recheck began, by order or by schedule.
    public var recheckedAt: Date?
    /// Answers that the cluster had before the dataset asked for them.
    public var reused: Int?
    /// The time of the oldest reused answer.
    public var oldestReusedAt: Date?
    /// The progress of each question.
    public var byQuestion: ByQuestion?
    /// How much of all its lists is stored; `nil` if it asks for none.
    public var coverage: Coverage?
    /// How long the rest takes at the pace so far; `nil` unless accounts wait and work on them has begun.
    @Field(.whole) public var timeLeftSeconds: Double? = nil
    /// How its file was read. Only the answer to the upload has it.
    public var reading: FileReading?

    package static let schemaNote: String =
        "rows: with the invalid ones, without the blocked ones; accounts = done + failed + waiting; "
        + "waitingFor: why work does not move, and what to do; reused: answers from before the dataset asked"
    package init() {}
}

/// One row of an answer table.
public struct DatasetItem: Model {
    /// The cells by their headings.
    public var cells: [String: JSONValue] = [:]

    package static let schemaNote: String = "a member for each heading of the answer table"
    package static let schemaFields: [FieldDescription] = []
    package init() {}

    /// Reads one flat object.
    public init(from decoder: any Decoder) throws { cells = try [String: JSONValue](from: decoder) }

    /// Writes one flat object.
    public func encode(to encoder: any Encoder) throws { try cells.encodeSorted(to: encoder) }
}

/// The first rows of a file, as a dataset would have them.
package struct DatasetPreview: Model {
    package struct Row: Model {
        package var cells: [String] = []
        package var account: String?
        package var doubtful: Bool?
        package var refused: Bool?
        package var contacted: Bool?

        package static let schemaName: String = "DatasetPreviewRow"
        package static let schemaNote: String = "account: absent if the row is invalid"
        package init() {}
    }

    package var columns: [String] = []
    package var column: Int = 0
    package var otherSheets: Int = 0
    package var rows: [Row] = []
    package var reading: FileReading?
    package var byPlatform: [String: Int] = [:]
    package var values: [[String]] = []
    package var possibleRefusals: [String]?
    package var possibleContacts: [String]?
    package var fault: String?
    package var senders: [String]?
    package var removedRows: Int?

    package static let schemaNote: String =
        "column: the number of the accounts' column, from 1; byPlatform: the rows that name an account there; "
        + "rows: the first, and the first that have refused or were contacted; values: of each column, if they are few; "
        + "possibleRefusals, possibleContacts: the places about which an upload would ask; "
        + "fault: what else keeps its records from being read; senders: those on Bluesky in the column via; "
        + "removedRows: the rows of the replaced dataset that the file lacks"
    package init() {}
}
