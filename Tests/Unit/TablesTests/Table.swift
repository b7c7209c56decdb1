import Foundation
import Tables
import Values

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
        try await self.init(bytes, purpose, ReadingChoices(column: column, sheet: sheet))
    }

    init(_ bytes: [UInt8], _ purpose: ReadingOptions.Purpose = .dataset, _ choices: ReadingChoices) async throws {
        let chunks = AsyncStream<[UInt8]> { stream in
            stream.yield(Array(bytes.prefix(1)))
            stream.yield(Array(bytes.dropFirst()))
            stream.finish()
        }
        var batches: [[TableRow]] = []
        let options = ReadingOptions(purpose: purpose, choices: choices, scratchFolder: Self.scratch)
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
