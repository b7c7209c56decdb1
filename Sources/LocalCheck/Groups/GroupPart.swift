import CheckClient
import CommandIO
import Datasets
import Foundation
import ShardMessages
import Tables

/// One of the groups that are read together, with its saved pages.
///
/// The pages are saved as an answer table, which an interrupted run reads again.
actor GroupPart {
    let group: AccountGroup
    let path: String
    let wasDamaged: Bool
    private let pages: SavedPages<GroupProgress>
    /// The group as this run has found it.
    private(set) var found: FoundGroup?
    /// `nil` while it is neither found nor saved.
    private(set) var progress: GroupProgress?

    var hasPages: Bool { pages.progress != nil }

    init(_ group: AccountGroup, at path: String) throws {
        let pages = try SavedPages<GroupProgress>(at: path)
        self.group = group
        self.path = path
        wasDamaged = pages.wasDamaged
        progress = pages.progress
        self.pages = pages
    }

    /// Looks the group up even if pages are saved, since it may have been deleted or made private.
    func find(with reading: inout GroupReading) async throws {
        let beginning: GroupProgress = try await reading.begin(group.kind)
        if pages.progress?.group.source != beginning.group.source { try pages.discard() }
        found = beginning.group
        progress = pages.progress ?? beginning
    }

    /// Reads and saves the pages that are left. Call it after ``find(with:)``.
    ///
    /// - Parameter take: gets each page's new members, and the number of its new entries.
    func read(
        with reading: inout GroupReading, as form: PageForm, take: @Sendable ([Member], Int) async throws -> Void
    ) async throws {
        guard var reached = progress else { preconditionFailure("the group has been found") }
        reading.seen = Set(try hashes())
        defer { reading.seen = [] }
        while let (entries, hashes) = try await reading.next(&reached, withVerdicts: form.withAnswers) {
            let now = Timestamp(Date())
            let members: [Member] = entries.compactMap { Member($0, readAt: now, withVerdict: form.withAnswers) }
            try pages.add(form.lines(of: members), hashes, reaching: reached)
            progress = reached
            try await take(members, hashes.count)
        }
        progress = reached
    }

    /// The hashes of all its entries so far, also of those that have opted out.
    func hashes() throws -> [UInt64] { try pages.numbers() }

    func discard() throws { try pages.discard() }

    nonisolated func readSavedMembers(_ take: ([Member]) async throws -> Void) async throws {
        guard await progress?.members ?? 0 > 0 else { return }
        let choices = ReadingChoices(column: SourceFile.accountHeading, idColumn: AnswerColumn.accountID.rawValue)
        let options = ReadingOptions(purpose: .dataset, choices: choices, scratchFolder: try KeptWork.parent())
        _ = try await TableReader.read(FileChunks(at: path), options) { _, rows in
            try await take(rows.compactMap(Member.init(saved:)))
        }
    }
}

/// What is asked about the members of a group, and how they are written as lines of JSON.
struct PageForm: Sendable {
    var withAnswers: Bool = false
    var withDetails: Bool = false
    /// Set only on X, where a page also says whether the sender can write to each member.
    var senders: Senders?
    /// Set if the lines have the column `groups`.
    var titles: GroupTitles?

    func lines(of members: [Member]) -> [UInt8] {
        let own: [String] = Member.headings(withTexts: withAnswers && !withDetails)
        let table = AnswerTable(
            ownHeadings: own, questions: [.dm], hasDetails: withDetails, hasSenders: senders != nil,
            hasSeveralGroups: titles != nil)
        let layout = TableLayout(headings: own, accountColumn: 0)
        return members.flatMap { member in
            var row = AnswerRow(ownCells: member.cells(in: layout), answer: member.answer, profile: member.profile)
            if let senders, let ties = member.ties { row.reach = Reach(of: member.answer, ties: ties, from: senders) }
            row.groups = titles?.cell(where: member.isListed) ?? ""
            return TableWriter.jsonObject(keys: table.headings, cells: table.cells(of: row)) + "\n".utf8
        }
    }
}
