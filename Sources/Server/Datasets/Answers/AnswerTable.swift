import AnswerRules
import Coding
import Foundation
import ShardMessages
import Tables
import Values

import struct API.AccountProfile

/// One row of an answer table.
package struct AnswerRow: Sendable {
    /// The value of `joinedAt` or `leftAt`.
    package enum GroupTime: Hashable, Sendable {
        case at(Timestamp)
        /// The file's cell stays, whether or not it can be read as a time.
        case asWritten

        var time: Timestamp? { if case .at(let time) = self { time } else { nil } }
    }

    /// The cells from the user's file, one for each of the dataset's headings.
    package private(set) var ownCells: [Cell]
    package private(set) var look: RowLook?
    private(set) var mergedValues: [MergedValue] = []
    /// `nil` if the row names no account.
    package var answer: AccountAnswer?
    let earlier: EarlierAnswer?
    private var lastProfile: AccountProfile?
    /// The users of its account.
    package private(set) var users: [UserAddress] = []
    /// Its ties with the dataset's senders; `nil` if they are not read.
    package private(set) var ties: Ties?
    /// Who can write to it by the platform's rules, whatever the organiser has marked.
    package private(set) var platformReach: Reach = Reach()
    /// The times of the readings that flagged the row `new` and `left`.
    package var joinedAt: GroupTime?, leftAt: GroupTime?
    /// Its cell in the column `groups`.
    package var groups: String = ""
    /// Whether the dataset has a sender on the platform of its account.
    private var hasSender: Bool = false
    /// Its tick, its note and its mark. They are empty until ``take(_:)``.
    private(set) var contact = Contact()
    /// What its file has said about it, until the catalog has that.
    private(set) var filed: FiledContact?
    /// See ``PrivateFacts/waiting``.
    private var waiting: Contact?
    private(set) var remarks = StoredCells.Remarks()
    /// The owner's words among its flags. They are as private as a note, so they too are empty until ``take(_:)``.
    private(set) var ownFlags: [String] = []
    /// Whether the one who will write has looked it up herself. A `conditional` answer then holds for her.
    package var isOwnCheck: Bool = false
    private(set) var events: [RowEvent] = []
    /// See ``PrivateFacts/eventsOfTies``.
    private(set) var eventsOfTies: [Timestamp] = []

    package init(
        ownCells: [Cell], answer: AccountAnswer?, earlier: EarlierAnswer? = nil, profile: AccountProfile? = nil
    ) {
        lastProfile = profile
        self.ownCells = ownCells
        self.answer = answer
        self.earlier = earlier
    }

    package init(_ row: AnsweredRow, of dataset: DatasetRecord, groupColumn: GroupColumn?) throws(CodingError) {
        let columns: Int = dataset.headings.count
        let stored = try StoredCells(encoded: row.cells)
        let missing: Int = columns - stored.cells.count
        let filled: [Cell] = missing > 0 ? stored.cells + repeatElement(Cell(""), count: missing) : stored.cells
        self.init(
            ownCells: filled, answer: row.answer, earlier: stored.earlier, profile: AccountProfile(stored: row.profile))
        if stored.isDoubtful == true { answer?.flags.insert(.doubtful) }
        users = row.users
        isOwnCheck = row.facts.isOwnCheck
        look = stored.look?.limited(to: columns)
        mergedValues = stored.mergedValues?.filter { (0..<columns).contains($0.column) } ?? []
        events = row.facts.events
        eventsOfTies = row.facts.eventsOfTies
        // Before state version 10, a shard tells only when it has learnt of the change.
        let moves: [RowEvent] = events.filter { $0.kind == .joined || $0.kind == .left }
        let learntOfJoining: Timestamp? = moves.first?.kind == .joined ? moves.first?.at : nil
        let learntOfLeaving: Timestamp? = flags.contains(.left) ? moves.last?.at : nil
        joinedAt = (row.facts.joinedAt ?? learntOfJoining).map(GroupTime.at)
        leftAt = (row.facts.leftAt ?? learntOfLeaving).map(GroupTime.at)
        filed = row.facts.filed
        waiting = row.facts.waiting
        if let stored = stored.remarks { remarks = stored }
        let senders: Senders? = dataset.terms?.senders
        if let senders, row.facts.fingerprint == senders.fingerprint { ties = row.facts.ties }
        let tiesOnBluesky: Ties? = answer?.user.screenName.platform == .bluesky ? ties : nil
        groups =
            groupColumn?.cell(
                listed: row.facts.groups, filed: stored.groups ?? [], ties: tiesOnBluesky, senders: senders) ?? ""
        guard let senders, let answer else { return }
        hasSender = !senders.on(answer.user.screenName.platform).isEmpty
        if ties == nil, row.facts.ties != nil {
            // The senders have just changed, and the shard still has the earlier ones.
            self.answer?.flags.insert(.notChecked)
        }
        reach = Reach(of: answer, ties: ties, from: senders)
    }

    package var reach: Reach {
        get { platformReach.respecting(flags) }
        set { platformReach = newValue }
    }

    /// Takes what the catalog has about its account, and adds what files have said and the catalog does not have.
    mutating func take(_ stored: Contact) {
        contact = stored
        if let filed { contact.add(filed) }
        if let waiting { contact.add(FiledContact(note: waiting.note, isMarked: waiting.isMarked, author: nil)) }
        if waiting?.isContactedElsewhere == true || remarks.isContactedElsewhere { contact.isContactedElsewhere = true }
        ownFlags = remarks.words
        if contact.isMarked || contact.isContactedElsewhere { answer?.flags.formUnion(contact.flags) }
    }

    /// Whether the platform's rules let the organiser write to it. Without a sender there, its verdict decides.
    var isReachable: Bool { hasSender ? platformReach.canWrite == true : answer?.verdict == .dm }

    /// Its account's present name, or `id:ID`.
    var accountName: String? { answer.map { ($0.currentName ?? $0.user.screenName.withoutVariant).folded } }

    /// Equal for the rows of one account, within this process.
    var accountHash: Int? { answer?.user.accountID?.hashValue ?? accountName?.hashValue }

    /// What the look-up of its id has found, if the file's ids may be those of another system.
    var idFinding: IDDoubt.Finding? {
        guard remarks.hasUnprovenID, let answer, answer.checkedAt != nil else { return nil }
        if answer.verdict == .nonexistent || answer.flags.contains(.nonexistent) { return .nobody }
        return answer.flags.contains(.renamed) ? .otherName : answer.currentName == nil ? nil : .sameName
    }

    /// The row with the values of its merged cells, for a table that may lack the rows above it.
    var withMergedValues: AnswerRow {
        var row: AnswerRow = self
        row.fillMergedValues()
        return row
    }

    mutating func fillMergedValues() { mergedValues.fill(&ownCells, &look) }

    /// The changes of its answer `canWrite` and of its membership in the group, oldest first. The first answer does not
    /// count as a change.
    var privateChanges: [(at: Timestamp, change: String, from: String, to: String)] {
        var last: Bool?
        return events.compactMap { event in
            switch event.kind {
            case .joined: return (event.at, "joined", "", "")
            case .left: return (event.at, "left", "", "")
            case .canWrite, .cannotWrite:
                let canWrite: Bool = event.kind == .canWrite
                guard let before = exchange(&last, with: canWrite), before != canWrite else { return nil }
                return (event.at, AnswerColumn.canWrite.rawValue, Reach.word(for: before), Reach.word(for: canWrite))
            }
        }
    }

    /// `nil` for an account that is gone or has opted out, whatever an earlier check has found.
    package var profile: AccountProfile? { answer?.showsProfile == true ? lastProfile : nil }

    package var flags: Set<AnswerFlag> { answer?.flags ?? contact.flags.union([.invalid]) }

    package var lastChange: VerdictChange {
        guard let answer else { return VerdictChange() }
        guard let earlier, earlier.onlyForID.isEmpty || earlier.onlyForID == answer.user.accountID?.text else {
            return VerdictChange(in: answer)
        }
        return EarlierVerdict(earlier).lastChange(beside: answer)
    }
}

