import Coding
import Values

/// What an organiser has noted about an account of a dataset.
package struct RowNote: Hashable, Sendable, PackedRecord {
    package var contactedAt: Timestamp?
    package var text: String = ""

    package init(contactedAt: Timestamp? = nil, text: String = "") {
        self.contactedAt = contactedAt
        self.text = text
    }

    /// Adds a text from a file, and loses nothing. A text that contains the present one replaces it. Any other that is
    /// not in it yet is added below.
    package mutating func merge(text other: String) {
        let (present, new) = (Self.comparable(text), Self.comparable(other))
        guard !new.isEmpty, present.firstRange(of: new) == nil else { return }
        text = present.isEmpty || new.firstRange(of: present) != nil ? other : text + "\n" + other
    }

    /// A text without what spreadsheets change. It is compared as bytes, because all replicas must decide alike, whatever
    /// version of Unicode they know.
    private static func comparable(_ text: String) -> ArraySlice<UInt8> {
        var bytes: ArraySlice<UInt8> = Array(text.utf8.filter { $0 != 0x0D }).drop { $0 <= 0x20 }
        while let last = bytes.last, last <= 0x20 { bytes.removeLast() }
        return bytes
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(contactedAt: coder.next(\.contactedAt), text: coder.next(\.text))
    }
}

/// All that organisers have recorded about an account, as one dataset sees it.
package struct Contact: Hashable, Sendable, NumberedRecord {
    /// The tick and the text of another dataset.
    package struct OtherNote: Hashable, Sendable, PackedRecord {
        package let dataset: DatasetName
        package let note: RowNote
        package let contactedBy: String?

        package init(dataset: DatasetName, note: RowNote, contactedBy: String?) {
            self.dataset = dataset
            self.note = note
            self.contactedBy = contactedBy
        }

        package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(dataset: coder.next(\.dataset), note: coder.next(\.note), contactedBy: coder.next(\.contactedBy))
        }
    }

    package var note = RowNote()
    /// The operator who has set the tick.
    package var contactedBy: String?
    /// Counts the changes of the text.
    package var revision: Int = 0
    /// Whether the account must never be written to.
    package var isMarked: Bool = false
    package var isContactedElsewhere: Bool = false
    /// Empty unless the query asks for the history.
    package var elsewhere: [OtherNote] = []

    package init(note: RowNote = RowNote()) { self.note = note }

    package var flags: Set<AnswerFlag> {
        var flags: Set<AnswerFlag> = isMarked ? [.doNotContact] : []
        if isContactedElsewhere { flags.insert(.contactedElsewhere) }
        return flags
    }

    /// Whether the edit would replace a text that its author has not seen.
    package func conflicts(with edit: NoteEdit) -> Bool {
        guard let text = edit.text, let seen = edit.revision else { return false }
        return seen != revision && !text.utf8.elementsEqual(note.text.utf8)
    }

    /// A tick that is set again keeps its time and its author.
    package mutating func apply(_ edit: NoteEdit, at now: Timestamp) {
        if let contacted = edit.contacted, contacted != (note.contactedAt != nil) {
            note.contactedAt = contacted ? now : nil
            contactedBy = contacted ? edit.author : nil
        }
        if let text = edit.text, !text.utf8.elementsEqual(note.text.utf8) {
            note.text = text
            revision += 1
        }
        isMarked = edit.isMarked ?? isMarked
    }

    /// Adds what a file says. That never takes anything away.
    package mutating func add(_ filed: FiledContact) {
        var merged: RowNote = note
        merged.merge(text: filed.note.text)
        var edit = NoteEdit(contacted: filed.note.contactedAt == nil ? nil : true, text: merged.text)
        edit.isMarked = filed.isMarked ? true : nil
        edit.author = filed.author
        apply(edit, at: filed.note.contactedAt ?? .never)
    }

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        var contact = try Self(
            note: RowNote(contactedAt: coder.field(1, \.note.contactedAt), text: coder.field(2, \.note.text)))
        contact.contactedBy = try coder.field(3, \.contactedBy)
        contact.revision = try coder.field(4, \.revision)
        contact.isMarked = try coder.field(5, \.isMarked)
        contact.isContactedElsewhere = try coder.field(6, \.isContactedElsewhere)
        contact.elsewhere = try coder.rows(7, \.elsewhere)
        return contact
    }
}

/// An operator's change of a ``Contact``. Properties that are `nil` stay unchanged.
package struct NoteEdit: Hashable, Sendable, NumberedRecord {
    package var contacted: Bool?
    package var text: String?
    /// The revision of the text that the author has seen; `nil` replaces any text.
    package var revision: Int?
    package var isMarked: Bool?
    package var author: String?

    package init(contacted: Bool? = nil, text: String? = nil, revision: Int? = nil, isMarked: Bool? = nil) {
        self.contacted = contacted
        self.text = text
        self.revision = revision
        self.isMarked = isMarked
    }

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        var edit = try Self(
            contacted: coder.field(1, \.contacted), text: coder.field(2, \.text), revision: coder.field(3, \.revision),
            isMarked: coder.field(4, \.isMarked))
        edit.author = try coder.field(5, \.author)
        return edit
    }
}

/// The tick, the note and the mark in one row of an uploaded file.
///
/// They are stored beside the row. Its shard hands them to the catalog as soon as the row's account has an id.
package struct FiledContact: Hashable, Sendable, PackedRecord {
    package var note: RowNote
    package let isMarked: Bool
    /// The operator who has uploaded the file.
    package let author: String?

    package init(note: RowNote, isMarked: Bool, author: String?) {
        self.note = note
        self.isMarked = isMarked
        self.author = author
    }

    package var isEmpty: Bool { note == RowNote() && !isMarked }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(note: coder.next(\.note), isMarked: coder.next(\.isMarked), author: coder.next(\.author))
    }
}

/// A ``FiledContact`` on its way to its row, by the row's number, or to the catalog, by the account's id.
package struct Filed<Key: Hashable & Sendable & Coded>: Hashable, Sendable, PackedRecord {
    package let key: Key
    package let contact: FiledContact

    package init(_ contact: FiledContact, for key: Key) {
        self.key = key
        self.contact = contact
    }

    /// Splits a list into pieces that are small enough for one log entry.
    package static func pieces(of all: [Self]) -> [[Self]] {
        var pieces: [[Self]] = []
        var bytes: Int = 0
        for filed in all {
            if pieces.last?.count ?? .max >= Limits.contactsPerEntry || bytes >= Limits.contactBytesPerEntry {
                pieces.append([])
                bytes = 0
            }
            pieces[pieces.count - 1].append(filed)
            bytes += filed.contact.note.text.utf8.count
        }
        return pieces
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(coder.next(\.contact), for: coder.next(\.key))
    }
}

/// An account that must never be written to.
package struct ContactMark: Hashable, Sendable, PackedRecord {
    /// Later marks have higher numbers.
    package let number: Int
    package let account: AccountID
    package let at: Timestamp
    package let author: String?

    package init(number: Int, account: AccountID, at: Timestamp, author: String?) {
        self.number = number
        self.account = account
        self.at = at
        self.author = author
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            number: coder.next(\.number), account: coder.next(\.account), at: coder.next(\.at),
            author: coder.next(\.author))
    }
}
