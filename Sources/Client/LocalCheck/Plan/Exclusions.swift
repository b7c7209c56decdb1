import CommandIO
import Files
import ShardMessages
import Tables
import Values

import struct CheckClient.GroupReading
import enum CheckClient.Wording

/// The accounts that `--except` leaves out.
struct Exclusions: Sendable {
    private var accounts: AccountSet = AccountSet()
    /// The accounts of each file and each typed name, to tell which of them have matched nobody.
    private var given: [(source: String, accounts: [KnownAccount])] = []
    /// The accounts that the command line names.
    private(set) var typedNames: [ScreenName] = []
    /// Hashed ids from excluded groups. A member that has opted out is saved only as this hash, so it is matched by it.
    private var hashes: Set<UInt64> = []
    /// What the files and groups have that excludes nobody.
    private var notes: [String] = []
    /// The cells outside the columns of accounts that may as well be words or web sites. Each matters only if the list
    /// has its account.
    private var strays: [ScreenName: (path: String, cell: AccountSearch.Stray)] = [:]
    /// The rows whose ids are rounded, so that only their names can match.
    private var rounded: [(path: String, row: AccountSearch.RoundedRow)] = []

    var isEmpty: Bool { accounts.isEmpty && hashes.isEmpty }
    var hasRoundedIDs: Bool { !rounded.isEmpty }

    init() {}

    /// Reads the files and the typed names. Groups are left to ``GroupDownload``.
    ///
    /// - Parameter platforms: those of the accounts that are checked.
    init(filesOf source: SourceOptions, on platforms: Set<Platform>) async throws {
        for exception in source.exceptions {
            if let failure = exception.missingAtSign { throw failure }
            switch exception {
            case .file(let path):
                do { try await add(file: path, on: platforms) } catch let error as TableError {
                    let remedy: String =
                        error.rivalColumns.isEmpty
                        ? "copy rows together with their row of headings, or head the column of accounts \"handle\""
                        : "move them into one column, or head a column \"note\" if it is not to be left out"
                    // The options for reading a table do not apply to this file.
                    let advice: String = error.hasAdvice && error.field != "encoding" ? "; \(remedy)" : ""
                    throw CommandFailure("--except \(path): \(error.cause)\(advice)")
                }
            case .names(let typed):
                for text in typed {
                    guard let name = AccountCell.account(in: text) else {
                        throw CommandFailure("--except \(text) is not an account; write \(ScreenName.writtenFormat)")
                    }
                    guard platforms.contains(name.platform) else {
                        throw CommandFailure(
                            "--except \(text) is an account on \(name.platform.definition.title), and the list has none there; "
                                + "a handle on Bluesky has a dot, as in @ann.bsky.social")
                    }
                    typedNames.append(name)
                    accounts.insert(KnownAccount(name))
                    given.append((text, [KnownAccount(name)]))
                }
            case .groups: break
            }
        }
    }

    private mutating func add(file path: String, on platforms: Set<Platform>) async throws {
        var options = ReadingOptions(purpose: .dataset, scratchFolder: try KeptWork.parent())
        options.followsRenames = true
        let lists: ScratchFile? = try await XArchive.lists(at: path, scratchFolder: options.scratchFolder)
        let copy: ScratchFile = try lists ?? .nameless(in: options.scratchFolder)
        if lists == nil { for try await chunk in try FileChunks(at: path) { try copy.write(chunk) } }
        var listed: [KnownAccount] = []
        var found: Set<Platform> = []
        let search = try await AccountSearch(in: copy, options) { row in
            guard let account = KnownAccount(row) else { return }
            accounts.insert(account)
            found.formUnion(account.names.map(\.platform))
            // A number beside a name may be anybody's, such as that of a member.
            if row.hasUnprovenID, let name = row.user?.screenName, name.platform.definition.idsAreNumbers {
                accounts.insert(KnownAccount(name))
            }
            if row.line != AccountSearch.lineOfGuesses { listed.append(account) }
        }
        given.append((path, listed))
        for stray in search.strays where platforms.contains(stray.name.platform) {
            guard !accounts.contains(KnownAccount(stray.name)) else { continue }
            if stray.isLikely { throw Self.refusal(of: stray) }
            if strays[stray.name] == nil { strays[stray.name] = (path, stray) }
        }
        let areIDsNumbers: Bool = platforms.contains { $0.definition.idsAreNumbers }
        for row in search.rounded where areIDsNumbers {
            guard row.account != nil else { throw Self.refusal(of: row, because: "no name") }
            rounded.append((path, row))
        }
        let mentioned: [AccountSearch.Stray] = search.mentions.filter {
            platforms.contains($0.name.platform) && !accounts.contains(KnownAccount($0.name))
        }
        for mention in mentioned { accounts.insert(KnownAccount(mention.name)) }
        if let first = mentioned.first {
            note(
                "--except \(path) has rows that name an account only outside the column of accounts, and these are "
                    + "left out too; the first is \(TableError.quoted(first.name.id?.text ?? first.name.folded)) in \(first.place)"
            )
        }
        guard !found.union(search.mentions.map(\.name.platform)).isDisjoint(with: platforms) else {
            if let stray = search.strays.first(where: { platforms.contains($0.name.platform) }) {
                throw Self.refusal(of: stray)
            }
            let titles: String = platforms.map { $0.definition.title }.sorted().joined(separator: " or ")
            throw TableError(
                "it has no account on \(titles), so it would leave nobody out; correct it, or leave it out")
        }
        for cell in search.skipped { note("--except \(path) has no account in some cells; the first is in \(cell)") }
    }

