import Coding
import Tables

/// What a dataset keeps of a row besides its account. This encoding is stored: only append to it.
struct StoredCells: Hashable, PackedRecord {
    var cells: [Cell]
    /// What the row said, if the file was an answer table.
    var earlier: EarlierAnswer?
    /// From state version 8 on.
    var look: RowLook?
    /// From state version 9 on. It is `false` only if a later field is present.
    var isDoubtful: Bool?
    /// From state version 9 on.
    var mergedValues: [MergedValue]?

    static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            cells: coder.next(\.cells), earlier: coder.next(\.earlier), look: coder.trailing(\.look),
            isDoubtful: coder.trailing(\.isDoubtful), mergedValues: coder.trailing(\.mergedValues))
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

    var bytes: [UInt8] { encoded() }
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
