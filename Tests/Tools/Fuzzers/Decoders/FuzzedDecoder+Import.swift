import Files
import Foundation
import Packing
import Tables
import Values

/// Files of users and datasets.
extension FuzzedDecoder {
    static let csv = stream("csv", isNDJSON: false)
    static let ndjson = stream("ndjson", isNDJSON: true)

    /// A file of any format. One that is not UTF-8 is read in a code page of single bytes and in one of pairs.
    static let table = FuzzedDecoder("table") { bytes async throws(ViolatedGuarantee) in
        try await readAndCopy(bytes)
        guard String(validating: bytes, as: UTF8.self) == nil else { return }
        for encoding in ["Windows-1251", "Shift_JIS"] { try await readAndCopy(bytes, encoding: encoding) }
    }

    /// The parts of a workbook, with a zero byte between them. Changes to a packed one would only break its checksums.
    static let workbook = FuzzedDecoder("workbook") { bytes async throws(ViolatedGuarantee) in
        let names = ["xl/a.xml", "xl/s.xml", "xl/f.xml", "xl/_rels/a.xml.rels"]
        let relations = zip(["worksheet", "sharedStrings", "styles"], ["a", "s", "f"]).map {
            #"<Relationship Id="\#($1)" Type="/\#($0)" Target="\#($1).xml"/>"#
        }
        let fixed = [
            ("xl/workbook.xml", Array(#"<workbook><sheet name="A" r:id="a"/></workbook>"#.utf8)),
            ("xl/_rels/workbook.xml.rels", Array("<Relationships>\(relations.joined())</Relationships>".utf8)),
        ]
        try await readAndCopy(Packing.zip(bytes: fixed + zip(names, bytes.split(separator: 0)).map { ($0, Array($1)) }))
    }

    /// A file that can be read is refused before its first answer, or given back whole.
    private static func readAndCopy(_ bytes: [UInt8], encoding: String? = nil) async throws(ViolatedGuarantee) {
        let options = ReadingOptions(
            purpose: .dataset, choices: ReadingChoices(encoding: encoding),
            scratchFolder: FileManager.default.temporaryDirectory.path)
        func read(_ bytes: [UInt8], each: ([TableRow]) -> Void) async throws -> TableLayout {
            let chunks = AsyncStream<[UInt8]> {
                $0.yield(bytes)
                $0.finish()
            }
            return try await TableReader.read(chunks, options) { each($1) }
        }
        var rows: [TableRow] = []
        guard let layout = try? await read(bytes, each: { rows += $0 }),
            let file = try? ScratchFile.nameless(in: options.scratchFolder), (try? file.write(bytes)) != nil,
            let copy = try? await AnsweredCopy(
                of: file, layout: layout, options,
                adding: [AnswerHeadings([(.flags, "flags")], replacing: layout.shape)])
        else { return }
        var result: [UInt8] = []
        do {
            for row in rows { try await copy.add([Cell("x")], to: row) { result += $0 } }
            try await copy.finish { result += $0 }
        } catch {
            throw ViolatedGuarantee(description: "a copy that has begun is finished: \(error)")
        }
        do { _ = try await read(result) { _ in } } catch {
            try expect(!"\(error)".contains("damaged"), "a copy is not damaged")
        }
    }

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
