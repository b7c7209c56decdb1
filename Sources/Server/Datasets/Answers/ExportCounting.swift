import API
import HTTPServer
import ShardMessages
import Values

extension ExportCounts {
    /// Counts a row that is exported.
    mutating func count(_ row: AnswerRow) {
        guard row.answer?.flags.contains(.demo) == true else { return }
        madeUp += 1
        if madeUpAccounts.count < Self.mostAccounts, let name = row.accountName { madeUpAccounts.append(name) }
    }

    mutating func count(_ omission: RowFilter.Omission) {
        switch omission {
        case .otherAnswer: break
        case .marked: leftOut.doNotContact += 1
        case .doubtful: doubtful += 1
        case .contacted: leftOut.contacted += 1
        case .contactedElsewhere: leftOut.contactedElsewhere += 1
        }
    }

    /// The bytes that follow the file.
    package var trailer: [UInt8] {
        let json: [UInt8] = jsonBytes
        return json + repeatElement(UInt8(ascii: " "), count: Self.length - json.count)
    }
}
