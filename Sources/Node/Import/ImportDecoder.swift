/// Decodes a list of users from chunks of any size, in bounded memory.
///
/// The stages are bytes, text (``ImportText``), lines (``LineSplitter``), records (``CSVDecoder`` or ``NDJSONDecoder``)
/// and rows (``ImportBatch``). Every row is counted as valid or invalid.
package struct ImportDecoder: Sendable {
    private var text = ImportText()
    private var lines = LineSplitter()
    /// `nil`: the list is NDJSON.
    private var csv: CSVDecoder?

    package init(_ format: RowStream.Format) {
        switch format {
        case .csv: csv = CSVDecoder()
        case .ndjson: csv = nil
        }
    }

    /// Adds the rows that these bytes complete to the batch.
    package mutating func push(_ bytes: [UInt8], into batch: inout ImportBatch) throws(ImportError) {
        try read(text.decode(bytes[...]), into: &batch)
    }

    /// Decodes the buffered input at the end of the list.
    package mutating func finish(into batch: inout ImportBatch) throws(ImportError) {
        try read(text.finish(), into: &batch)
        if let last = lines.finish() { try read(last, into: &batch) }
        try csv?.finish(into: &batch)
    }

    private mutating func read(_ text: ArraySlice<UInt8>, into batch: inout ImportBatch) throws(ImportError) {
        var text = text
        while let line = lines.next(&text) { try read(line, into: &batch) }
    }

    private mutating func read(_ line: LineSplitter.Line, into batch: inout ImportBatch) throws(ImportError) {
        if csv == nil {
            NDJSONDecoder.read(line, into: &batch)
        } else {
            try csv?.read(line, into: &batch)
        }
    }
}
