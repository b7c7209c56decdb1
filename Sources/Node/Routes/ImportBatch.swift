import Checks
import Tables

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
    package mutating func judge(_ row: JSONValue, line: Int) {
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

    mutating func refuse(_ line: Int, _ bytes: some Collection<UInt8>, _ reason: InvalidRow.Reason) {
        invalid.append(InvalidRow(line: line, bytes: bytes, reason: reason))
    }
}

extension JSONValue {
    /// The source text of the value. Objects and arrays are truncated for display.
    var text: ArraySlice<UInt8> {
        let start = Int(node.start)
        switch node.kind {
        case .array, .object: return bracketed(document.bytes[start...].prefix(TableLimits.shownCharacters * 4))
        case .null, .false, .true, .number, .string: return document.bytes[start..<start + Int(node.length)]
        }
    }

    /// The bytes up to the matching closing bracket, or all bytes if it is not among them.
    private func bracketed(_ bytes: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        var depth = 0
        var isText = false
        var isEscaped = false
        for (index, byte) in zip(bytes.indices, bytes) {
            switch byte {
            case _ where isEscaped: isEscaped = false
            case UInt8(ascii: "\\"): isEscaped = isText
            case UInt8(ascii: "\""): isText.toggle()
            case _ where isText: continue
            case UInt8(ascii: "["), UInt8(ascii: "{"): depth += 1
            case UInt8(ascii: "]"), UInt8(ascii: "}"):
                depth -= 1
                if depth == 0 { return bytes[...index] }
            default: break
            }
        }
        return bytes
    }
}
