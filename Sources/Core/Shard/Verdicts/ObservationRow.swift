import Coding
import ShardMessages
import Values

/// What a client said about one position of a bucket. It is copied often, so its rare parts take one word each.
struct ObservationRow: Equatable {
    private struct Rare: Hashable {
        var ignored: [ClientID] = []
        var list: ListSummary?
        var account: AccountID?
        var otherName: ScreenName?
    }

    var position: Int
    var details = ResultDetails()
    /// As a property wrapper, its initialiser would look up generic metadata for each row.
    private var box: Boxed<Rare> = .absent
    var checkedAt: Timestamp?
    var verdict: Verdict
    var followsChecker: Bool
    /// Whether it makes no verdict alone, whatever the bucket's redundancy is.
    var needsSecond = false
    /// Whether it needs a second only because its client was not trusted, and no spot check was drawn yet.
    var awaitsTrust: Bool = false
    /// Whether it makes a verdict alone, whatever the redundancy is: its client is vouched for.
    var isFinal: Bool = false
    private var hasOwnName: Bool = false

    private var rare: Rare? {
        get { box.wrappedValue }
        set { box.wrappedValue = newValue }
    }

    @inline(__always)
    init(_ result: ReportedResult, at position: Int) {
        self.position = position
        verdict = result.verdict
        followsChecker = result.followsChecker
        checkedAt = result.checkedAt
        details = result.details
        if let name = result.foundName { foundName = name }
    }

    /// The voters that were quarantined when it was reported. They do not help it to make a verdict.
    var ignored: [ClientID] {
        get { rare?.ignored ?? [] }
        set { if !newValue.isEmpty || box.isPresent { changeRare { $0.ignored = newValue } } }
    }

    var hasIgnored: Bool { box.isPresent && !ignored.isEmpty }

    /// Set if the verdict is `listed`.
    var list: ListSummary? {
        get { rare?.list }
        set { changeRare { $0.list = newValue } }
    }

    /// The id that the client found, if none was stored for the user.
    var account: AccountID? {
        get { rare?.account }
        set { changeRare { $0.account = newValue } }
    }

    var foundName: FoundName? {
        get { hasOwnName ? .own : box.isPresent ? rare?.otherName.map(FoundName.other) : nil }
        set {
            hasOwnName = newValue == .own
            if newValue?.other != nil || box.isPresent { changeRare { $0.otherName = newValue?.other } }
        }
    }

    /// Whether it says something that the user's row does not: an id, or a new name.
    @inline(__always) var identifies: Bool { box.isPresent && (rare?.account != nil || rare?.otherName != nil) }

    private mutating func changeRare(_ change: (inout Rare) -> Void) {
        var parts: Rare = rare ?? Rare()
        change(&parts)
        rare = parts == Rare() ? nil : parts
    }

    var isConditional: Bool { verdict.isConditional(followsChecker: followsChecker) }
    var isConclusive: Bool { verdict.isConclusive(followsChecker: followsChecker) }

    var isShortList: Bool { verdict == .listed && details.isListShort }
    var isWholeList: Bool { verdict == .listed && !details.isListShort }

    /// Whether two clients found the same.
    func agrees(with other: ObservationRow) -> Bool {
        if box.isPresent, let account, let found = other.account, account != found { return false }
        return verdict == other.verdict && verdict.schema.kind.agree(self, other)
    }
}

/// The stored form of a report: one record with about two bytes per user. It is written by hand for speed.
///
/// For each row: the number of positions skipped before it, one or two bytes of bits, and what they announce: the ignored
/// clients, the account id, a new name, `checkedAt` as an offset from the report's time, the details. The verdict `listed` adds its
/// ``ListSummary``.
extension ObservationRow {
    private enum Head {
        static let verdict: UInt8 = 0x07
        static let followsChecker: UInt8 = 0x08
        static let hasTime: UInt8 = 0x10
        static let hasNote: UInt8 = 0x20
        static let fourthVerdictBit: UInt8 = 0x40
        static let hasMore: UInt8 = 0x80
    }

    private enum More {
        static let hasOwnName: UInt8 = 0x01
        static let hasOtherName: UInt8 = 0x02
        static let isFinal: UInt8 = 0x04
        static let hasAccount: UInt8 = 0x08
        static let needsSecond: UInt8 = 0x10
        static let hasIgnored: UInt8 = 0x20
        static let hasFields: UInt8 = 0x40
        static let awaitsTrust: UInt8 = 0x80
    }

