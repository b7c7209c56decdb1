import Coding
import Values

// The rows of leases and reports. A message has hundreds of them, so their packed forms are written by hand.

/// A user in a lease, a report or a list.
package typealias UserReference = NamedAccount

/// One well-formed row of a report. It is copied often, so its rare parts share one word, and its properties are in the
/// order in which they fill one cache line.
package struct ReportedResult: Hashable, Sendable {
    private struct Rare: Hashable {
        var details: ResultDetails
        var list: ListPart?
        var otherName: ScreenName?
    }

    package var screenName: ScreenName
    package var verdict: Verdict
    /// Whether the user follows the checking account. A `dm` verdict then says nothing about other senders.
    package var followsChecker: Bool
    /// The id of the account that was checked, if the client sent it.
    package var accountID: AccountID?
    private var hasLeasedName: Bool = false
    private let hasTime: Bool
    private let time: Timestamp
    @Boxed private var rare: Rare?

    /// The time of the check, by the client's clock.
    package var checkedAt: Timestamp? { hasTime ? time : nil }

    package var details: ResultDetails {
        get { _rare.isPresent ? rare?.details ?? ResultDetails() : ResultDetails() }
        set { _rare = Self.box(newValue, list, rare?.otherName) }
    }

    /// Set in every row of schema `users`. It has names only if the verdict is `listed`.
    package var list: ListPart? {
        get { _rare.isPresent ? rare?.list : nil }
        set { _rare = Self.box(details, newValue, rare?.otherName) }
    }

    /// The name that the account has now, if the client sent it.
    package var foundName: FoundName? {
        @inline(__always) get { hasLeasedName ? .own : _rare.isPresent ? rare?.otherName.map(FoundName.other) : nil }
        set {
            hasLeasedName = newValue == .own
            if newValue?.other != nil || _rare.isPresent { _rare = Self.box(details, list, newValue?.other) }
        }
    }

    package var note: String? { details.note }

    package var hasList: Bool { _rare.isPresent && rare?.list != nil }

    @inline(__always)
    package var isConclusive: Bool {
        verdict.isConclusive(followsChecker: followsChecker) && (!_rare.isPresent || list?.endsList != false)
    }

    @inline(__always)
    package init(
        screenName: ScreenName, accountID: AccountID? = nil, verdict: Verdict, followsChecker: Bool = false,
        checkedAt: Timestamp? = nil, details: ResultDetails = ResultDetails(), list: ListPart? = nil
    ) {
        self.screenName = screenName
        self.accountID = accountID
        self.verdict = verdict
        self.followsChecker = followsChecker
        (hasTime, time) = (checkedAt != nil, checkedAt ?? Timestamp(milliseconds: 0))
        _rare = Self.box(details, list, nil)
    }

    @inline(__always)
    private static func box(_ details: ResultDetails, _ list: ListPart?, _ name: ScreenName?) -> Boxed<Rare> {
        details.isEmpty && list == nil && name == nil
            ? .absent : .present(Rare(details: details, list: list, otherName: name))
    }
}

/// The name that a check found. It is nearly always the user's own, which takes one bit.
package enum FoundName: Hashable, Sendable {
    case own
    case other(ScreenName)

    package var other: ScreenName? { if case .other(let name) = self { name } else { nil } }
}

/// The bits of a row's first byte.
private enum Head {
    /// The name's length, or 0 if it does not fit into four bits. The length is then written before the name.
    static let nameLength: UInt8 = 0x0F
    static let hasAccount: UInt8 = 0x10
    static let hasTime: UInt8 = 0x20
    static let hasNote: UInt8 = 0x40
    static let hasList: UInt8 = 0x80
}

/// Layout: ``Head``, name, account id.
extension UserReference: Coded {
    package func write(to writer: inout ByteWriter) {
        writer.byte(head)
        writeBody(to: &writer)
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        let head = try reader.byte()
        guard head & ~(Head.nameLength | Head.hasAccount) == 0 else { throw .malformed("user") }
        try self.init(head: head, body: &reader)
    }

