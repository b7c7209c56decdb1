import CommandIO
import Files
import ShardMessages
import Tables

/// The accounts that `--except` leaves out. They match by id where both sides have an exact one, and else by name.
struct Exclusions: Sendable {
    private var ids: Set<AccountID> = []
    /// The names of all accounts, and of those that have no id.
    private var names: Set<ScreenName> = [], namesWithoutID: Set<ScreenName> = []
    /// What the files have that excludes nobody.
    private(set) var notes: [String] = []

    var isEmpty: Bool { ids.isEmpty && names.isEmpty }

    init() {}

    /// Reads the files and the typed names. Groups are left to ``GroupDownload``.
    init(filesOf source: SourceOptions) async throws {
        for exception in source.exceptions {
            if let failure = exception.missingAtSign { throw failure }
            switch exception {
            case .file(let path):
                do { try await add(file: path) } catch let error as TableError {
                    let advice: String =
                        error.withoutOptions == error.description
                        ? "" : "; give --except a file with one column of accounts"
                    throw CommandFailure("--except \(path): \(error.withoutOptions)\(advice)")
                }
            case .names(let typed):
                for text in typed {
                    guard let name = AccountCell.account(in: text) else {
                        throw CommandFailure("--except \(text) is not an account; write \(ScreenName.writtenFormat)")
                    }
                    add(NamedAccount(screenName: name, accountID: name.id))
                }
            case .groups: break
            }
        }
    }

    /// A file may have a column for each platform. Of two columns on one platform, one may be about other people.
    private mutating func add(file path: String) async throws {
        do { _ = try await add(file: path, column: nil) } catch let error as TableError
            where !error.rivalColumns.isEmpty && path != "-"
        {
            var platforms: Set<Platform?> = []
            for column in error.rivalColumns { platforms.insert(try await add(file: path, column: String(column))) }
            guard platforms.count == error.rivalColumns.count else { throw error }
        }
    }

    /// - Returns: the platform of most accounts in the column.
    private mutating func add(file path: String, column: String?) async throws -> Platform? {
        var options = ReadingOptions(
            purpose: .dataset, choices: ReadingChoices(column: column), scratchFolder: try KeptWork.parent())
        options.followsRenames = true
        let lists: ScratchFile? = try await XArchive.lists(at: path, scratchFolder: options.scratchFolder)
        defer { withExtendedLifetime(lists) {} }
        let chunks: FileChunks = try lists.map { try FileChunks(rewinding: $0.number) } ?? FileChunks(at: path)
        var accounts: [Platform: Int] = [:]
        let layout: TableLayout = try await TableReader.read(chunks, options) { _, rows in
            for row in rows {
                if let invalid = row.invalid, invalid.mayHideAccount {
                    throw CommandFailure(
                        "--except \(path): row \(row.line) may name an account, but cannot be read: "
                            + "\(TableError.quoted(invalid.value)); correct it")
                }
                guard let user = row.user else { continue }
                add(user, alsoNamed: row.otherNames)
                accounts[user.screenName.platform, default: 0] += 1
            }
        }
        let read: ReadingNotes = layout.notes
        guard !accounts.isEmpty || read.invalidCells + read.emptyCells == 0 else {
            throw TableError.noAccount(in: layout)
        }
        if let first = read.firstInvalid.first {
            notes.append(
                "--except has found no account in \(Wording.count(read.invalidCells, "cell")) of \(path); the "
                    + "first is in row \(first.line): \(TableError.quoted(first.value))")
        }
        if let sheet = read.sheet, !read.otherSheets.isEmpty {
            notes.append("--except has read only the sheet \(TableError.quoted(sheet)) of \(path)")
        }
        return accounts.max { $0.value < $1.value }?.key
    }

    mutating func add(_ account: NamedAccount, alsoNamed others: [ScreenName?] = []) {
        let own: [ScreenName] = Self.names(of: account, others)
        names.formUnion(own)
        if let id = account.accountID { ids.insert(id) } else { namesWithoutID.formUnion(own) }
    }

    func cover(_ account: NamedAccount?, alsoNamed others: [ScreenName?] = []) -> Bool {
        guard !isEmpty, let account else { return false }
        let own: [ScreenName] = Self.names(of: account, others)
        guard let id = account.accountID else { return own.contains(where: names.contains) }
        return ids.contains(id) || own.contains(where: namesWithoutID.contains)
    }

    /// A look-up may find the id or the name that a row has lacked.
    func cover(_ answer: AccountAnswer?) -> Bool { cover(answer?.user, alsoNamed: [answer?.currentName]) }

    func cover(_ row: TableRow) -> Bool { cover(row.user, alsoNamed: row.otherNames) }

    private static func names(of account: NamedAccount, _ others: [ScreenName?]) -> [ScreenName] {
        ([account.screenName] + others).compactMap { $0?.withoutVariant }
    }
}

extension TableRow {
    fileprivate var otherNames: [ScreenName?] { [formerName, earlierAnswer?.currentName] }
}

extension InvalidRow {
    /// Whether the row is damaged, or its cell has an unmistakable account among other text. `none` or `Bob Smith` is harmless.
    fileprivate var mayHideAccount: Bool {
        [.malformedRow, .unclosedQuote, .lineTooLong, .roundedAccountID].contains(reason)
            || value.split { $0.isWhitespace || "\",;()".contains($0) }.contains { word in
                word.contains { "@.:".contains($0) } && AccountCell.account(in: String(word)) != nil
            }
    }
}
