/// The rows of a command, packed.
///
/// - A *user*: one byte with the name's length in its low four bits and 0x10 set when an account id follows; the name; the
///   account id's length as a varint and its text. For a name of more than 15 bytes the four bits are 0, and its length
///   stands before it as a varint.
/// - A *name*: its length as a varint, then the name.
/// - A *result*: the same first byte with 0x20 for `checkedAt` and 0x40 for a note; the verdict's byte with 0x80 for
///   `followsChecker`; the name; what the bits announce, in this order: account id, moment, note.
///   With 0x80 in the first byte, a ``ListPart`` comes last.
enum PackedRows {
    fileprivate static let hasAccount: UInt8 = 0x10
    private static let hasMoment: UInt8 = 0x20
    private static let hasNote: UInt8 = 0x40
    private static let hasList: UInt8 = 0x80
    private static let follows: UInt8 = 0x80

    fileprivate static func lengthBits(_ length: Int) -> UInt8 { length <= 0xF ? UInt8(length) : 0 }

    static func pack(users: [UserReference]) -> [UInt8] {
        var writer = PackedWriter(capacity: users.count * 16)
        for user in users { user.pack(into: &writer) }
        return writer.bytes
    }

    static func unpackUsers(_ bytes: [UInt8]) throws(CommandDecodingError) -> [UserReference] {
        var reader = PackedReader(bytes)
        var users: [UserReference] = []
        users.reserveCapacity(bytes.count / 12)
        while !reader.atEnd { users.append(try UserReference(from: &reader)) }
        if reader.failed { throw .malformed("users") }
        return users
    }

    static func pack(names: [ScreenName]) -> [UInt8] {
        var writer = PackedWriter(capacity: names.count * 14)
        for name in names { writer.text(name.folded) }
        return writer.bytes
    }

    static func unpackNames(_ bytes: [UInt8]) throws(CommandDecodingError) -> [ScreenName] {
        var reader = PackedReader(bytes)
        var names: [ScreenName] = []
        while !reader.atEnd { names.append(try reader.screenName()) }
        if reader.failed { throw .malformed("names") }
        return names
    }

    static func pack(results: [ReportedResult]) -> [UInt8] {
        var writer = PackedWriter(capacity: results.count * 16)
        for row in results {
            let name = row.screenName.folded.utf8
            var head = lengthBits(name.count)
            if row.accountID != nil { head |= hasAccount }
            if row.checkedAt != nil { head |= hasMoment }
            if row.note != nil { head |= hasNote }
            if row.list != nil { head |= hasList }
            writer.byte(head)
            writer.byte(row.verdict.rawValue | (row.followsChecker ? follows : 0))
            writer.rowName(name)
            if let account = row.accountID { writer.text(account.text) }
            if let moment = row.checkedAt { writer.time(moment) }
            if let note = row.note { writer.text(note) }
            row.list?.pack(into: &writer)
        }
        return writer.bytes
    }

    static func unpackResults(_ bytes: [UInt8]) throws(CommandDecodingError) -> [ReportedResult] {
        var reader = PackedReader(bytes)
        var results: [ReportedResult] = []
        results.reserveCapacity(bytes.count / 12)
        while !reader.atEnd {
            let head = reader.byte()
            let said = reader.byte()
            guard let verdict = Verdict(rawValue: said & ~follows) else { throw .malformed("verdict") }
            let name = try reader.rowName(head: head)
            results.append(
                ReportedResult(
                    screenName: name, accountID: head & hasAccount == 0 ? nil : try reader.account(),
                    verdict: verdict, followsChecker: said & follows != 0,
                    checkedAt: head & hasMoment == 0 ? nil : reader.time(),
                    note: head & hasNote == 0 ? nil : reader.text(),
                    list: head & hasList == 0 ? nil : try ListPart(from: &reader)))
        }
        if reader.failed { throw .malformed("results") }
        return results
    }
}

/// The row of a user, as ``PackedRows`` describes it.
extension UserReference: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        let name = screenName.folded.utf8
        writer.byte(PackedRows.lengthBits(name.count) | (accountID == nil ? 0 : PackedRows.hasAccount))
        writer.rowName(name)
        if let accountID { writer.text(accountID.text) }
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        let head = reader.byte()
        guard head & ~(0xF | PackedRows.hasAccount) == 0 else { throw .malformed("user") }
        self.init(
            screenName: try reader.rowName(head: head),
            accountID: head & PackedRows.hasAccount == 0 ? nil : try reader.account())
    }
}

extension PackedWriter {
    fileprivate mutating func rowName(_ name: String.UTF8View) {
        if PackedRows.lengthBits(name.count) == 0 { count(name.count) }
        raw(name)
    }
}

extension PackedReader {
    fileprivate mutating func rowName(head: UInt8) throws(CommandDecodingError) -> ScreenName {
        let length = head & 0xF == 0 ? count() : Int(head & 0xF)
        return try screenName(length)
    }
}
