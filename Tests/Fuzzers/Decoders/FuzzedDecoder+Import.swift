import Node

/// Streams of users.
extension FuzzedDecoder {
    static let csv = stream("csv", ImportDecoder(.csv))
    static let ndjson = stream("ndjson", ImportDecoder(.ndjson))

    /// A stream in chunks whose size is given by the first byte. It must give the same rows as in one piece.
    private static func stream(_ name: String, _ decoder: ImportDecoder) -> FuzzedDecoder {
        FuzzedDecoder(name) { bytes throws(ViolatedGuarantee) in
            guard let size = bytes.first else { return }
            let content = Array(bytes.dropFirst())
            let whole = read(content, by: decoder, inChunksOf: max(content.count, 1))
            let pieces = read(content, by: decoder, inChunksOf: Int(size) + 1)
            try expect(whole.batch == pieces.batch, "the chunks do not matter")
            try expect(whole.error == pieces.error, "the errors do not depend on the chunks")
        }
    }

    private static func read(
        _ content: [UInt8], by decoder: ImportDecoder, inChunksOf size: Int
    ) -> (batch: ImportBatch, error: ImportError?) {
        var decoder = decoder
        var batch = ImportBatch()
        do throws(ImportError) {
            for start in stride(from: 0, to: content.count, by: size) {
                try decoder.push(Array(content[start..<min(start + size, content.count)]), into: &batch)
            }
            try decoder.finish(into: &batch)
            return (batch, nil)
        } catch {
            return (batch, error)
        }
    }
}
