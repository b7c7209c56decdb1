import API
import AnswerRules
import Coordinator
import ShardMessages
import Tables
import Values

/// Makes a dataset of a file, in bounded memory. ``DatasetCommand`` explains the steps.
package struct DatasetUpload: Sendable {
    /// Passes all rows to its argument. A row that is `nil` is left out, and the others keep their numbers.
    package typealias Rows = (_ take: ([TableRow?]) async throws -> Void) async throws -> TableLayout

    /// The same for a source that needs to know the dataset that is replaced.
    private typealias Source = (
        _ replaced: DatasetRecord?, _ take: @escaping ([UploadRow?]) async throws -> Void
    ) async throws -> TableLayout

    /// The interval of an upload's keep-alive. The catalog's timeout is far longer.
    private static let heartbeat: Duration = .seconds(60)

    /// The default `maxAge` where look-ups cost money.
    private static let paidMaxAgeSeconds: Int = 30 * 86_400

    package let name: DatasetName
    /// The questions, and the terms that are not the default.
    package var settings: DatasetChange
    package var title: String?
    package var about: String?
    package var choices = ReadingChoices()
    package var lane: Lane = .normal
    package var replaces: Bool = false

    package init(name: DatasetName, questions: [Question]) {
        self.name = name
        settings = DatasetChange(questions: questions)
    }

    /// Returns whether a dataset was replaced, and how the file was read. After an error, the dataset is either whole or not there.
    ///
    /// - Throws: ``TableError`` for the file, before any account is added; a ``Refusal`` of the cluster.
    package func store<Chunks: AsyncSequence>(_ file: Chunks, with access: DatasetAccess) async throws -> (
        hasReplaced: Bool, notes: ReadingNotes
    )
    where Chunks.Element == [UInt8] {
        try await store(
            with: access, paidMaxAge: Self.paidMaxAgeSeconds,
            from: { replaced, take in
                let choices: ReadingChoices = choices(replacing: replaced)
                let options = ReadingOptions(
                    purpose: .dataset, choices: choices, scratchFolder: access.environment.scratchFolder)
                var hasAccount: Bool = false
                var contacts: ContactImport?
                let inherited: WaitingContacts? = try await WaitingContacts(of: replaced, with: access)
                var campaign = EarlierCampaign()
                var survey = RecordSurvey(for: choices.recordUse)
                // `dataset set` may yet make a work list of it.
                var later: RecordSurvey? = choices.recordUse == .workList ? nil : RecordSurvey(for: .workList)
                var layout: TableLayout = try await TableReader.read(file, options) { layout, rows in
                    hasAccount = hasAccount || rows.contains { $0.user != nil }
                    campaign.add(rows)
                    survey.add(rows, of: layout)
                    later?.add(rows, of: layout)
                    contacts =
                        try contacts
                        ?? ContactImport(
                            of: layout, replacing: replaced, inheriting: inherited,
                            with: access)
                    try await take(contacts?.add(rows, of: layout) ?? [])
                }
                guard hasAccount else { throw TableError.noAccount(in: layout) }
                if let refusal = survey.refusal() { throw refusal }
                layout.records.areUnasked = later?.hasQuestion == true
                if choices.recordUse == .workList { layout.notes.hints.append("refusals: \(survey.sourcesOfRefusals)") }
                try inherited?.requireAllPassedOn()
                while let rows = try contacts?.release() { try await take(rows) }
                contacts?.finish(&layout)
                let hasChosenSenders: Bool = settings.senders != nil || replaced?.hasSenders == true
                if !hasChosenSenders, let hint = campaign.hintAboutSenders { layout.notes.hints.append(hint) }
                return layout
            })
    }

    /// What is not named is as it was for the replaced dataset.
    private func choices(replacing old: DatasetRecord?) -> ReadingChoices {
        var all: ReadingChoices = choices
        all.renewsGroups = (settings.group ?? old?.terms?.group)?.areSeveral == true
        let keepsSenders: Bool = settings.senders == nil && old?.hasSenders == true
        all.recordUse = settings.questions.contains(.dm) || keepsSenders ? .workList : .records
        guard let old else { return all }
        if all.records.refused.isEmpty {
            (all.records.refused, all.records.earlierHeadings) = (old.refusedPlaces, old.headings)
        }
        if all.records.contacted.isEmpty { all.records.contacted = old.contactedPlaces }
        all.earlierEncoding = old.encoding.isEmpty ? nil : old.encoding
        return all
    }

    /// The same for rows that are read already. All their cells stay the owner's.
    @discardableResult
    package func store(with access: DatasetAccess, rows: Rows) async throws -> (hasReplaced: Bool, notes: ReadingNotes)
    {
        try await store(
            with: access, paidMaxAge: nil,
            from: { _, take in
                try await rows { batch in try await take(batch.map { row in row.map { UploadRow($0) } }) }
            })
    }

    private func store(with access: DatasetAccess, paidMaxAge: Int?, from source: Source) async throws -> (
        hasReplaced: Bool, notes: ReadingNotes
    ) {
        // A cluster that does not serve says so at once, because the later calls would wait for it.
        _ = try await access.run(RegistryReadCall(), patiently: false)
        let old: DatasetRecord? = replaces ? try await access.existingRecord(named: name) : nil
        let now: Timestamp = access.environment.now()
        // Other groups begin with the file's rows as their members.
        let keepsGroup: Bool = settings.group == nil || settings.group?.kinds == old?.terms?.group?.kinds
        var terms: DatasetTerms =
            old?.terms?.replaced(by: settings, of: old?.id, keepingGroup: keepsGroup, at: now)
            ?? DatasetTerms(settings, at: now)
        if let optedOut = settings.group?.optedOut { terms.group?.optedOut = optedOut }
        if old == nil { terms.paidMaxAgeSeconds = paidMaxAge }
        let owners: RowOwners = try await RowOwners(under: terms, replacing: old?.id, with: access)
        guard let id = try await access.step(.begin(name, replacing: replaces), patiently: false).begun else {
            throw Refusal.internalError("an upload got no id")
        }
        let heartbeat = Task {
            while true {
                try await Task.sleep(for: Self.heartbeat)
                // An error can be ignored here, because the upload's own steps report it.
                _ = try? await access.step(.keep(id))
            }
        }
        defer { heartbeat.cancel() }
        let replaced: DatasetID?
        let layout: TableLayout
        do {
            var record = DatasetRecord(id: id, name: name)
            var count: Int = 0
            var titles: [String] = []
            layout = try await source(old) { rows in
                var numbered: [DatasetRow] = try zip(count..., rows).compactMap { number, row in
                    guard var row else { return nil }
                    try row.cells.keep(groups: row.groups, in: &titles)
                    return row.stored(as: number)
                }
                count += rows.count
                guard !numbered.isEmpty else { return }
                for contact in numbered.compactMap(\.contact) {
                    record.hasFiledContacts = true
                    if contact.note != RowNote() { record.hasFiledNotes = true }
                }
                try await owners.assign(&numbered)
                try await access.run(DatasetRowsCall(dataset: id, rows: numbered))
            }
            record.title = title ?? name.text
            record.about = about ?? ""
            record.questions = terms.questions
            record.headings = layout.headings
            record.accountColumn = layout.accountColumn
            if access.environment.registry()?.stateVersion ?? 0 >= StateVersion.namedRecords {
                let named: ReadingChoices = choices(replacing: old)
                (record.refusedPlaces, record.contactedPlaces) = (named.records.refused, named.records.contacted)
                record.hasUnaskedRecords = layout.records.areUnasked
                record.encoding = named.encoding ?? named.earlierEncoding ?? ""
            }
            terms.group?.filedTitles = titles
            record.terms = terms
            try await access.adopt(by: .adoptUnder(terms, id, lane), rows: count, upTo: old == nil ? 1 : 0.8)
            if record.hasFiledContacts { try await access.waitForFiledContacts() }
            replaced = try await access.step(.publish(record, replacing: replaces)).dropped
        } catch {
            // Clean up in a new task, because this task may be cancelled. If the clean-up fails, the upload expires
            // later.
            let cleaning = Task { try await access.erase(access.step(.abandon(id)).dropped) }
            if error is TableError { _ = await cleaning.result }
            throw error
        }
        // The dataset is there now. If this fails, a job of each shard erases the old rows.
        try? await access.erase(replaced)
        var notes: ReadingNotes = layout.notes
        notes.otherSheets = layout.unreadSheets
        if let group = terms.group,
            let other = group.filedTitles.first(where: { group.titles.position(of: $0) == nil })
        {
            notes.hints.append(
                "each reading renews the column groups, which has \(TableError.quoted(other)); if that column is your "
                    + "own, give it another heading and add the file again")
        }
        return (replaced != nil, notes)
    }
}

extension FileReading {
    package init(_ notes: ReadingNotes) {
        self.init()
        sheet = notes.sheet
        otherSheets = notes.otherSheets
        encoding = notes.encoding
        idColumn = notes.idColumn
        remarks = notes.remarks
        hints = notes.hints.isEmpty ? nil : notes.hints
        emptyCells = notes.emptyCells
        invalidCells = notes.invalidCells
        firstInvalid = notes.firstInvalid.map { Self.cell($0.value, line: $0.line) }
        guard notes.doubtfulCells > 0 else { return }
        doubtfulCells = notes.doubtfulCells
        firstDoubtful = notes.firstDoubtful.map { Self.cell($0.value, line: $0.line) }
    }

    private static func cell(_ value: String, line: Int) -> InvalidCell {
        .with {
            $0.line = line
            $0.value = value
        }
    }
}
