import CZlib
import Checks
import Foundation
import Tables

/// A file that was read whole.
struct Table {
    static let scratch = FileManager.default.temporaryDirectory.path

    var layout: TableLayout
    var batches: [[TableRow]]

    init(_ text: String, _ purpose: ReadingOptions.Purpose = .dataset, column: String? = nil) async throws {
        try await self.init(Array(text.utf8), purpose, column: column)
    }

    init(_ bytes: [UInt8], _ purpose: ReadingOptions.Purpose = .dataset, column: String? = nil, sheet: String? = nil)
        async throws
    {
        let chunks = AsyncStream<[UInt8]> { stream in
            stream.yield(Array(bytes.prefix(1)))
            stream.yield(Array(bytes.dropFirst()))
            stream.finish()
        }
        var batches: [[TableRow]] = []
        let options = ReadingOptions(purpose: purpose, column: column, sheet: sheet, scratchFolder: Self.scratch)
        layout = try await TableReader.read(chunks, options) { batches.append($1) }
        self.batches = batches
    }

    var rows: [TableRow] { batches.flatMap(\.self) }
    var texts: [[String]] { rows.map { $0.cells.map(\.text) } }

    /// `name:id` or `name` for each row, and `-` for an invalid one.
    var accounts: String {
        rows.map { row in row.user.map { "\($0.screenName)" + ($0.accountID.map { ":\($0)" } ?? "") } ?? "-" }
            .joined(separator: " ")
    }
}

/// Builds the archives that tests read.
enum Packing {
    static func gzip(_ bytes: [UInt8]) -> [UInt8] {
        var file: [UInt8] = [0x1F, 0x8B, 8, 0, 0, 0, 0, 0, 0, 3]
        var size = compressBound(uLong(bytes.count))
        var packed = [UInt8](repeating: 0, count: Int(size))
        compress(&packed, &size, bytes, uLong(bytes.count))
        // Without the header and the checksum of the zlib format.
        file += packed[2..<Int(size) - 4]
        return file + checksum(bytes) + little(bytes.count, 4)
    }

    static func zip(_ parts: KeyValuePairs<String, String>) -> [UInt8] {
        var (file, directory): ([UInt8], [UInt8]) = ([], [])
        for (name, text) in parts {
            let bytes = Array(text.utf8)
            let facts = [
                [20, 0, 0, 0, 0, 0, 0, 0, 0x21, 0], checksum(bytes), little(bytes.count, 4), little(bytes.count, 4),
                little(name.utf8.count, 4),
            ].flatMap(\.self)
            directory += [[0x50, 0x4B, 1, 2, 20, 0], facts, little(0, 10), little(file.count, 4), Array(name.utf8)]
                .joined()
            file += [[0x50, 0x4B, 3, 4], facts, Array(name.utf8), bytes].joined()
        }
        let end = [
            [0x50, 0x4B, 5, 6, 0, 0, 0, 0], little(parts.count, 2), little(parts.count, 2), little(directory.count, 4),
            little(file.count, 4), [0, 0],
        ]
        return file + directory + end.joined()
    }

    private static func checksum(_ bytes: [UInt8]) -> [UInt8] { little(Int(crc32(0, bytes, uInt(bytes.count))), 4) }

    private static func little(_ value: Int, _ count: Int) -> [UInt8] {
        (0..<count).map { UInt8(truncatingIfNeeded: value >> (8 * $0)) }
    }
}
