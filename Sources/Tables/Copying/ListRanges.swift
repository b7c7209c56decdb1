import Files

/// Extends the ranges that other parts of a workbook have for a list, down to its appended rows. A row outside them would
/// stay where it is when the list is sorted, and show under every filter.
struct ListRanges {
    let outline: SheetOutline
    /// The heading of the accounts. A range that does not begin with its row, or lacks its column, is another list's.
    let heading: (line: Int, column: Int)
    let lastLine: Int
    /// Whether the sheet's filter is the list's. The workbook repeats its range as a defined name.
    let hasFilter: Bool

    /// The parts that change.
    func parts(of archive: Archive, in folder: String) async throws -> [Archive.Part] {
        var parts: [Archive.Part] = []
        for path in (hasFilter ? [outline.listing.path] : []) + outline.tablePaths where archive.contains(path) {
            let found = RangeSearch(sheet: outline.listing.index, isOfList: isOfList)
            try await archive.parse(path, with: found)
            let old: ScratchFile = try await archive.unpack(path, in: folder)
            let edits: [Edit] = try edits(found, in: old)
            guard !edits.isEmpty else { continue }
            var bytes: [UInt8] = try old.read(old.size, at: 0)
            for edit in edits.reversed() { bytes.replaceSubrange(edit.span, with: edit.bytes) }
            let new: ScratchFile = try .nameless(in: folder)
            try new.write(bytes)
            parts.append((path, new))
        }
        return parts
    }

    private func isOfList(_ range: String) -> Bool {
        guard let first = SheetOutline.corner(of: String(range.prefix { $0 != ":" })),
            let last = SheetOutline.corner(of: range)
        else { return false }
        return first.row == heading.line && first.column <= heading.column && heading.column <= last.column
    }

    private func edits(_ found: RangeSearch, in part: ScratchFile) throws(TableError) -> [Edit] {
        var edits: [Edit] = []
        if let span = found.filterName {
            let range = String(decoding: try part.read(span.count, at: span.lowerBound), as: UTF8.self)
            edits.append(Edit(span: span, bytes: Array(extended(range).utf8)))
        }
        for var tag in found.tableTags {
            tag["ref"] = tag["ref"].map(extended)
            let isEmpty: Bool = try part.read(1, at: tag.span.upperBound - 2) == [UInt8(ascii: "/")]
            edits.append(Edit(span: tag.span, bytes: tag.bytes(isEmpty: isEmpty)))
        }
        return edits
    }

    /// A range that ends in no row, such as `A:C`, stays.
    private func extended(_ range: String) -> String {
        let digits: Int = range.utf8.reversed().prefix(while: \.isDigit).count
        guard range.contains(":"), let row = Int(range.suffix(digits)) else { return range }
        return range.dropLast(digits) + String(max(row, lastLine))
    }
}

/// Finds the list's ranges in the part that lists the sheets, or in that of a table.
private final class RangeSearch: XMLHandler {
    private let sheet: Int
    private let isOfList: (String) -> Bool
    private var nameBeginning: Int?
    /// The text of the filter's defined name.
    private(set) var filterName: Range<Int>?
    /// The table and its filter, if it is the list's and does not end in a row of totals.
    private(set) var tableTags: [KeptTag] = []

    init(sheet: Int, isOfList: @escaping (String) -> Bool) { (self.sheet, self.isOfList) = (sheet, isOfList) }

    func start(_ tag: XMLTag) {
        if tag.isCalled("definedName"), tag["name"] == "_xlnm._FilterDatabase", tag["localSheetId"] == String(sheet) {
            nameBeginning = tag.span.upperBound
        } else if tag.isCalled("table"), tag["totalsRowCount"] ?? "0" == "0",
            tag["ref"].map(isOfList) == true
        {
            tableTags = [tag.kept]
        } else if tag.isCalled("autoFilter"), !tableTags.isEmpty {
            tableTags.append(tag.kept)
        }
    }

    func end(_ tag: XMLTag) {
        if let start = nameBeginning.take() { filterName = start..<tag.span.lowerBound }
    }

    func text(_ bytes: UnsafeRawBufferPointer) {}
}
