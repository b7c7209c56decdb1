import ArgumentParser
import CheckClient
import Checks
import Foundation
import Node
import Tables

import struct Values.AccountGroup
import enum Values.Platform

/// `check --update`: merges a group that was just read into a copy of an earlier answer table. An ordinary check of that
/// copy then looks up what the group's pages did not answer, and replaces the table.
struct TableUpdate {
    /// The copy, and what its check needs to know.
    struct Merged: Sendable {
        let path: String
        /// SHA-256 of the table as it was read.
        let digest: [UInt8]
        /// Answers after this time come from the group's pages; `nil` if those cannot answer the questions.
        let readAfter: Timestamp?
        /// Identifies this download of the group's members, so that work saved for another download is not resumed.
        let reading: String
        let departures: Departures
        fileprivate let accounts: Int
        fileprivate let accountColumn: Int

        /// - Throws: if the copy does not read as it was written.
        func verify(_ input: CheckInput, name: String) throws {
            guard input.accounts != accounts || input.layout.accountColumn != accountColumn else { return }
            throw CommandFailure(
                "\(name) is unchanged, because it would be read differently with the new rows; give --column the "
                    + "heading of a column of names, and move any text below the list elsewhere")
        }
    }

    /// The command that checks the table in place.
    private(set) var command: CheckCommand
    private let input: CheckInput
    private let folder: String
    private let columns: Set<AnswerColumn>

    private var name: String { command.source.file }

    /// Reads the table. Its errors must be reported before the group is read, which can take long and cost money.
    init(of path: String, by update: CheckCommand) async throws {
        command = update
        command.source.file = path
        command.source.areAnswersOwn = true
        command.output = path
        folder = try KeptWork.parent()
        input = try await CheckInput(command.source, scratchFolder: folder) { _ in }
        columns = input.layout.shape.answerColumns
        guard !columns.isEmpty else {
            throw ValidationError(
                "--update needs a table that check has written, and \(path) has no such columns. To add them: "
                    + "dmcheck check \(path.shellWord) -o \(path.shellWord)")
        }
        if columns.contains(.canWrite), !command.source.hasSenders {
            throw ValidationError("\(path) has the column canWrite, so --update needs --from.")
        }
        if columns.contains(.bio) { command.source.details = true }
        guard Set(command.source.questions).isSuperset(of: questionsOfTable) else {
            throw ValidationError("\(path) has answers to more questions, so --update needs --ask \(askOfTable).")
        }
        _ = try await CheckOutput(command, [input], of: .file(path))
    }

    private var questionsOfTable: [Question] {
        Question.allCases.filter { question in columns.contains { $0.condition == .asked(question) } }
    }

    private var askOfTable: String { questionsOfTable.map(\.rawValue).joined(separator: ",") }

    /// - Throws: if the table is probably that of another group.
    func merge(_ group: SourceFile, senders: Senders?) async throws -> Merged {
        guard case .group(let address) = group.origin else { preconditionFailure("--update is only for groups") }
        let roster = try GroupRoster(in: folder)
        var readAt: Timestamp?
        var pages: CheckInput?
        if group.group?.members != 0 {
            pages = try await CheckInput(group.source, scratchFolder: folder) { rows in
                readAt = readAt ?? rows.lazy.compactMap { $0.earlier.flatMap { Timestamp($0.checkedAt) } }.first
                for row in rows { try roster.add(row) }
            }
        }
        var rows: Int = 0
        var members: Int = 0
        var lastLine: Int = 0
        var missing: [AccountID] = []
        try await input.forEachBatch { next in
            rows += next.count
            lastLine = next.last?.line ?? lastLine
            for user in next.compactMap(\.user) {
                if try roster.markRow(of: user) {
                    members += 1
                } else if let id = user.accountID, id.platform == .bluesky {
                    missing.append(id)
                }
            }
        }
        guard command.force || members * 10 >= input.accounts && roster.withoutRow <= rows else {
            throw CommandFailure(
                "\(name) is probably the table of another group: \(members) of its \(input.accounts) accounts are in "
                    + "this one, and \(roster.withoutRow) would be added. It is unchanged; --force updates it")
        }
        let isWhole: Bool = group.group?.fault == nil
        let departures = try await Departures(
            from: group.group?.address.flatMap(AccountGroup.init(address:)) ?? address, missing: isWhole ? missing : [],
            senders: senders, asking: CheckSenders(of: command.source, isQuiet: command.json))
        let merging = MergedRows(
            roster: roster, platform: address.platform, isWhole: isWhole, usesPages: canUsePages(on: address.platform),
            pageHeadings: pages?.layout.headings ?? [], layout: input.layout)
        let path: String = group.source.file + ".merged"
        let output: CheckOutput = try await outputOfCopy()
        try await OutputFile(path, isPrivate: true).write { write in
            let newRows = CheckOutput.NewRows(lines: lastLine + 1..<lastLine + 1 + roster.withoutRow) {
                try merging.newRows(after: $0)
            }
            try await output.write(answer: { try merging.answer(to: $1) }, appending: newRows, to: write)
        }
        return Merged(
            path: path, digest: input.digest,
            readAfter: merging.usesPages ? readAt.map { Timestamp(milliseconds: $0.milliseconds - 1) } : nil,
            reading: (pages?.digest ?? []).map(String.init).joined(separator: " "), departures: departures,
            accounts: input.accounts + roster.withoutRow, accountColumn: input.layout.accountColumn)
    }

    /// A page has a verdict and no lists. On Bluesky it also lacks the counts among the details.
    private func canUsePages(on platform: Platform) -> Bool {
        command.source.questions == [.dm] && questionsOfTable == [.dm]
            && (!command.source.details || platform == .x)
    }

    /// The copy gets only the answer columns that the table has. A new, empty column would be mistaken for an answer.
    private func outputOfCopy() async throws -> CheckOutput {
        var same: CheckCommand = command
        same.source.ask = askOfTable
        same.source.details = columns.contains(.bio)
        if !columns.contains(.canWrite) { same.source.from = nil }
        return try await CheckOutput(same, [input], of: .file(name))
    }
}
