import Files

/// Reads users' files: CSV and similar text formats, JSON and workbooks. Each may be compressed with gzip.
///
/// The stages are bytes (``Gzip``), text (``TextEncoding``), records (``CSVRecords``, ``JSONRecords``, ``SheetParser``)
/// and rows (``RowCollector``). Every row that is not empty is passed to the caller, whether it is valid or not.
package enum TableReader {
    /// Detects the format from the bytes, and calls `each` with the next rows in order, in bounded memory.
    ///
    /// A file is rejected before the first call of `each` if its account column is ambiguous, or if it is an archive
    /// that is damaged or too large when unpacked.
    ///
    /// - Returns: the final layout.
    /// - Throws: ``TableError``, and what `chunks` or `each` throw.
    package static func read<Chunks: AsyncSequence>(
        _ chunks: Chunks, _ options: ReadingOptions, each: (TableLayout, [TableRow]) async throws -> Void
    ) async throws -> TableLayout where Chunks.Element == [UInt8] {
        var iterator = chunks.makeAsyncIterator()
        var fileBytes: Int = 0
        var rowBytes: Int = 0
        func next() async throws -> [UInt8]? {
            let chunk: [UInt8]? = try await iterator.next()
            fileBytes += chunk?.count ?? 0
            return chunk
        }
        var layout: TableLayout = try await read(options, mayBePacked: true, from: next) { layout, rows in
            var (layout, rows): (TableLayout, [TableRow]) = (layout, rows)
            layout.records = options.choices.records
            if options.purpose == .dataset {
                RecordColumns(of: layout).addMarks(to: &rows)
                for row in rows { rowBytes += row.size }
                try TableLimits.check(rowBytes: rowBytes, fileBytes: fileBytes)
            }
            try await each(layout, rows)
        }
        layout.records = options.choices.records
        return layout
    }

    private static let gzipSignature: [UInt8] = [0x1F, 0x8B]
    private static let zipSignature: [UInt8] = [0x50, 0x4B, 0x03, 0x04]

    private static func read(
        _ options: ReadingOptions, mayBePacked: Bool, from next: () async throws -> [UInt8]?,
        each: (TableLayout, [TableRow]) async throws -> Void
    ) async throws -> TableLayout {
        var beginning: [UInt8] = []
        var hasEnded = false
        while beginning.count < zipSignature.count, !hasEnded {
            if let chunk = try await next() { beginning += chunk } else { hasEnded = true }
        }
        // Pass `beginning` as an argument, and do not wrap it in a closure that replays it: the optimiser of Swift 6.3
        // releases that closure's captured variable twice.
        if beginning.starts(with: gzipSignature) {
            guard mayBePacked else { throw TableError("it is compressed with gzip twice; unpack it first") }
            let file = try await spool(beginning, hasEnded: hasEnded, next, options)
            try await Gzip(file).verify()
            let gzip = try Gzip(file)
            var layout: TableLayout = try await read(options, mayBePacked: false, from: { try gzip.next() }, each: each)
            layout.shape.obstacle = "it is compressed with gzip; unpack it first"
            return layout
        }
        if beginning.starts(with: zipSignature) {
            let file: ScratchFile = try await spool(beginning, hasEnded: hasEnded, next, options)
            let archive = try Archive(file)
            if let lists = XArchive(archive) { return try await lists.read(options, each: each) }
            let lists: [SheetList] =
                if let known = options.sheetLists { known } else { try await SheetList.all(in: file, options) }
            func withLists(_ layout: TableLayout) -> TableLayout {
                var layout: TableLayout = layout
                layout.sheetLists = lists
                return layout
            }
            return withLists(try await Workbook(archive).read(options) { try await each(withLists($0), $1) })
        }
        if options.choices.encoding == nil, let earlier = options.choices.earlierEncoding {
            // A code page takes any bytes, so it would spoil an export that comes back as the corrected file.
            let file: ScratchFile = try await spool(beginning, hasEnded: hasEnded, next, options)
            var decided: ReadingOptions = options
            decided.choices.encoding = try TextEncoding.isUTF8(file) ? Converter.utf8 : earlier
            var pieces = Pieces(file: file)
            return try await read(decided, mayBePacked: false, from: { try pieces.next() }, each: each)
        }
        var table = try TextTable(options)
        var waiting: [UInt8]? = beginning
        while let chunk = waiting {
            for start in stride(from: 0, to: chunk.count, by: TableLimits.pieceBytes) {
                try table.push(chunk[start...].prefix(TableLimits.pieceBytes))
                while let rows = try table.nextRows() { try await each(table.layout, rows) }
            }
            try Task.checkCancellation()
            waiting = hasEnded ? nil : try await next()
        }
        try table.end()
        while let rows = try table.nextRows() { try await each(table.layout, rows) }
        return table.layout
    }

    /// Keeps an archive in a file, so that it can be checked as a whole before its first row is used.
    private static func spool(
        _ beginning: [UInt8], hasEnded: Bool, _ next: () async throws -> [UInt8]?, _ options: ReadingOptions
    ) async throws
        -> ScratchFile
    {
        let file = try ScratchFile.nameless(in: options.scratchFolder)
        try file.write(beginning)
        while !hasEnded, let chunk = try await next() {
            try file.write(chunk)
            guard file.size > TableLimits.unpackedBytes else { continue }
            throw TableError.tooLarge(
                "it is too large: the limit for a packed file is \(TableLimits.unpackedBytes >> 30) GiB; unpack it, and give "
                    + "the table in it. Of an X archive, give data/following.js or data/follower.js, or give dmcheck the ZIP's path"
            )
        }
        return file
    }
}

