import AnswerRules
import CheckClient
import CommandIO
import Datasets
import Foundation
import ShardMessages
import Tables
import Values

/// One of the groups that are read together, with its saved pages.
///
/// The pages are saved as an answer table, which an interrupted run reads again.
actor GroupPart {
    /// What a page has added to the group.
    struct Page {
        let members: [Member]
        /// Also counts the accounts that have opted out.
        let entries: Int
    }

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

    /// Lets `reading` go on after the saved pages. Call it after ``find(with:)``.
    func resume(_ reading: inout GroupReading) throws { reading.seen = Set(try hashes()) }

    /// Reads and saves the next page. Call it after ``resume(_:)``, until it returns `nil`.
    ///
    /// The loop over the pages stands in the caller. If it stood here and took its body as a closure, the optimiser of
    /// Swift 6.3.1 would crash when it specialises this function for that closure.
    func readPage(with reading: inout GroupReading, as form: PageForm) async throws -> Page? {
        guard var reached = progress else { preconditionFailure("the group has been found") }
        guard let step = try await reading.next(&reached, withVerdicts: form.withAnswers) else {
            progress = reached
            reading.seen = []
            return nil
        }
        let now = Timestamp(Date())
        let members: [Member] = step.members.compactMap { Member($0, readAt: now, withVerdict: form.withAnswers) }
        try pages.add(form.lines(of: members), step.checksums, reaching: reached)
        progress = reached
        return Page(members: members, entries: step.checksums.count)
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
