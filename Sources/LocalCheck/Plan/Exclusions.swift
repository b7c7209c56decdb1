import CommandIO
import Files
import ShardMessages
import Tables
import Values

import struct CheckClient.GroupReading

/// The accounts that `--except` leaves out. They match by id where both sides have an exact one, and else by name.
struct Exclusions: Sendable {
    private var ids: Set<AccountID> = []
    /// The names of all accounts, and of those that have no id.
    private var names: Set<ScreenName> = [], namesWithoutID: Set<ScreenName> = []
    /// Hashed ids from excluded groups. A member that has opted out is saved only as this hash, so it is matched by it.
    private var hashes: Set<UInt64> = []
    /// What the files and groups have that excludes nobody.
    private(set) var notes: [String] = []

    var isEmpty: Bool { ids.isEmpty && names.isEmpty && hashes.isEmpty }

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

    private mutating func add(file path: String, on platforms: Set<Platform>) async throws {
        var options = ReadingOptions(purpose: .dataset, scratchFolder: try KeptWork.parent())
        options.followsRenames = true
        let lists: ScratchFile? = try await XArchive.lists(at: path, scratchFolder: options.scratchFolder)
        let copy: ScratchFile = try lists ?? .nameless(in: options.scratchFolder)
        if lists == nil { for try await chunk in try FileChunks(at: path) { try copy.write(chunk) } }
        let search = try await AccountSearch(in: copy, options) { row in
            if let user = row.user { add(user, alsoNamed: row.otherNames) }
        }
        // If the columns that were read are of no use here, the wrong ones may have been chosen.
        let isOfNoUse: Bool = !search.platforms.isEmpty && search.platforms.isDisjoint(with: platforms)
        for stray in search.strays where platforms.contains(stray.name.platform) && (stray.isLikely || isOfNoUse) {
            guard !cover(NamedAccount(screenName: stray.name, accountID: stray.name.id)) else { continue }
            throw TableError(
                "\(stray.place) has \(TableError.quoted(stray.name.folded)) outside the column of accounts; move it "
                    + "into the one column headed \(stray.name.platform.definition.title), or head its column "
                    + "\"note\" if it is not to be left out")
        }
        if isOfNoUse { note("--except \(path) has accounts only on another platform") }
        for cell in search.skipped { note("--except \(path) has no account in some cells; the first is in \(cell)") }
    }

    mutating func note(_ text: String) { if !notes.contains(text) { notes.append(text) } }

    mutating func add(hashesOfIDs: [UInt64]) { hashes.formUnion(hashesOfIDs) }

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
            || !hashes.isEmpty && hashes.contains(GroupReading.hash(ofID: id.text))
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
