import Tables

/// Files of users and datasets.
extension FuzzedDecoder {
    static let csv = stream("csv", isNDJSON: false)
    static let ndjson = stream("ndjson", isNDJSON: true)

    /// A text in chunks whose size is given by the first byte. It must give the same rows as in one piece.
    private static func stream(_ name: String, isNDJSON: Bool) -> FuzzedDecoder {
        FuzzedDecoder(name) { bytes throws(ViolatedGuarantee) in
            guard let size = bytes.first else { return }
            let content = Array(bytes.dropFirst())
            var options = ReadingOptions(purpose: size.isMultiple(of: 2) ? .users : .dataset, scratchFolder: "")
            options.isNDJSON = isNDJSON
            let whole = read(content, options, inChunksOf: max(content.count, 1))
            let pieces = read(content, options, inChunksOf: Int(size) + 1)
            guard case .success(let rows) = whole else {
                return try expect((try? pieces.get()) == nil, "a refusal does not depend on the chunks")
            }
            try expect(whole == pieces, "the chunks do not matter")
            try expect(rows.allSatisfy { ($0.user == nil) != ($0.invalid == nil) }, "a row is valid or says why not")
        }
    }

    private static func read(_ content: [UInt8], _ options: ReadingOptions, inChunksOf size: Int)
        -> Result<[TableRow], TableError>
    {
        do throws(TableError) {
            var table = try TextTable(options)
            var rows: [TableRow] = []
            for start in stride(from: 0, to: content.count, by: size) {
                try table.push(content[start...].prefix(size))
                while let batch = try table.nextRows() { rows += batch }
            }
            try table.end()
            while let batch = try table.nextRows() { rows += batch }
            return .success(rows)
        } catch {
            return .failure(error)
        }
    }
}
