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
    private var wellFormed = 0
    /// The original index of each valid row.
    private var positions: [Int] = []
    private var rejectedHere: [Rejected] = []
    private var count = 0

    private static let verdicts = Service.Schema.verdict.verdicts
    private static let outcomes = Service.Schema.users.verdicts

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
        guard let verdict = Verdict(name: row.verdict),
            (row.list == nil ? Self.verdicts : Self.outcomes).contains(verdict)
        else {
            return reject(row.screenName, .invalidVerdict)
        }
        if let index = row.list?.firstInvalidName(on: name.platform) {
            return reject(row.screenName, .invalidScreenName, field: "related[\(index)].screenName")
        }
        rows.append(
            ReportedResult(
                screenName: name, accountID: row.accountID, verdict: verdict, followsChecker: row.followsChecker,
                checkedAt: row.checkedAt, note: row.note, list: row.list?.part))
        positions.append(count)
    }

    /// Whether there are rows and none is well-formed.
    var isMalformed: Bool { count > 0 && wellFormed == 0 }

    /// Rejects all valid rows, because the lease's service has the other schema.
    mutating func rejectForOtherSchema() {
        var receipt = ReportReceipt()
        receipt.rejected = rows.indices.map { ReportReceipt.Rejected(row: $0, reason: .malformedRow) }
        rejectedHere = rejected(with: receipt)
        wellFormed -= rows.count
        (rows, positions) = ([], [])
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
    ///
    /// The shard calls a row malformed if it is of the other schema: `verdict` is then missing, or must not be there.
    func rejected(with receipt: ReportReceipt) -> [Rejected] {
        let later = receipt.rejected.compactMap { rejected in
            positions.indices.contains(rejected.row)
                ? Rejected(
                    index: positions[rejected.row], screenName: rows[rejected.row].screenName.folded,
                    reason: rejected.reason, field: rejected.reason == .malformedRow ? "verdict" : nil) : nil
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

    /// The fields of schema `users`. A row without `verdict` is of that schema.
    var list: ListFields?

    static let schema = JSONSchema.oneOf([
        .object(
            shared + [
                .required("verdict", .string(.oneOf(Service.Schema.verdict.verdicts.map(\.name)))),
                .optional("followsChecker", .boolean),
            ]),
        .object(shared + ListFields.properties),
    ])

    private static let shared: [JSONProperty] = [
        .required("screenName", .string(.screenName)),
        .optional("accountID", .string(.accountID)),
        .optional("checkedAt", .string(.length(1...64)), "RFC 3339"),
        .optional("note", .string(.length(0...HTTPLimits.noteBytes))),
    ]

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
                if verdict == nil { fault = "verdict" }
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
                if list == nil { list = ListFields() }
                guard list?.read(key, member, fault: &fault) == true else { return nil }
            }
            if fault != nil { return nil }
        }
        if verdict == nil, list == nil { list = ListFields() }
        if let list { fault = verdict != nil || value["followsChecker"] != nil ? "verdict" : list.contradiction }
        guard fault == nil, let screenName, let verdict = verdict ?? list?.outcome else {
            if screenName == nil { fault = "screenName" }
            return nil
        }
        self.screenName = screenName
        self.verdict = verdict
    }
}

/// The fields that only a row of schema `users` has.
struct ListFields {
    private(set) var outcome = Verdict.listed.name
    /// `nil` stands for an invalid name.
    private var related: [UserReference?] = []
    private var number = 0
    private var isComplete = true

    static let properties: [JSONProperty] = [
        .optional("outcome", .string(.oneOf(Service.Schema.users.verdicts.map(\.name))), "listed if not given"),
        .optional("related", .array(of: user, count: 0...Int.max)),
        .optional("part", .integer(partNumbers), "0 if not given; parts come in order"),
        .optional("complete", .boolean, "true if not given; false in every part but the last"),
    ]
    private static let user = JSONSchema.object([
        .required("screenName", .string(.screenName)), .optional("accountID", .string(.accountID)),
    ])
    private static let partNumbers = 0...Int(Int32.max)

    var part: ListPart { ListPart(related: related.compactMap { $0 }, number: number, isLast: isComplete) }

    /// The field that announces names although the outcome says that there is no list.
    var contradiction: String? {
        guard let verdict = Verdict(name: outcome), verdict != .listed else { return nil }
        return !related.isEmpty ? "related" : isComplete ? nil : "complete"
    }

    func firstInvalidName(on platform: Platform) -> Int? { related.firstIndex { $0?.screenName.platform != platform } }

    /// Returns `false` for an unknown field, and sets `fault` for a malformed one.
    mutating func read(_ key: JSONKey, _ value: JSONValue, fault: inout String?) -> Bool {
        if key == "related" {
            fault = value.kind == .array ? readUsers(value) : "related"
        } else if key == "outcome" {
            if let text = value.string { outcome = text } else { fault = "outcome" }
        } else if key == "part" {
            if let part = value.number?.integer, Self.partNumbers.contains(part) {
                number = part
            } else {
                fault = "part"
            }
        } else if key == "complete" {
            if let flag = value.boolean { isComplete = flag } else { fault = "complete" }
        } else {
            return false
        }
        return true
    }

    /// Returns the path of the first malformed entry.
    private mutating func readUsers(_ entries: JSONValue) -> String? {
        for (index, entry) in entries.elements.enumerated() {
            let account = entry.count > 1 ? entry["accountID"]?.string.flatMap { AccountID($0) } : nil
            guard let text = entry["screenName"]?.string, entry.count == (account == nil ? 1 : 2) else {
                return "related[\(index)]"
            }
            let name = ScreenName(text)
            if let name, let account, account.platform != name.platform { return "related[\(index)].accountID" }
            related.append(name.map { UserReference(screenName: $0, accountID: account) })
        }
        return nil
    }
}