    @inline(__always)
    fileprivate var head: UInt8 {
        let length = screenName.ascii.count
        return (length <= Head.nameLength ? UInt8(length) : 0) | Head.hasAccount.when(accountID != nil)
    }

    @inline(__always)
    fileprivate func writeBody(to writer: inout ByteWriter) {
        screenName.ascii.withBytes {
            if $0.count > Head.nameLength { writer.put($0.count) }
            writer.raw($0)
        }
        accountID?.ascii.withBytes {
            writer.put($0.count)
            writer.raw($0)
        }
    }

    @inline(__always)
    fileprivate init(head: UInt8, body reader: inout ByteReader) throws(CodingError) {
        let length = head.has(Head.nameLength) ? Int(head & Head.nameLength) : try reader.take(Int.self)
        try self.init(
            screenName: ScreenName(reader.shortText(length)).orMalformed(),
            accountID: head.has(Head.hasAccount) ? .some(AccountID(reader.shortText(reader.take())).orMalformed()) : nil
        )
    }
}

/// Layout: ``Head``, the verdict with four more bits, name, account id, time, note, numbered fields, list, other name.
extension ReportedResult: Coded {
    private static let verdictBits: UInt8 = 0x0F
    private static let otherName: UInt8 = 0x10
    private static let ownName: UInt8 = 0x20
    private static let hasFields: UInt8 = 0x40
    private static let follows: UInt8 = 0x80

    @inline(__always)
    package func write(to writer: inout ByteWriter) {
        let user = UserReference(screenName: screenName, accountID: accountID)
        writer.byte(
            user.head | Head.hasTime.when(checkedAt != nil) | Head.hasNote.when(details.hasNote)
                | Head.hasList.when(hasList))
        let hasOtherName: Bool = _rare.isPresent && rare?.otherName != nil
        writer.byte(
            verdict.rawValue | Self.follows.when(followsChecker) | Self.hasFields.when(details.hasFields)
                | Self.ownName.when(hasLeasedName) | Self.otherName.when(hasOtherName))
        user.writeBody(to: &writer)
        checkedAt?.write(to: &writer)
        details.write(to: &writer)
        if hasList { list?.write(to: &writer) }
        if hasOtherName { rare?.otherName?.write(to: &writer) }
    }

    @inline(__always)
    package init(from reader: inout ByteReader) throws(CodingError) {
        let (head, second) = try (reader.byte(), reader.byte())
        let user = try UserReference(head: head, body: &reader)
        try self.init(
            screenName: user.screenName, accountID: user.accountID,
            verdict: Verdict(rawValue: second & Self.verdictBits).orMalformed(),
            followsChecker: second.has(Self.follows), checkedAt: reader.take(if: head.has(Head.hasTime)),
            details: ResultDetails(
                from: &reader, hasNote: head.has(Head.hasNote), hasFields: second.has(Self.hasFields)),
            list: reader.take(if: head.has(Head.hasList)))
        hasLeasedName = second.has(Self.ownName)
        if second.has(Self.otherName) { foundName = try .other(reader.take()) }
    }
}

/// Keeps an optional value on the heap. The property takes one word, and `nil` needs no allocation.
@propertyWrapper
package enum Boxed<Value: Hashable & Sendable>: Hashable, Sendable {
    case absent
    indirect case present(Value)

    package init(wrappedValue: Value?) { self = if let wrappedValue { .present(wrappedValue) } else { .absent } }

    /// Whether there is a value. Unlike comparing the value with `nil`, this copies nothing.
    package var isPresent: Bool { if case .absent = self { false } else { true } }

    package var wrappedValue: Value? {
        get { if case .present(let value) = self { value } else { nil } }
        set { self = Boxed(wrappedValue: newValue) }
    }
}
