import Foundation
import Values

package struct ViewDataset: APIOperation {
    /// The most rows of one answer.
    package static let mostRows: Int = 200

    package static let endpoint: Endpoint<DatasetView> = Endpoint(
        Self(), .GET, "/v1/datasets/{name}/view", "The answer table, filtered, sorted and counted", access: .operator,
        answers: .json(200, "Some rows, and the counts"), .text("text/csv", "With a format: all rows that match"),
        .text("text/tab-separated-values", "Quoted like CSV"), .text("application/x-ndjson", "An object for each row"),
        .text("application/vnd.openxmlformats-officedocument.spreadsheetml.sheet", "A workbook"),
        problems: [.notFound, .conflict])
    @Path package var name: DatasetName = .blank
    @QueryItem(note: ExportDataset.onlyNote) package var only: String? = nil
    @QueryItem(note: ExportDataset.notContactedNote) package var notContacted: Bool = false
    @QueryItem(note: "true: notContacted, and canWrite is yes, or the verdict is dm on a platform without a sender")
    package var worklist: Bool = false
    @QueryItem(note: "true: only the rows that are ticked or marked") package var contacted: Bool = false
    @QueryItem(.length(1...1000), note: "only the rows that this sender can write to") package var via: String? = nil
    @QueryItem(.length(1...1000), note: "only the rows in the group with this title") package var group: String? = nil
    @QueryItem(note: "only the rows that a later reading has flagged left") package var leftSince: Timestamp? = nil
    @QueryItem(note: "only the rows with all these flags, with commas") package var flags: String? = nil
    @QueryItem(note: "only the rows whose verdict has changed since") package var changedSince: Timestamp? = nil
    @QueryItem(
        .length(0...1000),
        note: "only the rows with this text in an own cell, a name or a bio, or with this profile's address")
    package var q: String? = nil
    @QueryItem(.length(0...1000), note: "like q, for words that must all occur; quotation marks make a phrase")
    package var words: String? = nil
    @QueryItem(note: #"only the rows with these cells, as JSON: {"party":"Amber"}"#) package var cells: String? = nil
    @QueryItem(note: "a heading; numbers come before texts, and empty cells last") package var sort: String? = nil
    @QueryItem(note: "true: the largest first") package var descending: Bool = false
    @QueryItem(note: "a heading by which the matching rows are counted; by groups, a row counts in each of its groups")
    package var by: String? = nil
    @QueryItem(.range(0...Int(Int32.max)), note: "matching rows to pass over") package var offset: Int? = nil
    @QueryItem(
        .range(0...Int(UInt32.max)), note: "a row's number; the rows begin after it, even if it no longer matches")
    package var after: Int? = nil
    @QueryItem(.range(0...ViewDataset.mostRows), note: "25 if not given") package var limit: Int? = nil
    @QueryItem(note: "true: answer at once, from the first rows alone") package var glimpse: Bool = false
    @QueryItem(.length(1...4000), note: "just the rows with these numbers, with commas; nothing is filtered or counted")
    package var rows: String? = nil
    @QueryItem(note: "stream all matching rows as a file") package var format: TableFormat? = nil
}

package struct ShowDatasetNetwork: APIOperation {
    package static let endpoint: Endpoint<DatasetNetwork> = Endpoint(
        Self(), .GET, "/v1/datasets/{name}/network", "The follows among the dataset's accounts, for a picture",
        access: .operator, answers: .json(200, "The best connected accounts"), problems: [.notFound, .conflict])
    @Path package var name: DatasetName = .blank
    @QueryItem(.length(1...4000), note: ExportDatasetGraph.columnsNote) package var columns: String? = nil
}

package struct ShowDatasetCurve: APIOperation {
    package static let endpoint: Endpoint<DatasetCurve> = Endpoint(
        Self(), .GET, "/v1/datasets/{name}/curve", "The dataset's answers over time, since it was added or rechecked",
        access: .operator, answers: .json(200, "The curve"), problems: [.notFound, .conflict])
    @Path package var name: DatasetName = .blank
}

package struct ShowDatasetWaits: APIOperation {
    package static let endpoint: Endpoint<DatasetWaits> = Endpoint(
        Self(), .GET, "/v1/datasets/{name}/waits", "Why the dataset's accounts wait, for programs", access: .operator,
        answers: .json(200, "The reasons"), problems: [.notFound, .conflict])
    @Path package var name: DatasetName = .blank
}

extension Call {
    package static func datasetWaits(_ name: String) -> Self where Answer == DatasetWaits {
        Self(ShowDatasetWaits()) { $0.$name = name }
    }

    /// Counts the accounts of a headline, as `writable`.
    package static func writable(in name: String) -> Self where Answer == DatasetView {
        Self(ViewDataset(limit: 0), waitSeconds: secondsForAllRows) { $0.$name = name }
    }

    /// Counts, as `matching`, the rows that are flagged `demo`, and gives the first of them.
    package static func madeUpRows(_ name: String, glimpse: Bool = false) -> Self where Answer == DatasetView {
        Self(ViewDataset(flags: AnswerFlag.demo.rawValue, glimpse: glimpse), waitSeconds: secondsForAllRows) {
            $0.$name = name
        }
    }
}

extension Dataset {
    /// A headline waits for its count, which reads every row. This many take less than a second.
    private static let rowsCountedForHeadline: Int = 20_000

    /// Whether a headline asks for ``DatasetView/writable``. Otherwise ``byCanWrite`` is an upper bound.
    package var countsWritable: Bool { byCanWrite?.yes ?? 0 > 0 && rows <= Self.rowsCountedForHeadline }
}

/// One page of a dataset's answer table, with counts over the whole table.
package struct DatasetView: Model {
    package struct Row: Model {
        package var cells: [String] = []
        package var account: String?
        package var number: Int?
        package var contact: DatasetNote?
        package var unknownWord: Bool?

        package static let schemaName: String = "DatasetViewRow"
        package static let schemaNote: String =
            "account: its name or id:ID; absent if the row is invalid; number: for the parameter rows; contact: if it has an id; "
            + "unknownWord: as in leftOut"
        package init() {}
    }

    package struct LeftOut: Model {
        package var contacted: Int = 0
        package var contactedElsewhere: Int = 0
        package var doNotContact: Int = 0
        package var unknownWord: Int?
        package var doubtful: Int?
        package var demo: Int?
        package var disputed: Int?
        package var unconfirmed: Int?
        package var conditional: Int?
        package var repeated: Int?

        package static let schemaName: String = "DatasetViewLeftOut"
        package static let schemaNote: String =
            "rows that would match but for the mark, a flag of that name, a tick, or an earlier row of their account "
            + "(repeated); each counts once, in that order; an absent count is 0; unknownWord: 0.11.0 stored a word in "
            + "the row that may be a refusal"
        package init() {}

        /// The counts that are not 0, such as "2 rows contacted".
        package var phrases: [String] {
            let reasons: [(count: Int?, text: String)] = [
                (contacted, "contacted"), (contactedElsewhere, "contacted in another dataset"),
                (doNotContact, "flagged doNotContact"),
                (unknownWord, "with a word that may be a refusal (add the file again with --replace)"),
                (doubtful, "flagged doubtful"), (demo, "flagged demo"),
                (disputed, "flagged disputed"), (unconfirmed, "flagged unconfirmed"),
                (conditional, "flagged conditional"), (repeated, "repeating an account"),
            ]
            return reasons.compactMap { count, text in
                guard let count, count > 0 else { return nil }
                return "\(Wording.count(count, "row")) \(text)"
            }
        }
    }

    package struct ByContact: Model {
        package var worklist: Int = 0
        package var contacted: Int = 0
        package var all: Int = 0

        package static let schemaName: String = "DatasetViewByContact"
        package static let schemaNote: String =
            "the rows that match the other filters: with worklist=true, with contacted=true, and with neither"
        package init() {}
    }

    package struct Group: Model {
        package var value: String?
        package var rows: Int = 0
        package var byVerdict: [String: Int] = [:]
        package var byCanWrite: Dataset.ByCanWrite?

        package static let schemaName: String = "DatasetViewGroup"
        package static let schemaNote: String = "value: absent for the sum of all further values"
        package init() {}
    }

    package struct Choice: Model {
        package var heading: String = ""
        package var values: [String] = []

        package static let schemaName: String = "DatasetViewChoice"
        package static let schemaNote: String = "an own column with few values"
        package init() {}
    }

    package var headings: [String] = []
    package var accountColumn: String = ""
    package var added: [String: String] = [:]
    package var rows: [Row] = []
    package var offset: Int?
    package var matching: Int = 0
    package var total: Int = 0
    package var groups: [Group] = []
    package var choices: [Choice] = []
    package var groupTitles: [String] = []
    package var flags: [String: Int] = [:]
    package var leftOut: LeftOut?
    package var byContact: ByContact?
    package var writable: Int?
    package var outdatedSince: Date?
    package var preparedRows: Int?

    package static let schemaNote: String =
        "added: the heading of each added column; groupTitles: the values of the parameter group; flags: of all rows; "
        + "preparedRows: in a glimpse, how far the node is while it reads all rows for a view; "
        + "writable: the accounts with canWrite that a work list has, contacted or not; "
        + "offset: how many matching rows come before these; "
        + "outdatedSince: answers that came after this time may be missing from the counts and the choice of rows, while a large dataset is being checked"
    package init() {}
}

/// The data for the picture of a dataset's follows.
package struct DatasetNetwork: Model {
    package struct Account: Model {
        package var name: String = ""
        package var accountID: String?
        package var verdict: String?
        package var canWrite: String?
        package var followers: Int?
        package var hasSkippedList: Bool?
        package var followedBy: Int = 0
        package var cells: [String]?

        package static let schemaName: String = "DatasetNetworkAccount"
        package static let schemaNote: String =
            "followers: by the profile, or else those that were read; followedBy: by accounts of the dataset; cells: under columns"
        package init() {}
    }

    package var title: String = ""
    package var accounts: Int = 0
    package var follows: Int = 0
    package var unreadLists: Int = 0
    package var unsettled: Int = 0
    package var columns: [String] = []
    package var nodes: [Account] = []
    package var edges: [Int] = []
    package var inside: [Account] = []
    package var outside: [Account] = []

    package static let schemaNote: String =
        "accounts, follows: all, of which nodes and edges may be a part; edges: pairs of positions in nodes, the follower "
        + "first; inside, outside: the most followed; unreadLists: accounts with a list that waits, failed or was skipped; "
        + "unsettled: verdicts that are unconfirmed, disputed, conditional or made up"
    package init() {}
}

package struct DatasetCurve: Model {
    package struct Point: Model {
        package var at: Date = Date.distantPast
        package var results: Int = 0

        package static let schemaName: String = "DatasetCurvePoint"
        package init() {}
    }

    package var points: [Point] = []
    package var isEstimate: Bool = false

    package static let schemaNote: String =
        "results: answers so far, one for each account and question; isEstimate: from a sample of the rows"
    package init() {}
}

package struct DatasetWaits: Model {
    package enum Reason: String, Sendable {
        case noVolunteer, paused, noService, unconfirmed, behind, noVouchedVolunteer, sender, source, coolDown,
            throttled, network, disputed, quarantined
    }

    package struct Wait: Model {
        package var reason: String = ""
        package var platform: String = ""
        package var accounts: Int = 0
        package var service: String?
        package var text: String?
        package var client: String?
        package var until: Date?
        package var needsOperator: Bool?

        package static let schemaName: String = "DatasetWait"
        package static let schemaNote: String =
            "reason: noVolunteer, paused, noService, unconfirmed, disputed or behind; or, with a sentence in text, noVouchedVolunteer, "
            + "network (its budget is used up), quarantined (some volunteers are), "
            + "sender (one cannot be used) or source (a group was not read whole); or, with client and until, coolDown or throttled; "
            + "with unconfirmed, client is the one with the most results that are left waiting; "
            + "needsOperator: no vouched client is about to confirm them"
        package init() {}
    }

    package var waits: [Wait] = []
    package var byPlatform: [String: Int] = [:]

    package static let schemaNote: String = "byPlatform: all accounts, also those that do not wait"
    package init() {}
}
