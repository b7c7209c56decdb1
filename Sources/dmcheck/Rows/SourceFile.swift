import CheckClient
import Checks
import Foundation
import Node
import Tables
import Values

/// The file that holds a source's rows. Typed names and groups are first written into a file, which is then read like
/// any other.
struct SourceFile: Sendable {
    static let accountHeading: String = "account"

    /// The options that read it.
    private(set) var source: DatasetSource
    let origin: RowSource
    private(set) var group: GroupReport?
    private var kept: KeptWork?

    /// - Parameters:
    ///   - withAnswers: whether to keep what a group's pages tell about its members.
    ///   - isFresh: forgets what earlier runs have read.
    ///   - isForUpdate: does not take the pages that an ordinary check has left, which may be days old, and accepts
    ///     an empty group.
    ///   - senders: a group's pages on X tell whom the sender there can write to.
    init(
        _ source: DatasetSource, withAnswers: Bool, senders: Senders? = nil, isFresh: Bool = false,
        isForUpdate: Bool = false, isQuiet: Bool
    )
        async throws
    {
        self.source = source
        // Confirming a sender on X has cost one look-up.
        if source.hasSender(on: .x) { self.source.limit = source.limit.map { $0 - 1 } }
        origin = try source.rows
        if let failure = origin.missingAtSign { throw failure }
        guard !origin.isFile else { return }
        let terms: [String] =
            [isForUpdate ? "update" : "rows", "\(withAnswers)", "\(source.details)"]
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
            let download = GroupDownload(
                of: group, source, into: kept, at: path, withAnswers: withAnswers, senders: senders, isQuiet: isQuiet)
            let (report, limit): (GroupReport, Int?) = try await download.run(mayBeEmpty: isForUpdate)
            self.group = report
            if let limit { self.source.limit = limit }
            self.source.idColumn = AnswerColumn.accountID.rawValue
            self.source.sheet = nil
            self.source.encoding = nil
            self.source.headerRow = nil
        }
        self.source.file = path
        self.source.others = []
        self.source.column = Self.accountHeading
    }

    /// Removes the file, unless a repeated run of the same command needs it.
    ///
    /// - Parameter isUsed: whether the command has finished its work on the rows.
    func close(isUsed: Bool) {
        if group == nil || isUsed && group?.isAtLimit == false { kept?.remove() }
    }
}