    static func pack(_ rows: [Self], at time: Timestamp) -> [UInt8] {
        var writer = ByteWriter(capacity: rows.count * 2)
        var next = 0
        for index in rows.indices {
            writer.put(rows[index].position - next)
            next = rows[index].position + 1
            rows[index].write(to: &writer, at: time)
        }
        return writer.bytes
    }

    /// - Parameter last: no later position is wanted.
    static func unpack(_ bytes: [UInt8], at time: Timestamp, upTo last: Int, where isWanted: (_ position: Int) -> Bool)
        throws(CodingError) -> [Self]
    {
        var reader = ByteReader(bytes)
        var rows: [Self] = []
        if last == .max { rows.reserveCapacity(min(bytes.count / 2, Limits.rowsPerEntry)) }
        var position = -1
        while !reader.atEnd, position < last {
            position += try 1 + reader.take(Int.self)
            let head = try reader.byte()
            if isWanted(position) {
                rows.append(try Self(position: position, head: head, from: &reader, at: time))
            } else if head >= Verdict.listed.rawValue {
                // A lower head is the whole row.
                try skipFields(after: head, in: &reader)
            }
        }
        return rows
    }

    /// Passes over a row without building its id and its details, which most rows of Bluesky have.
    private static func skipFields(after head: UInt8, in reader: inout ByteReader) throws(CodingError) {
        let more: UInt8 = head.has(Head.hasMore) ? try reader.byte() : 0
        if more.has(More.hasIgnored) { _ = try reader.take([ClientID].self) }
        if more.has(More.hasAccount) { try reader.skip(reader.take(Int.self)) }
        if more.has(More.hasOtherName) { _ = try reader.take(ScreenName.self) }
        if head.has(Head.hasTime) { _ = try reader.take(Int64.self) }
        try ResultDetails.skip(in: &reader, hasNote: head.has(Head.hasNote), hasFields: more.has(More.hasFields))
        if verdictNumber(in: head) == Verdict.listed.rawValue { _ = try reader.take(ListSummary?.self) }
    }

    private static func verdictNumber(in head: UInt8) -> UInt8 {
        head & Head.verdict | (head & Head.fourthVerdictBit) >> 3
    }

    @inline(__always)
    private func write(to writer: inout ByteWriter, at time: Timestamp) {
        let more =
            More.needsSecond.when(needsSecond) | More.isFinal.when(isFinal) | More.hasIgnored.when(hasIgnored)
            | More.hasFields.when(details.hasFields) | More.hasAccount.when(box.isPresent && account != nil)
            | More.hasOwnName.when(hasOwnName) | More.hasOtherName.when(box.isPresent && rare?.otherName != nil)
            | More.awaitsTrust.when(awaitsTrust)
        var head = verdict.rawValue & Head.verdict | verdict.rawValue << 3 & Head.fourthVerdictBit
        head |= Head.followsChecker.when(followsChecker) | Head.hasTime.when(checkedAt != nil)
        head |= Head.hasNote.when(details.hasNote) | Head.hasMore.when(more != 0)
        writer.byte(head)
        if more != 0 { writer.byte(more) }
        if more.has(More.hasIgnored) { writer.put(ignored) }
        if more.has(More.hasAccount), let account { writer.put(account) }
        if more.has(More.hasOtherName), let name = rare?.otherName { writer.put(name) }
        if let checkedAt { writer.put(time.milliseconds &- checkedAt.milliseconds) }
        details.write(to: &writer)
        if verdict == .listed { writer.put(list) }
    }

    private init(position: Int, head: UInt8, from reader: inout ByteReader, at time: Timestamp) throws(CodingError) {
        let more = head.has(Head.hasMore) ? try reader.byte() : 0
        self.position = position
        verdict = try Verdict(rawValue: Self.verdictNumber(in: head)).orMalformed()
        followsChecker = head.has(Head.followsChecker)
        (needsSecond, isFinal) = (more.has(More.needsSecond), more.has(More.isFinal))
        awaitsTrust = more.has(More.awaitsTrust)
        if more.has(More.hasIgnored) { ignored = try reader.take() }
        if more.has(More.hasAccount) {
            box = try .present(Rare(ignored: ignored, account: reader.take(AccountID.self)))
        }
        hasOwnName = more.has(More.hasOwnName)
        if more.has(More.hasOtherName) { foundName = try .other(reader.take()) }
        if head.has(Head.hasTime) {
            checkedAt = try Timestamp(milliseconds: time.milliseconds &- reader.take(Int64.self))
        }
        details = try ResultDetails(from: &reader, hasNote: head.has(Head.hasNote), hasFields: more.has(More.hasFields))
        if verdict == .listed { list = try reader.take(ListSummary?.self) }
    }
}
