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
    /// Hashed ids from excluded groups. A member that has opted out is saved only as this hash, so it is matched by it.
    private var hashes: Set<UInt64> = []
    /// What the files and groups have that excludes nobody.
    private var notes: [String] = []

    var isEmpty: Bool { accounts.isEmpty && hashes.isEmpty }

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
                    let advice: String =
                        error.withoutOptions == error.description
                        ? ""
                        : "; copy rows together with their row of headings, or head the column of accounts \"handle\""
                    throw CommandFailure("--except \(path): \(error.withoutOptions)\(advice)")
                }
            case .names(let typed):
                for text in typed {
                    guard let name = AccountCell.account(in: text) else {
                        throw CommandFailure("--except \(text) is not an account; write \(ScreenName.writtenFormat)")
                    }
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
        let search = try await AccountSearch(in: copy, options) { row in
            guard let account = KnownAccount(row) else { return }
            accounts.insert(account)
            if row.line != AccountSearch.lineOfGuesses { listed.append(account) }
        }
        given.append((path, listed))
        // If the columns that were read are of no use here, the wrong ones may have been chosen.
        let isOfNoUse: Bool = !search.platforms.isEmpty && search.platforms.isDisjoint(with: platforms)
        for stray in search.strays where platforms.contains(stray.name.platform) && (stray.isLikely || isOfNoUse) {
            guard !accounts.contains(KnownAccount(stray.name)) else { continue }
            throw TableError(
                "\(stray.place) has \(TableError.quoted(stray.name.folded)) outside the column of accounts; move it "
                    + "into the one column headed \(stray.name.platform.definition.title), or head its column "
                    + "\"note\" if it is not to be left out")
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
        if isOfNoUse { note("--except \(path) has accounts only on another platform") }
        for cell in search.skipped { note("--except \(path) has no account in some cells; the first is in \(cell)") }
    }

    mutating func note(_ text: String) { if !notes.contains(text) { notes.append(text) } }

    mutating func add(hashesOfIDs: [UInt64]) { hashes.formUnion(hashesOfIDs) }

    mutating func add(_ account: NamedAccount) { accounts.insert(KnownAccount(account)) }

    func cover(_ account: KnownAccount) -> Bool {
        if accounts.contains(account) { return true }
        guard !hashes.isEmpty, let id = account.id else { return false }
        return hashes.contains(GroupReading.hash(ofID: id.text))
    }

    /// A look-up may find the id or the name that a row has lacked.
    func cover(_ answer: AccountAnswer?) -> Bool { !isEmpty && answer.map { cover(KnownAccount($0)) } == true }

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