    private static func refusal(of stray: AccountSearch.Stray) -> TableError {
        TableError(
            "\(stray.place) has \(TableError.quoted(stray.name.id?.text ?? stray.name.folded)) outside the column of "
                + "accounts; move it into the one column headed \(stray.name.platform.definition.title), or head its "
                + "column \"note\" if it is not to be left out")
    }

    private static func refusal(of row: AccountSearch.RoundedRow, because reason: String) -> TableError {
        TableError(
            "\(row.place) has the rounded id \(row.id.text), and \(reason); type the account's present name or its whole "
                + "id there")
    }

    /// - Throws: if a row that is not left out has an account that a file names outside its column of accounts.
    func requireNoStray(in inputs: [CheckInput]) async throws {
        for input in inputs where !strays.isEmpty {
            try await input.forEachBatch { rows in
                for row in rows {
                    guard let account = row.member.map({ KnownAccount($0.answer) }) ?? KnownAccount(row.table),
                        let (path, cell) = stray(naming: account)
                    else { continue }
                    throw CommandFailure("--except \(path): \(Self.refusal(of: cell))")
                }
            }
        }
    }

    private func stray(naming account: KnownAccount) -> (path: String, cell: AccountSearch.Stray)? {
        guard !strays.isEmpty else { return nil }
        return (account.names + [account.id.map { ScreenName(id: $0) }]).compactMap { $0.flatMap { strays[$0] } }.first
    }

    /// - Parameter remaining: the ids of the accounts that are not left out.
    /// - Throws: if one of them fits a rounded id whose name has left nobody out. That account may have been renamed.
    func requireSettledIDs(among remaining: [AccountID], afterLeavingOut leftOut: AccountSet) throws {
        let numbers: [UInt64] = remaining.compactMap { UInt64($0.text) }.sorted()
        for (path, row) in rounded {
            var (low, high): (Int, Int) = (0, numbers.count)
            while low < high {
                let middle: Int = (low + high) / 2
                if numbers[middle] < row.id.range.lowerBound { low = middle + 1 } else { high = middle }
            }
            guard low < numbers.count, row.id.range.contains(numbers[low]), let account = row.account,
                !leftOut.contains(KnownAccount(account), roundedTo: row.id)
            else { continue }
            let reason: String = "its name does not tell whether it means the account \(numbers[low]) of your list"
            throw CommandFailure("--except \(path): \(Self.refusal(of: row, because: reason))")
        }
    }

    mutating func note(_ text: String) { if !notes.contains(text) { notes.append(text) } }

    mutating func add(hashesOfIDs: [UInt64]) { hashes.formUnion(hashesOfIDs) }

    mutating func add(_ account: NamedAccount) { accounts.insert(KnownAccount(account)) }

    func cover(_ account: KnownAccount) -> Bool {
        if accounts.contains(account) { return true }
        guard !hashes.isEmpty, let id = account.id else { return false }
        return hashes.contains(GroupReading.hash(ofID: id.text))
    }

    /// A look-up may find the id or the name that a row has lacked. If that is in a stray cell, it is too late to
    /// refuse, so the account is left out.
    func cover(_ answer: AccountAnswer?) -> Bool {
        guard !isEmpty, let account = answer.map({ KnownAccount($0) }) else { return false }
        return cover(account) || stray(naming: account) != nil
    }

    /// What the summary says about the exclusions. An account that has matched nobody may be misspelt or renamed.
    func notes(afterLeavingOut leftOut: [AccountSet]) -> [String] {
        notes
            + given.compactMap { source, listed in
                // A row with shifted columns is listed by its name and again with its id. Either may match.
                var matched = AccountSet()
                for account in listed where leftOut.contains(where: { $0.contains(account) }) {
                    matched.insert(account)
                }
                var seen = AccountSet()
                var count: Int = 0
                var unmatched: [KnownAccount] = []
                for account in listed where !seen.contains(account) {
                    seen.insert(account)
                    count += 1
                    if !matched.contains(account) { unmatched.append(account) }
                }
                guard let first = unmatched.first?.names.first else { return nil }
                return "--except \(source): found and left out \(count - unmatched.count) of its "
                    + "\(Wording.count(count, "account")). \(unmatched.count) matched nobody, which is normal for people "
                    + "outside the list that you check; the first is \(TableError.quoted(first.id?.text ?? first.folded))"
            }
    }
}