extension EarlierVerdict {
    package init(_ cells: EarlierAnswer) {
        self.init(
            verdict: cells.verdict, checkedAt: cells.checkedAt, changedAt: cells.changedAt,
            previousVerdict: cells.previousVerdict)
    }
}

/// The columns of a dataset's answer table: the owner's, then the added ones, then the notes.
package struct AnswerTable: Sendable {
    /// The headings of the notes. They are not ``AnswerColumn``s, because a new check must keep them like the owner's
    /// other columns.
    static let noteColumns: [String] = ["contactedAt", "note"]

    package let headings: [String]
    /// The name of each column after the owner's. Its heading may have a prefix.
    let addedNames: [String]
    private let added: [AnswerColumn]

    package init(
        ownHeadings: [String], questions: [Question], hasDetails: Bool = false, hasSenders: Bool = false,
        hasGroup: Bool = false, hasSeveralGroups: Bool = false, hasNotes: Bool = false
    ) {
        added = AnswerColumn.allCases.filter { column in
            switch column.condition {
            case .always: true
            case .asked(let question): questions.contains(question)
            case .senders: hasSenders
            case .details: hasDetails
            case .group: hasGroup
            case .severalGroups: hasSeveralGroups
            }
        }
        addedNames = added.map(\.rawValue) + (hasNotes ? Self.noteColumns : [])
        headings = ownHeadings + addedNames.map { Self.heading($0, beside: ownHeadings) }
    }

    package init(of dataset: DatasetRecord) {
        self.init(
            ownHeadings: dataset.headings, questions: dataset.questions, hasDetails: dataset.hasDetails,
            hasSenders: dataset.hasSenders, hasGroup: dataset.hasGroup, hasSeveralGroups: dataset.hasSeveralGroups,
            hasNotes: dataset.showsNotes)
    }

    /// The heading of an added column. The owner's column keeps its own.
    package static func heading(_ wanted: String, beside own: [String]) -> String {
        own.contains(wanted) ? heading(AnswerColumn.prefix + wanted, beside: own) : wanted
    }

    package var addedHeadings: [(column: AnswerColumn, heading: String)] {
        zip(added, headings.suffix(addedNames.count)).map { ($0, $1) }
    }

    package func cells(of row: AnswerRow) -> [Cell] { row.ownCells + addedCells(of: row) }

    package func addedCells(of row: AnswerRow) -> [Cell] {
        let answers: [Cell] = Self.cells(added, of: row)
        guard addedNames.count > added.count else { return answers }
        return answers + [Cell(row.contact.note.contactedAt?.text ?? ""), Cell(row.contact.note.text)]
    }

    package static func cells(_ columns: [AnswerColumn], of row: AnswerRow) -> [Cell] {
        let change: VerdictChange = row.lastChange
        let profile: AccountProfile? = row.profile
        return columns.map { column in
            switch column {
            case .accountID: Cell(row.answer?.user.accountID?.text ?? "")
            case .currentName: Cell(row.answer?.currentName?.folded ?? "")
            case .verdict: Cell(row.answer?.verdict?.name ?? "")
            case .canWrite: Cell(Reach.word(for: row.reach.canWrite))
            case .why: Cell(row.reach.why?.rawValue ?? "")
            case .via: Cell(row.reach.via.joined(separator: " "))
            case .followsYou: Cell(Reach.word(for: row.reach.followsYou))
            case .youFollow: Cell(Reach.word(for: row.reach.youFollow))
            case .followings: cell(row.answer?.followings)
            case .followers: cell(row.answer?.followers)
            case .checkedAt: Cell(row.answer?.checkedAt?.text ?? "")
            case .changedAt: Cell(change.at?.text ?? "")
            case .previousVerdict: Cell(change.from?.name ?? "")
            case .flags:
                Cell(
                    row.ownFlags.isEmpty
                        ? row.flags.text : (row.flags.inOrder.map(\.rawValue) + row.ownFlags).joined(separator: " "))
            case .profile(let field):
                profile?.text(of: field).map { Cell($0, kind: field.kind == .count ? .number : .text) } ?? Cell("")
            case .groups: Cell(row.groups)
            case .joinedAt: Cell(row.joinedAt?.time?.text ?? "")
            case .leftAt: Cell(row.leftAt?.time?.text ?? "")
            }
        }
    }

    private static func cell(_ count: Int?) -> Cell { count.map { Cell(String($0), kind: .number) } ?? Cell("") }
}
