import Checks

/// Validates the format of a report's rows. Valid rows go to the shard; the others are rejected here.
struct ReportRows {
    struct Rejected {
        var index: Int
        var screenName: String
        var reason: RowRejection
        /// The field that makes a row malformed.
        var field: String?
    }

    private(set) var rows: [ReportedResult] = []
    /// Rows that are objects with the fields and types of a result, whatever their values.
    private(set) var wellFormed = 0
    /// The original index of each valid row.
    private var positions: [Int] = []
    private var rejectedHere: [Rejected] = []
    private var count = 0

    init(capacity: Int) {
        rows.reserveCapacity(capacity)
        positions.reserveCapacity(capacity)
    }

    mutating func judge(_ value: JSONValue) {
        defer { count += 1 }
        var fault: String?
        guard let row = ReportRow(value, fault: &fault) else {
            return reject(value["screenName"]?.string, .malformedRow, field: fault)
        }
        let name = ScreenName(row.screenName)
        if let name, let account = row.accountID, account.platform != name.platform {
            return reject(row.screenName, .malformedRow, field: "accountID")
        }
        wellFormed += 1
        guard let name else { return reject(row.screenName, .invalidScreenName) }
        guard let verdict = Verdict(name: row.verdict), verdict != .listed, verdict != .skipped else {
            return reject(row.screenName, .invalidVerdict)
        }
        rows.append(
            ReportedResult(
                screenName: name, accountID: row.accountID, verdict: verdict, followsChecker: row.followsChecker,
                checkedAt: row.checkedAt, note: row.note))
        positions.append(count)
    }

    /// The path of the first malformed field.
    var firstFault: String? {
        rejectedHere.first { $0.field != nil }.flatMap { row in row.field.map { "results[\(row.index)].\($0)" } }
    }

    private mutating func reject(_ screenName: String?, _ reason: RowRejection, field: String? = nil) {
        let shown = ImportLimits.shown(screenName ?? "")
        rejectedHere.append(Rejected(index: count, screenName: shown, reason: reason, field: field))
    }

    /// The rows rejected here or by the shard, in their original order.
    func rejected(with receipt: ReportReceipt) -> [Rejected] {
        let later = receipt.rejected.compactMap { rejected in
            positions.indices.contains(rejected.row)
                ? Rejected(
                    index: positions[rejected.row], screenName: rows[rejected.row].screenName.folded,
                    reason: rejected.reason) : nil
        }
        return (rejectedHere + later).sorted { $0.index < $1.index }
    }
}

/// One row as it was sent: an object with known fields of the right types.
struct ReportRow {
    var screenName: String
    var verdict: String
    var accountID: AccountID?
    var followsChecker = false
    var checkedAt: Timestamp?
    var note: String?

    static let schema = JSONSchema.object([
        .required("screenName", .string(.screenName)),
        .required("verdict", .string(.oneOf(Service.Schema.verdict.verdicts.map(\.name)))),
        .optional("accountID", .string(.accountID)),
        .optional("followsChecker", .boolean),
        .optional("checkedAt", .string(.length(1...64)), "RFC 3339"),
        .optional("note", .string(.length(0...HTTPLimits.noteBytes))),
    ])

    /// Parses a row in one pass. Returns `nil` if it is malformed, and sets `fault` if a known field is the cause.
    init?(_ value: JSONValue, fault: inout String?) {
        guard value.kind == .object else { return nil }
        var screenName: String?
        var verdict: String?
        for (key, member) in value.members {
            if key == "screenName" {
                screenName = member.string
            } else if key == "verdict" {
                verdict = member.string
            } else if key == "accountID" {
                accountID = member.string.flatMap { AccountID($0) }
                if accountID == nil { fault = "accountID" }
            } else if key == "followsChecker" {
                if let flag = member.boolean { followsChecker = flag } else { fault = "followsChecker" }
            } else if key == "checkedAt" {
                checkedAt = member.string.flatMap { Timestamp($0) }
                if checkedAt == nil { fault = "checkedAt" }
            } else if key == "note" {
                note = member.string
                if (note?.utf8.count ?? .max) > HTTPLimits.noteBytes { fault = "note" }
            } else {
                return nil
            }
            if fault != nil { return nil }
        }
        guard let screenName, let verdict else {
            fault = screenName == nil ? "screenName" : "verdict"
            return nil
        }
        self.screenName = screenName
        self.verdict = verdict
    }
}