/// Reads a table that is text, from chunks of any size. It does no I/O.
package struct TextTable {
    private var encoding: TextEncoding
    /// The text so far, while the format is not known.
    private var beginning: [UInt8] = []
    private var csv: CSVRecords?
    private var json: JSONRecords?
    private let collector: RowCollector
    private var hasEnded: Bool = false
    private var isFinished: Bool = false

    package init(_ options: ReadingOptions) throws(TableError) {
        guard options.choices.sheet == nil else {
            throw TableError("it is not a workbook and has no sheets; leave --sheet out", field: "sheet")
        }
        collector = RowCollector(options)
        encoding = TextEncoding(options)
    }

    package var layout: TableLayout {
        var layout: TableLayout = collector.layout
        layout.notes.encoding = encoding.name
        if !encoding.isUnchanged || !encoding.mark.isEmpty { layout.shape.hasExtras = true }
        return layout
    }

    /// Adds bytes. Call ``nextRows()`` until it gives `nil` before adding more.
    package mutating func push(_ bytes: ArraySlice<UInt8>) throws(TableError) { try take(encoding.decode(bytes)) }

    package mutating func end() throws(TableError) {
        let rest = try encoding.finish()
        hasEnded = true
        try take(rest)
        try csv?.finish()
        try json?.finish()
    }

    /// The next batch of rows; `nil` if more bytes are needed, or after the last one.
    package mutating func nextRows() throws(TableError) -> [TableRow]? {
        while !collector.hasBatch, try json?.step() == true {}
        if !collector.hasBatch, hasEnded, !isFinished {
            isFinished = true
            try collector.finish()
        }
        return collector.takeBatch()
    }

    private mutating func take(_ text: ArraySlice<UInt8>) throws(TableError) {
        var text = text
        if csv == nil, json == nil {
            beginning += text
            guard beginning.count >= TableLimits.pieceBytes || hasEnded else { return }
            try detectFormat(beginning.prefix(TableLimits.pieceBytes).drop { $0 <= .space })
            text = beginning[...]
            beginning = []
        }
        try csv?.push(text)
        try json?.push(text)
    }

    private mutating func detectFormat(_ start: ArraySlice<UInt8>) throws(TableError) {
        let options = collector.options
        if start.starts(with: "window.YTD.".utf8) {
            guard options.takesIDs else {
                throw .idsOnly("it is a part of an X archive, such as following.js or follower.js")
            }
            // The array is assigned to a variable.
            beginning.removeFirst(start.firstIndex(of: .openBracket) ?? 0)
            json = JSONRecords(.document, collector, isWrapped: true)
            return
        }
        if let shape = JSONRecords.Shape(beginning: start, isNDJSON: options.isNDJSON) {
            json = JSONRecords(shape, collector)
            return
        }
        try OtherFormats.refuse(text: start)
        csv = CSVRecords(collector)
    }
}
