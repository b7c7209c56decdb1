import API
import Coding
import Coordinator
import Datasets
import HTTPServer
import ShardMessages
import Tables
import Values

/// Reporting results.
extension Endpoints {
    package var results: [Route] {
        var route = Route(ReportResults.self, at: .lease, faultIfMalformed: .malformed, handler: report)
        route.isReport = true
        return [route]
    }

    private func report(_ operation: ReportResults, _ call: Call) async throws -> Receipt {
        guard let given = call.json?["results"], given.count <= HTTPLimits.rowsPerReport else {
            throw MalformedCall(.tooLarge("One report may carry at most \(HTTPLimits.rowsPerReport) rows."))
        }
        var report = ReportRows(capacity: given.count)
        for row in given.elements { report.judge(row) }
        let receipt = try await submit(&report, operation, call)
        return .with {
            $0.accepted = receipt.accepted
            $0.replayed = receipt.replayed
            $0.discarded = receipt.discarded
            $0.rejected = report.rejected(with: receipt)
            $0.remaining = receipt.remaining
            $0.state = receipt.state.rawValue
        }
    }

    private func submit(_ report: inout ReportRows, _ operation: ReportResults, _ call: Call) async throws
        -> ReportReceipt
    {
        if report.isMalformed {
            let first = report.firstFault.map { " The first error is \($0)." } ?? " A row must be an object."
            throw MalformedCall(.invalidFields("None of the rows is well-formed." + first, field: "results"))
        }
        do {
            return try await call.run(
                ReportCall(
                    lease: leaseID(operation.lease, call), rows: report.rows, release: operation.report.release,
                    from: call.peer.source))
        } catch let refusal as Refusal where refusal == .wrongSchema && !report.rows.isEmpty {
            // Only the lease's shard knows which schema the rows must have.
            report.rejectForOtherSchema()
            return try await submit(&report, operation, call)
        }
    }
}

// MARK: Reading a result

/// Validates the format of a report's rows. Valid rows go to the shard; the others are rejected here.
private struct ReportRows {
    typealias Rejected = Receipt.Rejected

    private(set) var rows: [ReportedResult] = []
    /// Rows that are objects with the fields and types of a result, whatever their values.
    private var wellFormed = 0
    /// The original index of each valid row.
    private var positions: [Int] = []
    private var rejectedHere: [Rejected] = []
    private var rowsWithUnknownField: Set<Int> = []
    private var count = 0

    init(capacity: Int) {
        rows.reserveCapacity(capacity)
        positions.reserveCapacity(capacity)
    }

    mutating func judge(_ value: ParsedJSON) {
        defer { count += 1 }
        var fault: String?
        var row = ReportRow()
        guard row.read(value, fault: &fault) else {
            if row.hasUnknownField { rowsWithUnknownField.insert(count) }
            return reject(value["screenName"]?.string, .malformedRow, field: fault)
        }
        let name = ScreenName(row.screenName)
        if let name, let account = row.accountID, !ResultRules.allows(account, for: name) {
            return reject(row.screenName.string, .malformedRow, field: "accountID")
        }
        wellFormed += 1
        guard let name else { return reject(row.screenName.string, .invalidScreenName) }
        guard let verdict = ResultRules.verdict(named: row.verdict, ofList: row.list != nil) else {
            return reject(row.screenName.string, .invalidVerdict)
        }
        if row.list?.isRefused(on: name.platform) == true {
            return reject(row.screenName.string, .invalidScreenName, field: "related[0].screenName")
        }
        if row.list?.isComplete == false, row.details.profile != nil { row.details.profile = nil }
        rows.append(
            ReportedResult(
                screenName: name, accountID: row.accountID, verdict: verdict, followsChecker: row.followsChecker,
                checkedAt: row.checkedAt, details: row.details, list: row.list?.part(on: name.platform)))
        if let found = row.currentName, !found.isID, found.platform == name.platform {
            rows[rows.count - 1].foundName = found == name ? .own : .other(found)
        }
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

    /// The path of the first malformed field, and what was expected if the field is unknown.
    var firstFault: String? {
        guard let row = rejectedHere.first(where: { $0.field != nil }), let field = row.field else { return nil }
        let path: String = "results[\(row.index)].\(field)"
        guard rowsWithUnknownField.contains(row.index) else { return path }
        return "\(path), which is an unknown field: a list belongs in related, and a verdict in verdict"
    }

    private mutating func reject(_ screenName: String?, _ reason: RowRejection, field: String? = nil) {
        let shown = InvalidRow.shown(screenName ?? "")
        rejectedHere.append(Rejected(index: count, screenName: shown, reason: reason.rawValue, field: field))
    }

    /// The rows rejected here or by the shard, in their original order.
    ///
    /// The shard calls a row malformed if it is of the other schema: `verdict` is then missing, or must not be there.
    func rejected(with receipt: ReportReceipt) -> [Rejected] {
        let later = receipt.rejected.compactMap { rejected in
            positions.indices.contains(rejected.row)
                ? Rejected(
                    index: positions[rejected.row], screenName: rows[rejected.row].screenName.folded,
                    reason: rejected.reason.rawValue, field: rejected.reason == .malformedRow ? "verdict" : nil) : nil
        }
        return (rejectedHere + later).sorted { $0.index < $1.index }
    }
}

/// One row as it was sent: an object with known fields of the right types.
///
/// It is read without the model `CheckResult`, because every user passes through here. A test compares the two.
private struct ReportRow {
    var screenName = ShortText.empty
    var verdict = ShortText.empty
    var accountID: AccountID?
    var currentName: ScreenName?
    var followsChecker = false
    var checkedAt: Timestamp?
    var details = ResultDetails()

