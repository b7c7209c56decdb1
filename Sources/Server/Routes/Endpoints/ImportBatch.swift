import HTTPServer
import ShardMessages
import Tables
import Values

/// The valid and invalid rows of one part of a list of users.
package struct ImportBatch: Sendable {
    /// A line counts from 1. In a JSON array it is the index + 1.
    package var rows: [(line: Int, user: UserReference)] = []
    package var invalid: [InvalidRow] = []

    package init() {}

    package var count: Int { rows.count + invalid.count }

    package mutating func add(_ row: TableRow) {
        if let user = row.user { rows.append((row.line, user)) }
        if let fault = row.invalid { invalid.append(fault) }
    }

    /// Validates a row of the `users` array of a JSON body. Unknown fields make it invalid.
    package mutating func judge(_ row: ParsedJSON, line: Int) {
        var screenName: String?
        var accountID: String?
        for member in row.members {
            if member.key == "screenName", let text = member.value.string {
                screenName = text
            } else if member.key == "accountID", let text = member.value.string {
                accountID = text
            } else {
                return refuse(line, row.text, .malformedRow)
            }
        }
        guard let screenName else { return refuse(line, row.text, .malformedRow) }
        if accountID?.isEmpty == true { return refuse(line, row.text, .invalidAccountID) }
        judge(screenName, accountID ?? "", line: line)
    }

    /// Takes a row if its fields are a name and an account id of the same platform, or none.
    mutating func judge(_ screenName: String, _ accountID: String, line: Int) {
        switch AccountCell.user(name: screenName, id: accountID, line: line) {
        case .success(let user): rows.append((line, user))
        case .failure(let row): invalid.append(row)
        }
    }

    package mutating func refuse(_ line: Int, _ bytes: some Collection<UInt8>, _ reason: InvalidRow.Reason) {
        invalid.append(InvalidRow(line: line, bytes: bytes, reason: reason))
    }
}

extension ParsedJSON {
    /// As much of the source text as the report of an invalid row can show.
    package var text: ArraySlice<UInt8> { text(upTo: TableLimits.shownCharacters * 4) }
}
