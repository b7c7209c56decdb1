import Coding
import ShardMessages
import Values

/// What an owner's lists say about one account.
///
/// An entry is only a place where forms that may belong together are kept. Which of them are one account depends on
/// the lists that count, so ``ListHistory`` decides that when they are read. A revert then changes nothing here.
struct ListEntry: Equatable {
    /// One way in which lists have named it. It has a name, an id or both.
    struct Form: Equatable {
        var name: ScreenName?
        var account: AccountID?
        var lists: ListSet

        /// The name, and the id as `id:ID`.
        var labels: [ScreenName] { [name, account.map { ScreenName(id: $0) }].compactMap(\.self) }

        func isNamedLike(_ other: Form) -> Bool { name == other.name && account == other.account }
    }

    /// Oldest first. An erased entry has none, and keeps its place so that cursors stay valid.
    var forms: [Form] = []
}

/// Some entries that one list was the first to contain.
struct EntryChunk: Equatable {
    var owner: OwnerID
    var number: Int
    var list: Int
    var entries: [ListEntry] = []
    /// The segment of the index that has its keys. It is 0 for a chunk of ``NamedRelations``.
    var segment: Int = 0

    var isEmpty: Bool { entries.allSatisfy(\.forms.isEmpty) }
}

/// The stored form of entries. First come the ending that most names share, such as `.bsky.social`, and the lists that
/// most forms are in. Then each form has a byte of bits, and what they announce. An erased entry is a zero.
extension EntryChunk {
    private enum Head {
        static let hasName: UInt8 = 0x01
        /// The name has the usual ending, which is left out.
        static let hasUsualEnding: UInt8 = 0x02
        static let idAsText: UInt8 = 0x04
        static let idAsNumber: UInt8 = 0x08
        /// The id is `did:plc:` and 24 digits of base 32, which take 15 bytes.
        static let idAsBits: UInt8 = 0x10
        /// Without it, the form is in the usual lists.
        static let hasLists: UInt8 = 0x20
        static let hasNextForm: UInt8 = 0x40
    }

    private static let usualMethod: [UInt8] = Array("did:plc:".utf8)
    private static let base32: StaticString = "abcdefghijklmnopqrstuvwxyz234567"
    private static let digitsOfID: Int = 24

    var packedEntries: [UInt8] {
        var writer: ByteWriter = ByteWriter(capacity: entries.count * 32)
        let (lists, ending): (ListSet, [UInt8]) = (usualLists, usualEnding)
        writer.put(ending)
        writer.put(lists.bytes)
        for entry in entries {
            if entry.forms.isEmpty { writer.byte(0) }
            for (index, form) in entry.forms.enumerated() {
                let head: UInt8 =
                    Head.hasLists.when(form.lists != lists) | Head.hasNextForm.when(index < entry.forms.count - 1)
                Self.write(form, head: head, ending: ending, to: &writer)
            }
        }
        return writer.bytes
    }

    /// Adds a list to packed entries without unpacking them. That needs entries that have just these forms, in this order,
    /// and that are all in the same earlier lists.
    ///
    /// - Returns: the new bytes, and those lists.
    static func adding(list: Int, to packed: [UInt8], ifEqualTo forms: ArraySlice<ListEntry.Form>)
        -> (packed: [UInt8], earlier: ListSet)?
    {
        var reader = ByteReader(packed)
        guard let ending = try? reader.take([UInt8].self), let earlier = try? ListSet(bytes: reader.take()),
            earlier.last ?? list < list
        else { return nil }

        var body = ByteWriter(capacity: packed.count)
        for form in forms { write(form, head: 0, ending: ending, to: &body) }
        guard body.bytes == reader.rest() else { return nil }

        var lists = earlier
        lists.append(list)
        var writer = ByteWriter(capacity: packed.count)
        writer.put(ending)
        writer.put(lists.bytes)
        writer.raw(body.bytes)
        return (writer.bytes, earlier)
    }

    /// The lists of most entries, found by a majority vote.
    private var usualLists: ListSet {
        var (leader, lead): (ListSet, Int) = (ListSet(), 0)
        for entry in entries where !entry.forms.isEmpty {
            let lists = entry.forms[0].lists
            if lead == 0 { leader = lists }
            lead += lists == leader ? 1 : -1
        }
        return leader
    }

    /// What follows the first label in most names, found by a majority vote.
    private var usualEnding: [UInt8] {
        var (leader, lead): ([UInt8], Int) = ([], 0)
        for entry in entries {
            entry.forms.first?.name?.ascii.withBytes { name in
                let ending: Slice<UnsafeRawBufferPointer> = name.drop { $0 != UInt8(ascii: ".") }
                if lead == 0 { leader = Array(ending) }
                lead += ending.elementsEqual(leader) ? 1 : -1
            }
        }
        return leader
    }

