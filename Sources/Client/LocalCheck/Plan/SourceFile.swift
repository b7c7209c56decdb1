import AnswerRules
import CheckClient
import CommandIO
import Foundation
import ShardMessages
import Tables
import Values

/// The file that holds a source's rows. Typed names and groups are first written into a file. A check takes the members
/// of groups from their roster instead.
package struct SourceFile: Sendable {
    package enum Purpose: Sendable {
        /// Needs only the accounts of a group.
        case dataset
        case check
        /// Does not take the pages that an ordinary check has left, which may be days old, and accepts an empty group.
        case update
    }

    static let accountHeading: String = "account"

    /// The options that read it.
    package private(set) var source: SourceOptions
    package private(set) var group: GroupReport?
    private(set) var roster: GroupRoster?
    /// The files with the saved pages of each group.
    private(set) var pages: [String] = []
    private(set) var exclusions = Exclusions()
    /// With `--except`, the user's file is read first, because the exclusions may cost money. One for each column.
    private(set) var inputs: [CheckInput] = []
    /// See ``GroupDownload/resumption``.
    private(set) var resumption: String?
    private var kept: KeptWork?
    /// The pages of `--except`, if the rows come from no group.
    private var keptExceptions: [KeptWork] = []

    package init(_ source: SourceOptions, for purpose: Purpose, isFresh: Bool = false, isQuiet: Bool) async throws {
        try await self.init(source, for: purpose, senders: nil, isFresh: isFresh, isQuiet: isQuiet, inputs: []) { _ in }
    }

    /// - Parameters:
    ///   - isFresh: forgets what earlier runs have read.
    ///   - read: the user's file, if it has been read already.
    ///   - accept: sees the titles of the groups before any member is read, and may refuse them.
    init(
        _ source: SourceOptions, for purpose: Purpose, senders: Senders?, isFresh: Bool, isQuiet: Bool,
        inputs read: [CheckInput], accept: (GroupTitles) throws -> Void
    ) async throws {
        self.source = source
        // Confirming a sender on X has cost one look-up.
        if source.hasSender(on: .x) { self.source.limit = source.limit.map { $0 - 1 } }
        if let failure = source.origin.missingAtSign { throw failure }
        inputs = read
        if source.origin.isFile, !source.exceptions.isEmpty, read.isEmpty {
            inputs = try await CheckInput.columns(of: source)
        }
        let platforms: [Platform] = Platform.allCases.filter(hasAccounts)
        exclusions = try await Exclusions(filesOf: source, on: Set(platforms))
        try await requireExceptedNames(isQuiet: isQuiet)
        func keep(_ key: String) throws -> KeptWork {
            let terms: [String] =
                [purpose == .update ? "update" : "rows", "\(purpose != .dataset)", "\(source.details)"]
                + (senders?.on(.x).map(\.actor) ?? [])
            return try KeptWork(in: KeptWork.parent(), contents: Array(key.utf8), terms: terms, isFresh: isFresh)
        }
        guard let groups = source.origin.groups?.all else {
            for group in source.exceptedGroups where !platforms.contains(group.platform) {
                exclusions.note("--except \(group.label) is not read, because no row is on its platform")
            }
            for platform in platforms {
                let excepted: [AccountGroup] = source.exceptedGroups.filter { $0.platform == platform }
                guard !excepted.isEmpty else { continue }
                let kept: KeptWork = try keep("except " + excepted.map(\.key).joined(separator: " "))
                let download = try await GroupDownload(
                    [], except: excepted, and: exclusions, source: self.source, for: .dataset, senders: nil, in: kept,
                    isQuiet: isQuiet)
                _ = try await download.run { _ in }
                take(download)
                if platform.definition.terms.centsPerUser > 0 { keptExceptions.append(kept) } else { kept.remove() }
            }
            if case .names(let names) = source.origin { try await write(names, in: keep("\(source.origin)")) }
            return
        }
        let kept: KeptWork = try keep(groups.map(\.key).joined(separator: " "))
        let download = try await GroupDownload(
            groups, except: source.exceptedGroups, and: exclusions, source: source, for: purpose, senders: senders,
            in: kept, isQuiet: isQuiet)
        group = try await download.run(accept: accept)
        take(download)
        roster = download.roster
        pages = download.paths
        use(in: kept, named: "members", idColumn: AnswerColumn.accountID.rawValue)
        if purpose == .dataset { try await write(download.roster) }
    }

    /// A misspelt name would leave nobody out. On X a look-up costs money, so a name that a row has is not looked up.
    private mutating func requireExceptedNames(isQuiet: Bool) async throws {
        var onX: [ScreenName] = exclusions.typedNames.filter { $0.platform == .x && !$0.isID }
        if case .names(let typed) = source.origin { onX.removeAll(where: typed.map(AccountCell.account).contains) }
        for input in inputs where !onX.isEmpty {
            try await input.forEachBatch { rows in
                onX.removeAll(where: Set(rows.flatMap { KnownAccount($0.table)?.names ?? [] }).contains)
            }
        }
        if let limit = source.limit, source.checkerTokenFile != nil {
            onX = Array(onX.prefix(limit))
            source.limit = limit - onX.count
        }
        for names in [exclusions.typedNames.filter { $0.platform == .bluesky }, onX] where !names.isEmpty {
            let existing: [ScreenName] = try await CheckSenders(of: source, isQuiet: isQuiet).existing(names)
            guard let missing = names.first(where: { !existing.contains($0) }) else { continue }
            throw CommandFailure(
                "--except @\(missing.folded): \(missing.platform.definition.title) has no such account, so it would leave "
                    + "nobody out; correct the name, or leave it out")
        }
    }

    private func hasAccounts(on platform: Platform) -> Bool {
        switch source.origin {
        case .file: inputs.contains { $0.accounts(on: platform) > 0 }
        case .names(let names): names.contains { AccountCell.account(in: $0)?.platform == platform }
        case .groups(let groups): groups.platform == platform
        }
    }

    private mutating func take(_ download: GroupDownload) {
        exclusions = download.exclusions
        resumption = download.resumption ?? resumption
        if let limit = download.limit { source.limit = limit }
    }

    private mutating func use(in kept: KeptWork, named name: String, idColumn: String?) {
        self.kept = kept
        source.file = "\(kept.path)/\(name).ndjson"
        source.columns = [Self.accountHeading]
        source.choices = ReadingChoices(column: Self.accountHeading, idColumn: idColumn)
    }

    private mutating func write(_ names: [String], in kept: KeptWork) async throws {
        let rows: [[UInt8]] = AccountCell.column(naming: names).map {
            TableWriter.jsonObject(keys: [Self.accountHeading], cells: [Cell($0)]) + "\n".utf8
        }
        guard names.contains(where: { AccountCell.account(in: $0) != nil }) else {
            kept.remove()
            throw CommandFailure("\(names[0]) is not an account; write \(ScreenName.writtenFormat)")
        }
        use(in: kept, named: "rows", idColumn: nil)
        try await OutputFile(source.file, isPrivate: true).write { try await $0(rows.flatMap(\.self)) }
    }

    private func write(_ roster: GroupRoster) async throws {
        let form = PageForm(titles: group?.parts.count ?? 0 > 1 ? group?.titles : nil)
        try await OutputFile(source.file, isPrivate: true).write { write in
            var place: Int = 0
            while let (members, end) = try await roster.newcomers(after: place) {
                place = end
                try await write(form.lines(of: members))
            }
        }
    }

    /// Call it when a run has ended without an interruption, because the next one must read all ties again.
    func forgetTies() {
        if let first = pages.first { MemberTies.forget(besidePages: first) }
    }

    /// Removes the file, unless a repeated run of the same command needs it.
    ///
    /// - Parameter isUsed: whether the command has finished its work on the rows.
    package func close(isUsed: Bool) {
        if group == nil || isUsed && group?.isAtLimit == false { kept?.remove() }
        for kept in keptExceptions where isUsed { kept.remove() }
    }
}
