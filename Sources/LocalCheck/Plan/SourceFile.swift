import CheckClient
import CommandIO
import Foundation
import ShardMessages
import Tables
import Values

/// The file that holds a source's rows. Typed names and groups are first written into a file. A check takes the members
/// of a group from its roster instead.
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
    private var kept: KeptWork?

    /// - Parameter isFresh: forgets what earlier runs have read.
    package init(
        _ source: SourceOptions, for purpose: Purpose, senders: Senders? = nil, isFresh: Bool = false, isQuiet: Bool
    )
        async throws
    {
        self.source = source
        // Confirming a sender on X has cost one look-up.
        if source.hasSender(on: .x) { self.source.limit = source.limit.map { $0 - 1 } }
        let origin: RowSource = source.origin
        if let failure = origin.missingAtSign { throw failure }
        guard !origin.isFile else { return }
        let terms: [String] =
            [purpose == .update ? "update" : "rows", "\(purpose != .dataset)", "\(source.details)"]
            + (senders?.on(.x).map(\.actor) ?? [])
        let kept = try KeptWork(
            in: KeptWork.parent(), contents: Array("\(origin)".utf8), terms: terms, isFresh: isFresh)
        self.kept = kept
        let path: String = "\(kept.path)/rows.ndjson"
        switch origin {
        case .file: break
        case .names(let names):
            let rows: [[UInt8]] = AccountCell.column(naming: names).map {
                TableWriter.jsonObject(keys: [Self.accountHeading], cells: [Cell($0)])
                    + "\n".utf8
            }
            guard names.contains(where: { AccountCell.account(in: $0) != nil }) else {
                kept.remove()
                throw CommandFailure("\(names[0]) is not an account; write \(ScreenName.writtenFormat)")
            }
            try await OutputFile(path, isPrivate: true).write { try await $0(rows.flatMap(\.self)) }
        case .group(let group):
            roster = purpose == .dataset ? nil : try GroupRoster(in: kept.path)
            let download = GroupDownload(
                group: group, source: source, purpose: purpose, kept: kept, path: path, roster: roster,
                senders: senders,
                isQuiet: isQuiet)
            let (report, limit): (GroupReport, Int?) = try await download.run()
            self.group = report
            if let limit { self.source.limit = limit }
        }
        self.source.file = path
        self.source.columns = [Self.accountHeading]
        self.source.choices = ReadingChoices(
            column: Self.accountHeading, idColumn: group == nil ? nil : AnswerColumn.accountID.rawValue)
    }

    /// Call it when a run has ended without an interruption, because the next one must read all ties again.
    func forgetTies() {
        if group != nil { MemberTies.forget(besidePages: source.file) }
    }

    /// Removes the file, unless a repeated run of the same command needs it.
    ///
    /// - Parameter isUsed: whether the command has finished its work on the rows.
    package func close(isUsed: Bool) {
        if group == nil || isUsed && group?.isAtLimit == false { kept?.remove() }
    }
}
