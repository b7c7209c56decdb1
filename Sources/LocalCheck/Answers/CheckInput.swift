import CommandIO
import Cryptography
import Files
import Foundation
import ShardMessages
import Tables

/// The rows of a check, for one column of accounts: those of a file, the members of a group, or both in an update.
struct CheckInput: Sendable {
    let layout: TableLayout
    let options: ReadingOptions
    /// SHA-256 of the file, or of a group's saved pages.
    let digest: [UInt8]
    /// A private copy of the file, which cannot change between passes; `nil` for a group.
    private(set) var file: ScratchFile?
    /// The number of the file's rows, and of those with an account.
    private(set) var rows: Int = 0, accounts: Int = 0
    /// Whether a row has an earlier answer from a platform that charges.
    private(set) var hasPaidAnswers: Bool = false
    /// The lines that the newcomers of an update get.
    private(set) var newLines: Range<Int> = 0..<0
    /// In an update: identifies this download of the group, so that work saved for another download is not resumed.
    private(set) var reading: String?
    private(set) var departures: Departures?
    private var roster: GroupRoster?
    private var lastLine: Int = 0
    /// The platform of most of its accounts.
    private var platform: Platform?

    var heading: String { layout.headings[layout.accountColumn] }
    /// Whether all rows come from a group's pages, and none from the owner's file.
    var isOfPages: Bool { file == nil }

    /// Reads and validates a file.
    ///
    /// - Parameters:
    ///   - first: the same file, read for another column. Standard input can be read only once.
    ///   - scratchFolder: where the copy is kept, in a file without a name.
    init(
        _ source: SourceOptions, sharing first: CheckInput? = nil, scratchFolder: String,
        each: ([TableRow]) -> Void = { _ in }
    ) async throws {
        options = ReadingOptions(purpose: .dataset, choices: source.choices, scratchFolder: scratchFolder)
        var hash = SHA256()
        var byPlatform: [Platform: Int] = [:]
        var found: (rows: Int, lastLine: Int, hasPaid: Bool) = (0, 0, false)
        do {
            let copy: ScratchFile = try first?.file ?? .nameless(in: scratchFolder)
            var chunks: FileChunks = try first == nil ? FileChunks(at: source.file) : FileChunks(rewinding: copy.number)
            if first == nil {
                chunks.each = { chunk in
                    hash.update(chunk)
                    try copy.write(chunk)
                }
            }
            layout = try await TableReader.read(chunks, options) { _, rows in
                found.rows += rows.count
                found.lastLine = rows.last?.line ?? found.lastLine
                found.hasPaid = found.hasPaid || rows.contains(where: Self.hasPaidAnswer)
                for user in rows.compactMap(\.user) { byPlatform[user.screenName.platform, default: 0] += 1 }
                each(rows)
            }
            guard !byPlatform.isEmpty else { throw TableError.noAccount(in: layout) }
            file = copy
        } catch let error as TableError {
            throw CommandFailure("\(source.name): \(error)")
        }
        digest = first?.digest ?? hash.finalize()
        accounts = byPlatform.values.reduce(0, +)
        (rows, lastLine, hasPaidAnswers) = found
        platform = Platform.allCases.max { byPlatform[$0] ?? 0 < byPlatform[$1] ?? 0 }
    }

    /// The members of a group as a new table; `nil` if the source is no group.
    init?(ofGroup group: SourceFile) async throws {
        guard group.roster != nil else { return nil }
        var layout = TableLayout(headings: Member.headings(withTexts: !group.source.details), accountColumn: 0)
        layout.notes.idColumn = group.source.choices.idColumn
        layout.notes.encoding = "UTF-8"
        self.layout = layout
        options = ReadingOptions(purpose: .dataset, scratchFolder: try KeptWork.parent())
        digest = try await Self.digest(ofFile: group.source.file)
        roster = group.roster
    }

    /// The file's rows with a new reading of their group.
    func joined(with roster: GroupRoster, newcomers: Int, reading: [UInt8], departures: Departures) -> CheckInput {
        var input: CheckInput = self
        input.roster = roster
        input.newLines = lastLine + 1..<lastLine + 1 + newcomers
        input.reading = reading.map(String.init).joined(separator: " ")
        input.departures = departures
        return input
    }

    private static func hasPaidAnswer(_ row: TableRow) -> Bool {
        guard let user = row.user, row.earlier?.checkedAt.isEmpty == false else { return false }
        return user.screenName.platform.definition.terms.centsPerUser > 0
    }

    /// - Throws: unless the two columns can be checked together.
    func requireCompatible(with other: CheckInput) throws {
        let both: String = "\(TableError.quoted(other.heading)) and \(TableError.quoted(heading))"
        if let platform, platform == other.platform {
            throw WrongUsage(
                "The columns \(both) both hold accounts on \(platform.definition.title). Give --column once for each "
                    + "platform.")
        }
        guard rows == other.rows, layout.hasHeader == other.layout.hasHeader else {
            throw CommandFailure("the columns \(both) seem to begin in different rows; give --header-row N")
        }
    }

    /// Reads all rows again, in order.
    func forEachBatch(_ body: ([InputRow]) async throws -> Void) async throws {
        if let file {
            _ = try await TableReader.read(FileChunks(rewinding: file.number), options) { _, rows in
                let members: [Member?] = try await roster?.members(of: rows) ?? rows.map { _ in nil }
                try await body(zip(rows, members).map { InputRow(table: $0, member: $1) })
            }
        }
        var place: Int = 0
        while let (members, end) = try await roster?.newcomers(after: place) {
            place = end
            try await body(
                members.map { member in
                    let cells: [Cell] = member.cells(under: layout.headings, accountColumn: layout.accountColumn)
                    let row = TableRow(line: 0, cells: cells, user: member.answer.user)
                    return InputRow(table: row, member: member, isNewcomer: !isOfPages)
                })
        }
    }

    /// Refuses an updated table whose next reading would find other accounts than were written.
    func requireSameReading(of updated: ScratchFile, name: String) async throws {
        var found: Int = 0
        let read: TableLayout? = try? await TableReader.read(FileChunks(rewinding: updated.number), options) {
            _, rows in
            found += rows.count { $0.user != nil }
        }
        guard found != accounts + newLines.count || read?.accountColumn != layout.accountColumn else { return }
        throw CommandFailure(
            "\(name) is unchanged, because it would be read differently with the new rows; give --column the "
                + "heading of a column of names, and move any text below the list elsewhere")
    }

    /// SHA-256 of a file.
    static func digest(ofFile path: String) async throws -> [UInt8] {
        var hash = SHA256()
        for try await chunk in try FileChunks(at: path) { hash.update(chunk) }
        return hash.finalize()
    }
}
