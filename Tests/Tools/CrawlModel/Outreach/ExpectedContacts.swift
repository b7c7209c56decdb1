/// The ticks, notes and marks that one season's datasets must show, by the edits that were acknowledged.
struct ExpectedContacts {
    /// When a call was first sent, and until when a copy of it may arrive; `nil` if all its attempts were answered.
    typealias Timing = (sentAt: Duration, mayRecurUntil: Duration?)

    /// A tick or a mark. It has no revision, so a late copy of an edit can undo a later edit.
    private struct Switch {
        private(set) var possible: Set<Bool> = [false]
        private var mayRecurUntil: [Bool: Duration] = [:]

        mutating func set(_ value: Bool, _ timing: Timing) {
            possible = mayRecurUntil[!value].map { $0 > timing.sentAt } == true ? [true, false] : [value]
            if let end = timing.mayRecurUntil { mayRecurUntil[value] = end }
        }
    }

    /// Every text is sent with its revision, so a late copy changes nothing.
    private struct Note {
        var tick = Switch()
        var text: String = ""
        var revision: Int = 0
    }

    /// By dataset and account.
    private var notes: [String: [String: Note]] = [:]
    private var marks: [String: Switch] = [:]

    private func note(_ account: String, in dataset: String) -> Note { notes[dataset]?[account] ?? Note() }

    private func mayBe(marked isMarked: Bool, _ account: String) -> Bool {
        (marks[account] ?? Switch()).possible.contains(isMarked)
    }

    private func otherNotes(_ account: String, beside dataset: String) -> [String: Note] {
        notes.filter { $0.key != dataset }.compactMapValues { $0[account] }
    }

    func revision(of account: String, in dataset: String) -> Int { note(account, in: dataset).revision }

    // MARK: Edits

    /// Notes an edit with its definite answer, which is `nil` for a conflict. Returns what is wrong with that answer.
    mutating func take(
        _ answer: OutreachAnswer.Note?, to edit: OutreachCall.Edit, of account: String, in dataset: String,
        _ timing: Timing
    ) -> OutreachViolation? {
        var note = note(account, in: dataset)
        let changesText = edit.text.map { $0 != note.text } ?? false
        let isStale = changesText && edit.revision != note.revision
        guard isStale == (answer == nil) else {
            let outcome = isStale ? "accepted" : "refused"
            return OutreachViolation(
                .notes, "in \(dataset), \(account) is at revision \(note.revision), and \(edit) was \(outcome)")
        }
        guard let answer else { return nil }
        note.text = edit.text ?? note.text
        note.revision += changesText ? 1 : 0
        if let isTicked = edit.isTicked { note.tick.set(isTicked, timing) }
        if let isMarked = edit.isMarked { mark(account, isMarked, timing) }
        notes[dataset, default: [:]][account] = note
        let elsewhere = otherNotes(account, beside: dataset).mapValues(\.text).filter { !$0.value.isEmpty }
        guard answer.text == note.text, answer.revision == note.revision, note.tick.possible.contains(answer.isTicked),
            answer.elsewhere.filter({ !$0.value.isEmpty }) == elsewhere
        else {
            return OutreachViolation(.notes, "in \(dataset), \(account) has \(answer), not \(note) and \(elsewhere)")
        }
        return mayBe(marked: answer.isMarked, account)
            ? nil : OutreachViolation(.marks, "in \(dataset), \(account) has \(answer) after \(edit)")
    }

    mutating func mark(_ account: String, _ isMarked: Bool, _ timing: Timing) {
        marks[account, default: Switch()].set(isMarked, timing)
    }

    mutating func delete(_ account: String) {
        marks[account] = nil
        for dataset in notes.keys { notes[dataset]?[account] = nil }
    }

    /// The marks outlive the dataset.
    mutating func remove(_ dataset: String) { notes[dataset] = nil }

    // MARK: Comparing

    func fault(in sheet: OutreachAnswer.Sheet, of dataset: String) -> OutreachViolation? {
        for cells in sheet.rows {
            let account = cells["accountID"] ?? ""
            let note = note(account, in: dataset)
            let others = otherNotes(account, beside: dataset).values.map(\.tick.possible)
            let fitsOthers =
                cells.flags.contains("contactedElsewhere")
                ? others.contains { $0.contains(true) } : others.allSatisfy { $0.contains(false) }
            let shown = ["flags", "contactedAt", "note"].map { cells[$0] ?? "" }
            guard fitsOthers, note.tick.possible.contains(!shown[1].isEmpty), shown[2] == note.text else {
                return OutreachViolation(.notes, "in \(dataset), \(account) has \(shown), not \(note) and \(others)")
            }
            guard mayBe(marked: cells.flags.contains("doNotContact"), account) else {
                return OutreachViolation(.marks, "in \(dataset), \(account) has the flags '\(shown[0])'")
            }
        }
        return nil
    }

    /// Compares the cluster's list of marks, as far as it is about these accounts.
    func fault(inMarks marked: Set<String>, about accounts: [String]) -> OutreachViolation? {
        accounts.first { !mayBe(marked: marked.contains($0), $0) }.map {
            OutreachViolation(.marks, "the list of marks \(marked.contains($0) ? "has" : "lacks") \($0)")
        }
    }
}