    private static func write(_ form: ListEntry.Form, head: UInt8, ending: [UInt8], to writer: inout ByteWriter) {
        let isUsual: Bool =
            !ending.isEmpty && form.name?.ascii.withBytes { $0.suffix(ending.count).elementsEqual(ending) } == true
        let bits: UInt128? = form.account.flatMap(bits)
        let number: Int64? = bits == nil ? form.account?.number : nil
        let isText: Bool = form.account != nil && bits == nil && number == nil
        writer.byte(
            head | Head.hasName.when(form.name != nil) | Head.hasUsualEnding.when(isUsual) | Head.idAsText.when(isText)
                | Head.idAsNumber.when(number != nil) | Head.idAsBits.when(bits != nil))
        form.name?.ascii.withBytes { name in
            let kept = UnsafeRawBufferPointer(rebasing: name.dropLast(isUsual ? ending.count : 0))
            writer.put(kept.count)
            writer.raw(kept)
        }
        if let bits { withUnsafeBytes(of: bits.littleEndian) { writer.raw(.init(rebasing: $0.dropLast())) } }
        if let number { writer.put(number) }
        if isText { form.account?.write(to: &writer) }
        if head.has(Head.hasLists) { writer.put(form.lists.bytes) }
    }

    private static func bits(of account: AccountID) -> UInt128? {
        account.ascii.withBytes { text in
            guard text.count == usualMethod.count + digitsOfID, text.starts(with: usualMethod) else { return nil }
            let digits = UnsafeRawBufferPointer(rebasing: text.suffix(digitsOfID))
            guard digits.count(from: "a", through: "z") + digits.count(from: "2", through: "7") == digitsOfID else {
                return nil
            }

            var bits: UInt128 = 0
            for byte in digits {
                let zero: UInt8 = byte >= UInt8(ascii: "a") ? UInt8(ascii: "a") : UInt8(ascii: "2") - 26
                bits = bits &<< 5 | UInt128(truncatingIfNeeded: byte &- zero)
            }
            return bits
        }
    }

    mutating func unpackEntries(_ bytes: [UInt8]) throws(CodingError) {
        var reader: ByteReader = ByteReader(bytes)
        let ending: [UInt8] = try reader.take()
        let usualLists: ListSet = try ListSet(bytes: reader.take())
        var entry: ListEntry = ListEntry()
        entries.reserveCapacity(Limits.namesPerChunk)
        while !reader.atEnd {
            let head: UInt8 = try reader.byte()
            if head != 0 {
                let (name, account) = try (Self.name(head, ending, &reader), Self.account(head, &reader))
                let lists: ListSet = head.has(Head.hasLists) ? try ListSet(bytes: reader.take()) : usualLists
                guard name != nil || account != nil, lists.first != nil else { throw .malformed("entries") }
                entry.forms.append(ListEntry.Form(name: name, account: account, lists: lists))
            }
            if head.has(Head.hasNextForm) { continue }
            entries.append(entry)
            entry = ListEntry()
        }
        guard entry.forms.isEmpty else { throw .cutShort }
    }

    private static func name(_ head: UInt8, _ ending: [UInt8], _ reader: inout ByteReader) throws(CodingError)
        -> ScreenName?
    {
        guard head.has(Head.hasName) else { return nil }
        let kept: ShortText = try reader.shortText(reader.take())
        guard head.has(Head.hasUsualEnding) else { return try ScreenName.checking(stored: kept).orMalformed() }
        let whole: ShortText = kept.withBytes { start in ending.withUnsafeBytes { ShortText(start, $0) } }
        return try ScreenName.checking(stored: whole).orMalformed()
    }

    private static func account(_ head: UInt8, _ reader: inout ByteReader) throws(CodingError) -> AccountID? {
        if head.has(Head.idAsText) { return try reader.take(AccountID.self) }
        if head.has(Head.idAsNumber) { return try AccountID(number: reader.take()).orMalformed() }
        guard head.has(Head.idAsBits) else { return nil }
        var bits: UInt128 = 0
        try reader.shortText(5 * digitsOfID / 8).withBytes { stored in
            withUnsafeMutableBytes(of: &bits) { $0.copyMemory(from: stored) }
        }
        bits = UInt128(littleEndian: bits)

        let text = withUnsafeTemporaryAllocation(byteCount: digitsOfID, alignment: 1) { digits in
            for place in (0..<digitsOfID).reversed() {
                digits[place] = base32.utf8Start[Int(truncatingIfNeeded: bits) & 31]
                bits &>>= 5
            }
            return usualMethod.withUnsafeBytes { ShortText($0, UnsafeRawBufferPointer(digits)) }
        }
        return try AccountID(text).orMalformed()
    }
}
