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
        leftOut.count(omission)
        doubtful = leftOut.doubtful ?? 0
    }

    /// The bytes that follow the file.
    package var trailer: [UInt8] {
        let json: [UInt8] = jsonBytes
        return json + repeatElement(UInt8(ascii: " "), count: Self.length - json.count)
    }
}

extension DatasetView.LeftOut {
    package mutating func count(_ omission: RowFilter.Omission) {
        func raise(_ count: inout Int?) { count = (count ?? 0) + 1 }
        switch omission {
        case .marked: doNotContact += 1
        case .contacted: contacted += 1
        case .contactedElsewhere: contactedElsewhere += 1
        case .unknownWord: raise(&unknownWord)
        case .repeated: raise(&repeated)
        case .flagged(.doubtful): raise(&doubtful)
        case .flagged(.demo): raise(&demo)
        case .flagged(.disputed): raise(&disputed)
        case .flagged(.unconfirmed): raise(&unconfirmed)
        case .flagged(.conditional): raise(&conditional)
        case .flagged, .otherAnswer: break
        }
    }
}
