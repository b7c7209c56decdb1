import Files
import Values

/// Adds answers to the objects of a JSON Lines file. The owner's members keep their bytes and their order.
struct JSONLinesEditor: RowEditor {
    private let placement: Placement
    /// The file's keys, by column.
    private let keys: [String]
    /// The keys of earlier answers that are removed, or written again at the end of the object.
    private let removedKeys: Set<String>
    private let lineEnd: [UInt8]

    init(placement: Placement, shape: FileShape, source: ScratchFile) throws(TableError) {
        self.placement = placement
        keys = shape.keys
        let changed: [Int] = placement.emptied + placement.placed(placement.newHeadings).map(\.column)
        removedKeys = Set(changed.compactMap { shape.keys.dropFirst($0).first })
        lineEnd = try source.lineEnd(after: shape.firstRow)
    }

    func edits(in source: ScratchFile) -> [Edit] { [] }

    func row(_ own: [UInt8], line: Int, with answers: [Cell?]) throws(TableError) -> [UInt8] {
        guard let open = own.firstIndex(of: .openBrace), let close = own.lastIndex(of: .closeBrace), open < close,
            let items = ParsedJSON.inFile(own[open...close])?.items
        else { throw TableError("line \(line) is not a JSON object; correct it") }
        var unwritten: [(key: String, cell: Cell?)] = zip(placement.columns, answers).map {
            ($0.heading ?? keys[$0.index], $1)
        }
        var members: [[UInt8]] = []
        var position: Int = open + 1
        var bytes: [UInt8] = Array(own[...open])
        for item in items {
            let written: ArraySlice<UInt8> = item.value.written
            // The comma before the member, its key, and the white space around them.
            var member: [UInt8] = Array(own[position..<open + written.startIndex])
            let hasComma: Bool = position > open + 1
            position = open + written.endIndex
            guard !removedKeys.contains(item.key) else { continue }
            if hasComma, members.isEmpty, let comma = member.firstIndex(of: .comma) { member.remove(at: comma) }
            if let place = unwritten.firstIndex(where: { $0.key == item.key }),
                let cell = unwritten.remove(at: place).cell
            {
                var json = JSONWriter()
                json.value(cell)
                member += json.bytes
            } else {
                member += written
            }
            members.append(member)
        }
        bytes += members.joined()
        if !unwritten.isEmpty {
            if !members.isEmpty { bytes.append(.comma) }
            let cells: [Cell] = unwritten.map { $0.cell ?? Cell("") }
            bytes += TableWriter.jsonObject(keys: unwritten.map(\.key), cells: cells).dropFirst().dropLast()
        }
        return bytes + own[position...]
    }

    func newRow(line: Int, own: [PlacedCell], answers: [Cell], at position: Int, in source: ScratchFile)
        throws(TableError) -> Edit
    {
        let object: [UInt8] = TableWriter.jsonObject(keys: own.map { keys[$0.column] }, cells: own.map(\.cell))
        return Edit(span: position..<position, bytes: try lineEnd + row(object, line: line, with: answers))
    }
}
