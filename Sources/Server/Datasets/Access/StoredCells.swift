import AnswerRules
import Coding
import Coordinator
import ShardMessages
import Tables
import Values

/// What a dataset keeps of a row besides its account. This encoding is stored: only append to it.
struct StoredCells: Hashable, PackedRecord {
    /// What the reader of the file has noticed about the row.
    struct Remarks: Hashable, PackedRecord {
        /// See ``TableRow/hasUnprovenID``.
        var hasUnprovenID: Bool = false
        /// The flag from another cluster or table, whose record this cluster may lack.
        var isContactedElsewhere: Bool = false
        /// The owner's words among the flags.
        var words: [String] = []
        /// A word that may be a refusal, and its line. Only 0.11.0 has stored them.
        var unknownFlag: String?, line: Int = 0

        static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(
                hasUnprovenID: coder.next(\.hasUnprovenID), isContactedElsewhere: coder.next(\.isContactedElsewhere),
                words: coder.next(\.words), unknownFlag: coder.next(\.unknownFlag), line: coder.next(\.line))
        }
    }

    var cells: [Cell]
    /// What the row said, if the file was an answer table.
    var earlier: EarlierAnswer?
    /// From state version 8 on.
    var look: RowLook?
    /// From state version 9 on. It is `false` only if a later field is present.
    var isDoubtful: Bool?
    /// From state version 9 on.
    var mergedValues: [MergedValue]?
    /// The positions of its groups in ``DatasetGroup/filedTitles``. From state version 10 on.
    var groups: [Int]?
    /// From state version 16 on.
    var remarks: Remarks?

    static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            cells: coder.next(\.cells), earlier: coder.next(\.earlier), look: coder.trailing(\.look),
            isDoubtful: coder.trailing(\.isDoubtful), mergedValues: coder.trailing(\.mergedValues),
            groups: coder.trailing(\.groups), remarks: coder.trailing(\.remarks))
    }

    mutating func markDoubtful() {
        // A trailing field can only be written after all the fields before it.
        look = look ?? RowLook()
        isDoubtful = true
    }

    mutating func keep(_ values: [MergedValue]) {
        guard !values.isEmpty else { return }
        look = look ?? RowLook()
        isDoubtful = isDoubtful ?? false
        mergedValues = values
    }

    mutating func keepRemarks(about row: TableRow) {
        let found = Remarks(
            hasUnprovenID: row.hasUnprovenID, isContactedElsewhere: row.lasting.marks.contains(.contactedElsewhere),
            words: row.lasting.words)
        guard found != Remarks() else { return }
        look = look ?? RowLook()
        isDoubtful = isDoubtful ?? false
        mergedValues = mergedValues ?? []
        groups = groups ?? []
        remarks = found
    }

    /// Keeps the groups that a cell names, and adds those to `titles` that it lacks.
    mutating func keep(groups cell: String, in titles: inout [String]) throws(Refusal) {
        for whole in GroupTitles.titles(in: cell) {
            let title = String(whole.unicodeScalars.prefix(3 * GroupTitles.longestTitle))
            let position: Int = titles.firstIndex(of: title) ?? titles.count
            // Renamed groups and those of an earlier list may be among them.
            guard position < 2 * GroupList.mostGroups else {
                throw .conflict(
                    "the column groups has more than \(position) different titles; if it is your own, give it another heading"
                )
            }
            if position == titles.count { titles.append(title) }
            look = look ?? RowLook()
            isDoubtful = isDoubtful ?? false
            mergedValues = mergedValues ?? []
            if groups?.contains(position) != true { groups = (groups ?? []) + [position] }
        }
    }

    /// Takes a column out of the row.
    mutating func remove(_ column: Int) {
        if column < cells.count { cells.remove(at: column) }
        if column < look?.places.count ?? 0 { look?.places.remove(at: column) }
        mergedValues = mergedValues?.filter { $0.column != column }.map {
            MergedValue(column: $0.column - ($0.column > column ? 1 : 0), cell: $0.cell, format: $0.format)
        }
    }

    var bytes: [UInt8] { encoded() }
}

/// A row of a file on its way into a dataset.
struct UploadRow: PackedRecord {
    let user: NamedAccount?
    var contact: FiledContact
    /// Its cell in the column `groups`, if the dataset renews that.
    let groups: String
    /// Must be encoded last, because its optional trailing fields would swallow a later field.
    var cells: StoredCells

    func stored(as number: Int) -> DatasetRow {
        var row = DatasetRow(number: number, user: user, cells: cells.bytes)
        row.contact = contact.isEmpty ? nil : contact
        return row
    }

    static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            user: coder.next(\.user), contact: coder.next(\.contact), groups: coder.next(\.groups),
            cells: coder.next(\.cells))
    }
}

extension UploadRow {
    init(_ row: TableRow, contact: FiledContact = FiledContact(note: RowNote(), isMarked: false, author: nil)) {
        self.init(
            user: row.user, contact: contact, groups: row.lasting.groups,
            cells: StoredCells(cells: row.cells, earlier: row.earlier, look: row.look))
        if row.isDoubtful { cells.markDoubtful() }
        cells.keep(row.mergedValues)
    }
}

extension RowLook: PackedRecord {
    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(places: coder.next(\.places), isHidden: coder.next(\.isHidden))
    }
}

extension RowLook.Place: PackedRecord {
    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(format: coder.next(\.format), isHidden: coder.next(\.isHidden))
    }
}

extension MergedValue: PackedRecord {
    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(column: coder.next(\.column), cell: coder.next(\.cell), format: coder.next(\.format))
    }
}

extension Cell: Coded {
    package func write(to writer: inout ByteWriter) {
        writer.byte(kind.rawValue)
        writer.put(text)
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        let kind: Kind = try Kind(rawValue: reader.byte()).orMalformed()
        try self.init(reader.take(String.self), kind: kind)
    }
}

extension EarlierAnswer: PackedRecord {
    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            verdict: coder.next(\.verdict), checkedAt: coder.next(\.checkedAt), changedAt: coder.next(\.changedAt),
            previousVerdict: coder.next(\.previousVerdict), onlyForID: coder.next(\.onlyForID))
    }
}