    /// The fields of schema `users`. A row without `verdict` is of that schema.
    var list: ListFields?
    private(set) var hasUnknownField: Bool = false

    /// Parses a row in one pass. Returns `false` if it is malformed, and sets `fault` if a field is the cause.
    @inline(__always)
    mutating func read(_ value: ParsedJSON, fault: inout String?) -> Bool {
        guard value.kind == .object else { return false }
        var screenName: ShortText?
        var verdict: ShortText?
        for (key, member) in value.members {
            if key == "screenName" {
                screenName = member.shortText
            } else if key == "verdict" {
                verdict = member.shortText
                if verdict == nil { fault = "verdict" }
            } else if key == "accountID" {
                accountID = member.shortText.flatMap { AccountID($0) }
                if accountID == nil { fault = "accountID" }
            } else if key == "currentName" {
                if let text = member.shortText { currentName = ScreenName(text) } else { fault = "currentName" }
            } else if key == "followsChecker" {
                if let flag = member.boolean { followsChecker = flag } else { fault = "followsChecker" }
            } else if key == "checkedAt" {
                checkedAt = member.string.flatMap { Timestamp($0) }
                if checkedAt == nil { fault = "checkedAt" }
            } else if key == "note" {
                details.note = member.string
                if details.note.map(ResultRules.allows(note:)) != true { fault = "note" }
            } else if key == "flags" {
                if let words = Self.words(in: member) { details.flags = words } else { fault = "flags" }
            } else if key == "profile" {
                if member.kind == .object { details.profile = AccountProfile(member).stored } else { fault = "profile" }
            } else if let field = DetailField.all.first(where: { key.equals($0.name) }) {
                if let value = field.read(member) { details[field.name] = value } else { fault = field.name }
            } else {
                if list == nil { list = ListFields() }
                hasUnknownField = list?.read(key, member, fault: &fault) != true
                if hasUnknownField { fault = InvalidRow.shown(key.text) }
            }
            if fault != nil { return false }
        }
        if verdict == nil, list == nil { list = ListFields() }
        if let list { fault = verdict != nil || value["followsChecker"] != nil ? "verdict" : list.contradiction }
        guard fault == nil, let screenName, let verdict = verdict ?? list.map({ ShortText($0.outcome) }) else {
            if screenName == nil { fault = "screenName" }
            return false
        }
        self.screenName = screenName
        self.verdict = verdict
        return true
    }

    /// Reads an array of words, or one text with spaces between them.
    private static func words(in value: ParsedJSON) -> [String]? {
        // No known word has other characters, and comparing them can take quadratic time.
        func isPlain(_ word: String) -> Bool { word.utf8.allSatisfy { $0 < 0x80 } }
        if let text = value.string {
            return text.utf8.split(separator: UInt8(ascii: " ")).compactMap { String($0) }.filter(isPlain)
        }
        guard value.kind == .array else { return nil }
        let words = value.elements.compactMap(\.string)
        return words.count == value.count ? words.filter(isPlain) : nil
    }
}

/// The fields that only a row of schema `users` has.
private struct ListFields {
    private(set) var outcome = Values.Verdict.listed.name
    /// A name is `nil` if it is missing or invalid.
    private var related: [ResultRules.Entry] = []
    private var number = 0
    private(set) var isComplete = true

    func part(on platform: Platform) -> ShardMessages.ListPart {
        ShardMessages.ListPart(
            related: related.compactMap { ResultRules.user(for: $0, on: platform) }, number: number, isLast: isComplete)
    }

    /// The field that contains names although the row's outcome says that there is no list.
    var contradiction: String? {
        guard let verdict = Values.Verdict(name: outcome), verdict != .listed else { return nil }
        return !related.isEmpty ? "related" : isComplete ? nil : "complete"
    }

    func isRefused(on platform: Platform) -> Bool {
        number == 0 && !ResultRules.allows(firstPart: related, on: platform)
    }

    /// Returns `false` for an unknown field, and sets `fault` for a malformed one.
    mutating func read(_ key: JSONKey, _ value: ParsedJSON, fault: inout String?) -> Bool {
        if key == "related" {
            fault = value.kind == .array ? readUsers(value) : "related"
        } else if key == "outcome" {
            if let text = value.string { outcome = text } else { fault = "outcome" }
        } else if key == "part" {
            if let part = value.number?.integer, API.ListPart.numbers.contains(part) {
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
    private mutating func readUsers(_ entries: ParsedJSON) -> String? {
        related.reserveCapacity(entries.count)
        for (index, entry) in entries.elements.enumerated() {
            let text: ShortText? = entry["screenName"]?.shortText
            let hasOnlyName: Bool = text != nil && entry.count == 1
            let account = hasOnlyName ? nil : entry["accountID"]?.shortText.flatMap { AccountID($0) }
            guard hasOnlyName || account != nil && entry.count == (text == nil ? 1 : 2) else {
                return "related[\(index)]"
            }
            related.append((text.flatMap { ScreenName($0) }, account))
        }
        return nil
    }
}
