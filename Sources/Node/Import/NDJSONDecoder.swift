/// `{"screenName": "...", "accountID": "..."}`, an object on each line; empty lines are skipped.
enum NDJSONDecoder {
    static func read(_ line: LineSplitter.Line, into batch: inout ImportBatch) {
        guard !line.isTooLong else { return batch.refuse(line, .lineTooLong) }
        guard line.bytes.contains(where: { $0 > UInt8(ascii: " ") }) else { return }
        do throws(JSONSyntaxError) {
            batch.judge(streamed: try JSONDocument(parsing: Array(line.bytes)).root, line: line.number)
        } catch {
            batch.refuse(line, .malformedRow)
        }
    }
}

extension ImportBatch {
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

    /// Validates a row of a stream. Unknown fields are ignored, because the file may come from another program.
    mutating func judge(streamed row: JSONValue, line: Int) {
        let name = row["screenName"] ?? ImportHeadings.screenName.member(of: row)
        let id = row["accountID"] ?? ImportHeadings.accountID.member(of: row)
        let isWithoutID = id == nil || id?.kind == .null
        guard let screenName = name?.field, let accountID = isWithoutID ? "" : id?.field else {
            return refuse(line, row.text, .malformedRow)
        }
        judge(screenName, accountID, line: line)
    }
}

extension JSONValue {
    /// The text of a string, or a number exactly as it is written: many programs write ids, and names of digits, as
    /// numbers.
    fileprivate var field: String? { kind == .number ? String(decoding: text, as: UTF8.self) : string }

    /// The source text of the value. Objects and arrays are truncated for display.
    var text: ArraySlice<UInt8> {
        let start = Int(node.start)
        switch node.kind {
        case .array, .object: return bracketed(document.bytes[start...].prefix(ImportLimits.shownCharacters * 4))
        default: return document.bytes[start..<start + Int(node.length)]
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
